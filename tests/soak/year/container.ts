/** A server in a container with a memory limit. It sees this checkout and its folder, and listens on loopback. */
import { spawnSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { engine } from '../../../compat-tests/containers/engine';
import { BrokerProcess, type ExitStatus } from '../../support/broker-process';

export const NODE_IMAGE = 'docker.io/library/node:26-bookworm-slim';

/** Runs the following command with the allocators' settings of Pyralog's image. */
export const AS_IN_IMAGE = [
  'sh',
  '-c',
  '. docker/tune-malloc.sh; tune_malloc /sys/fs/cgroup; exec "$@"',
  'sh',
];

export interface ContainerOptions {
  readonly image: string;
  readonly memoryMib: number;
  /** The server may write here. */
  readonly folder: string;
  /** Further paths that it may read. */
  readonly mounts?: readonly string[];
  readonly command: readonly string[];
}

export class ContainerProcess extends BrokerProcess {
  readonly containerName: string;
  readonly #signal: (signal: NodeJS.Signals) => void;

  constructor({ command, folder, image, memoryMib, mounts = [] }: ContainerOptions) {
    const name = `pyralog-soak-${randomUUID()}`;
    const limits = [`--memory=${memoryMib}m`, `--memory-swap=${memoryMib}m`];
    const volumes = [
      `--volume=${folder}:${folder}`,
      ...[process.cwd(), ...mounts].map((path) => `--volume=${path}:${path}:ro`),
    ];
    const identity = [`--name=${name}`, `--user=${process.getuid!()}`, `--workdir=${process.cwd()}`];
    super({
      command: [engine(), 'run', '--rm', '--network=host', ...identity, ...limits, ...volumes, image],
      args: command,
      timeoutMs: 240_000,
    });
    this.containerName = name;
    // Killing the engine's client would leave the container running.
    this.#signal = (signal) => void spawnSync(engine(), ['kill', `--signal=${signal}`, name]);
    const end = (): void => this.#signal('SIGKILL');
    process.once('exit', end);
    void this.exited.then(() => process.off('exit', end));
  }

  override kill(signal: NodeJS.Signals = 'SIGKILL'): Promise<ExitStatus> {
    if (this.isRunning) this.#signal(signal);
    return this.exited;
  }
}
