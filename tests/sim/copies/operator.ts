/** The operator of simulated clusters, who runs commands, keeps their files in a real folder, and replaces disks. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Cluster } from '../../../src/client/cluster';
import { readRewindMark } from '../../../src/data-dir/rewind';
import { skipIssuedIds } from '../../../src/data-dir/rewound-start';
import { disagreement } from '../brokers/agreement';
import type { SimulatedNode } from '../brokers/node';
import type { Scene } from '../brokers/scene';
import { within } from '../brokers/within';
import { SimulatedDisk } from '../disk/disk';
import { readRealFiles, writeRealFiles } from '../disk/real-files';
import { SimulatedMachine } from '../host';
import { productClient } from '../product-client';
import { simulateAmbient } from './ambient';

const TIMEOUT_MS = 10_000;
const POLL_MS = 20;
/** The time that an operator takes to replace a cluster. Only the floors of ids see it pass. */
const OUTAGE_MS = 3_600_000;

export class Operator {
  readonly #folder = mkdtempSync(join(tmpdir(), 'pyralog-copies-'));
  readonly #machine: SimulatedMachine;
  #pathCount = 0;
  #outagesMs: number;

  constructor(readonly scene: Scene) {
    // Unless the outages are dated back, leader epochs get ahead of the brokers' clocks, as after a recovery.
    this.#outagesMs = scene.plan.seed % 2 === 0 ? -24 * OUTAGE_MS : 0;
    this.#machine = new SimulatedMachine(scene.world, { address: '192.0.2.252' });
    scene.cleanups.push(() => rmSync(this.#folder, { recursive: true }));
  }

  readonly note = (message: string): void => this.scene.note(() => `operator  ${message}`);

  newPath(): string {
    return join(this.#folder, String(this.#pathCount++));
  }

  /**
   * Commands must not overlap. By default their files take no time, because a store that is opened offline sets its timers
   * by the real clock.
   */
  async command<T>(name: string, work: () => Promise<T>, { aheadMs = 0, fileMs = 0 } = {}): Promise<T> {
    const { scene } = this;
    this.note(`begins ${name}`);
    const end = simulateAmbient(scene.world, { fileMs, unixMs: this.#machine.brokerTime.nowMs() + aheadMs });
    scene.cleanups.push(end);
    const result = work().finally(end);
    await within(scene, result, () => `${name} ends`);
    return result;
  }

  withClient<T>(nodes: readonly SimulatedNode[], work: (client: Cluster) => Promise<T>): Promise<T> {
    const client = productClient(
      this.#machine.host,
      nodes.filter(({ isBroker }) => isBroker).map(({ plan }) => plan),
      TIMEOUT_MS,
    );
    return work(client).finally(() => client.destroy());
  }

  /** A real directory with the files that the node has at this moment. */
  directoryOf({ machine }: SimulatedNode): string {
    const path = this.newPath();
    writeRealFiles(machine.disk, path);
    return path;
  }

  /** Gives each stopped node the files of a directory that has gone back in time, and starts it. */
  async install(nodes: readonly SimulatedNode[], directories: readonly string[]): Promise<void> {
    const { random, scheduler } = this.scene.world;
    this.#outagesMs += OUTAGE_MS;
    for (const [at, { machine }] of nodes.entries()) {
      const path = directories[at]!;
      const options = { aheadMs: this.#outagesMs };
      await this.command('a first start', () => skipIssuedIds(path, readRewindMark(path)!), options);
      const { faults, statistics } = machine.disk;
      machine.disk = new SimulatedDisk(
        { scheduler, random: random.split(), faults, statistics },
        readRealFiles(path),
      );
      // This gives the host the new disk.
      machine.crash('process');
      rmSync(path, { recursive: true });
    }
    await this.start(nodes);
  }

  async start(nodes: readonly SimulatedNode[]): Promise<void> {
    for (const node of nodes) node.start();
    const isRegistered = (): boolean =>
      nodes[0]!.broker!.services.metadata.image.brokers.size ===
      nodes.filter(({ isBroker }) => isBroker).length;
    await this.until(
      'the cluster forms',
      () => disagreement(nodes) ?? (isRegistered() ? null : 'a broker is missing'),
    );
  }

  async stop(nodes: readonly SimulatedNode[]): Promise<void> {
    await Promise.all(nodes.map((node) => node.stop()));
    for (const { failure } of nodes) if (failure !== null) throw failure;
  }

  /** Polls until the callback returns null instead of a reason to wait. */
  until(what: string, obstacle: () => Promise<string | null> | string | null): Promise<void> {
    let last: string | null = null;
    const poll = async (): Promise<void> => {
      for (last = await obstacle(); last !== null; last = await obstacle()) await this.scene.pause(POLL_MS);
    };
    return within(this.scene, poll(), () => `${what}: ${last}`);
  }
}
