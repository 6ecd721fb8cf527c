/** The broker of a crowd, with default settings, and what its operator does. */
import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { container, engine } from '../../../compat-tests/containers/engine';
import { BrokerProcess } from '../../support/broker-process';
import { certificatePath } from '../../support/certificates';
import { AS_IN_IMAGE, ContainerProcess, NODE_IMAGE } from '../year/container';

export interface BrokerOptions {
  readonly folder: string;
  readonly memoryMib: number;
  /** Without a container, `total.memory.bytes` states the memory, and nothing enforces it. */
  readonly hasContainer: boolean;
  /** The program of Node. In a container, `node` is that of the image, and starts as it does there. */
  readonly node: string;
  readonly ports: { readonly plain: number; readonly tls: number };
}

export class CrowdBroker {
  readonly process: BrokerProcess;
  /** The most anonymous memory of the broker's process so far. */
  peakMib = 0;
  #adminPort = 0;

  constructor(readonly options: BrokerOptions) {
    const { folder, hasContainer, memoryMib, node } = options;
    const settings = [
      `listeners=PLAINTEXT://${this.address(false)},SSL://${this.address(true)}`,
      `ssl.keystore.location=${certificatePath('broker')}`,
      'ssl.keystore.type=PEM',
      'admin.host=127.0.0.1',
      ...(hasContainer ? [] : [`total.memory.bytes=${memoryMib * 2 ** 20}`]),
    ];
    const command = [
      ...(hasContainer && node === 'node' ? AS_IN_IMAGE : []),
      node,
      'dist/pyralog.js',
      'start',
      '--data-dir',
      join(folder, 'data'),
      '--admin-port',
      '0',
    ];
    for (const setting of settings) command.push('--override', setting);
    this.process = hasContainer
      ? new ContainerProcess({ command, folder, image: NODE_IMAGE, memoryMib })
      : new BrokerProcess({ command, args: [] });
  }

  address(hasTls: boolean): string {
    return `127.0.0.1:${this.options.ports[hasTls ? 'tls' : 'plain']}`;
  }

  async serving(): Promise<void> {
    this.#adminPort = await this.process.adminPort();
    await this.process.serving();
    const pid =
      this.process instanceof ContainerProcess
        ? Number(await container('inspect', '--format={{.State.Pid}}', this.process.containerName))
        : this.process.child.pid!;
    const timer = setInterval(() => {
      this.peakMib = Math.max(this.peakMib, anonymousMib(pid));
    }, 20);
    void this.process.exited.then(() => clearInterval(timer));
  }

  /** Scrapes all metrics, and returns the first sample that begins with `prefix`. */
  async metric(prefix: string): Promise<number> {
    const response = await fetch(`http://127.0.0.1:${this.#adminPort}/metrics`);
    const line = (await response.text()).split('\n').find((one) => one.startsWith(prefix));
    assert(line !== undefined, `/metrics has the status ${response.status}, and lacks ${prefix}`);
    return Number(line.split(' ').at(-1));
  }

  connectionCount(): Promise<number> {
    return this.metric('kafka_server_socket_server_metrics_connection_count');
  }

  /** Runs a command of `pyralog` in the broker's container. */
  async exec(...args: readonly string[]): Promise<void> {
    const inside =
      this.process instanceof ContainerProcess ? [engine(), 'exec', this.process.containerName] : [];
    const [program, ...rest] = [...inside, this.options.node, 'dist/pyralog.js', ...args];
    await promisify(execFile)(program!, [...rest, '-b', this.address(false)]).catch((error) => {
      throw new Error(`${args.join(' ')} exited with ${error.code}: ${error.stdout}${error.stderr}`);
    });
  }
}

/** 0 if the process has ended. */
function anonymousMib(pid: number): number {
  try {
    return Number(/RssAnon:\s*(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1] ?? 0) >> 10;
  } catch {
    return 0;
  }
}
