/** A broker in its own network namespace, with a disk that can fail. */

import { mkdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { BrokerProcess } from '../../support/broker-process';
import { OVERWRITE_RELEASED } from '../../support/fleet';
import { DiskShim } from '../disk-shim';
import { hostOf, type Network } from './network';

export const NODE_IDS = [1, 2, 3];
export const PREFERRED_LEADER_CHECK_MS = 5_000;
const ADMIN_PORT = 9644;
const PROBE_TIMEOUT_MS = 3_000;

export const addressOf = (nodeId: number): string => `${hostOf(nodeId)}:9092`;

export class Machine {
  readonly disk: DiskShim;
  /** null while the broker is meant to be down. */
  broker: BrokerProcess | null = null;
  readonly #network: Network;
  readonly #folder: string;

  constructor(
    readonly nodeId: number,
    network: Network,
    folder: string,
  ) {
    this.#network = network;
    this.#folder = join(folder, `${nodeId}`);
    mkdirSync(this.#folder);
    this.disk = new DiskShim(this.#folder);
  }

  start(): void {
    const { nodeId } = this;
    const data = join(this.#folder, 'data');
    const settings = {
      'node.id': nodeId,
      'controller.quorum.voters': NODE_IDS.map((id) => `${id}@${hostOf(id)}:9093`).join(),
      listeners: `PLAINTEXT://${addressOf(nodeId)}`,
      'log.dirs': data,
      'min.insync.replicas': 2,
      'offsets.topic.num.partitions': 3,
      'transaction.state.log.num.partitions': 3,
      'group.initial.rebalance.delay.ms': 0,
      'leader.imbalance.check.interval.seconds': PREFERRED_LEADER_CHECK_MS / 1000,
    };
    this.broker = new BrokerProcess({
      name: `broker ${nodeId}`,
      command: [
        ...this.#network.enter(nodeId),
        process.execPath,
        '--require',
        OVERWRITE_RELEASED,
        'dist/pyralog.js',
        'start',
      ],
      args: [
        '--admin-port',
        `${ADMIN_PORT}`,
        ...Object.entries(settings).flatMap(([key, value]) => ['--override', `${key}=${value}`]),
      ],
      env: this.disk.environment(data),
      logFile: join(this.#folder, 'log'),
    });
  }

  async kill(): Promise<void> {
    const { broker } = this;
    this.broker = null;
    await broker?.kill();
  }

  async isReady(): Promise<boolean> {
    try {
      const response = await fetch(`http://${hostOf(this.nodeId)}:${ADMIN_PORT}/readyz`, {
        signal: AbortSignal.timeout(PROBE_TIMEOUT_MS),
      });
      await response.text();
      return response.ok;
    } catch {
      return false;
    }
  }

  /** The largest resident size of the running process so far. */
  get peakMemoryMiB(): number {
    if (this.broker?.isRunning !== true) return 0;
    const status = readFileSync(`/proc/${this.broker.child.pid}/status`, 'latin1');
    return Math.round(Number(/VmHWM:\s*(\d+)/.exec(status)?.[1] ?? 0) / 1024);
  }
}
