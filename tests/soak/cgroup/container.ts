/** A broker in a cgroup that is set up as Kubernetes does it, with the allocator settings of the image. */
import { execFile } from 'node:child_process';
import { mkdirSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Worker } from 'node:worker_threads';
import { BrokerProcess } from '../../support/broker-process';

const MIB = 1024 * 1024;
const ENTER = 'echo $$ >"$0/cgroup.procs" && . docker/tune-malloc.sh && tune_malloc "$0" && exec "$@"';

/** It has a thread of its own, because the clients keep the event loop busy for seconds. */
const SAMPLER = `
  const { group, peaks } = require('node:worker_threads').workerData;
  const read = (name) => require('node:fs').readFileSync(group + '/' + name, 'latin1');
  setInterval(() => {
    const [before, stat, after] = ['memory.current', 'memory.stat', 'memory.current'].map(read);
    const bytesOf = (kind) => Number(new RegExp('^' + kind + ' (.*)', 'm').exec(stat)[1]);
    const sample = [Math.min(before, after) - bytesOf('file'), bytesOf('anon'), bytesOf('sock')];
    if (sample[0] > peaks[0]) peaks.set(sample);
  }, 100);`;

export const clientPort = (nodeId: number): number => 9090 + nodeId;
export const linkPort = (nodeId: number): number => 9190 + nodeId;

/** Returns the folder of the new cgroup. */
export function createGroup(name: string, memoryMib: number): string {
  const group = `/sys/fs/cgroup/${name}`;
  mkdirSync(group);
  writeFileSync(`${group}/memory.max`, String(memoryMib * MIB));
  writeFileSync(`${group}/memory.oom.group`, '1');
  return group;
}

const pyralogIn = (group: string): string[] => [
  'sh',
  '-c',
  ENTER,
  group,
  process.execPath,
  'dist/pyralog.js',
];

/** Runs a `pyralog` command against the first broker, and prints its last line. Rejects if it fails. */
export async function runCommand(group: string, ...args: string[]): Promise<void> {
  const [program, ...rest] = [...pyralogIn(group), ...args, '-b', `127.0.0.1:${clientPort(1)}`];
  const { stdout } = await promisify(execFile)(program!, rest);
  console.log(`  ${args.join(' ')}: ${stdout.trim().split('\n').at(-1)}`);
}

export class Container {
  readonly port: number;
  broker!: BrokerProcess;
  readonly group: string;
  readonly #args: readonly string[];
  /** The highest `memory.current` without the page cache, and the parts of the process and of the sockets in it. */
  readonly #peaks = new Float64Array(new SharedArrayBuffer(24));

  constructor(nodeId: number, memoryMib: number, args: readonly string[]) {
    this.port = clientPort(nodeId);
    this.group = createGroup(`broker-${nodeId}`, memoryMib);
    const data = join(tmpdir(), `data-${nodeId}`);
    this.#args = ['--host=127.0.0.1', `--port=${this.port}`, '--admin-port=0', `--data-dir=${data}`, ...args];
    new Worker(SAMPLER, { eval: true, workerData: { group: this.group, peaks: this.#peaks } }).unref();
  }

  async start(): Promise<void> {
    const command = [...pyralogIn(this.group), 'start'];
    this.broker = new BrokerProcess({ command, args: this.#args, timeoutMs: 240_000 });
    await this.broker.serving();
  }

  describePeak(): string {
    const [all, own, sockets] = [...this.#peaks].map((bytes) => Math.round(bytes / MIB));
    return `${all} MiB (process ${own}, sockets ${sockets})`;
  }
}
