/** The machines of one run, and what an operator can do to their processes and disks. */
import { type RunningBroker, startBroker } from '../../../src/broker/broker';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import type { Logger } from '../../../src/telemetry/logger';
import type { SimulatedDisk } from '../disk/disk';
import { SimulatedMachine, type World } from '../host';
import { Lifetime } from '../scheduler';
import { Violation } from '../violation';
import type { OperatorPlan, Roles } from './plan';

export const CLIENT_PORT = 9092;
const PEER_PORT = 9093;
const POLL_MS = 50;

export class Server {
  machine: SimulatedMachine;
  /** null while the process starts or is down. */
  broker: RunningBroker | null = null;
  isRunning = false;
  /** Of the present process. */
  lines: string[] = [];
  /** Why the last start failed. */
  startError: Error | null = null;
  readonly #site: Site;
  #life = 0;

  constructor(
    site: Site,
    readonly nodeId: number,
    public roles: Roles,
    readonly address = `10.0.0.${nodeId}`,
  ) {
    this.#site = site;
    this.machine = new SimulatedMachine(site.world, { address });
  }

  get isBroker(): boolean {
    return this.roles !== 'controller';
  }

  /** Tells clusters apart, also those with the same id. null: the disk belongs to none yet. */
  get cluster(): string | null {
    return this.machine.disk.contents('cluster')?.toString('base64') ?? null;
  }

  hasLogged(pattern: RegExp): boolean {
    return this.lines.some((line) => pattern.test(line));
  }

  note(text: string): void {
    this.#site.note(`${this.address}  ${text}`);
  }

  start(): void {
    if (this.isRunning) return;
    const life = ++this.#life;
    this.isRunning = true;
    this.startError = null;
    this.lines = [];
    this.note(`starts as ${this.roles}`);
    this.#site.count('starts');
    const config = defaultBrokerConfig(this.#settings());
    startBroker({ host: this.machine.host, config, logger: this.#logger() }).then(
      (broker) => {
        if (life !== this.#life) return;
        this.broker = broker;
        this.note('serves');
      },
      (error: Error) => {
        if (life !== this.#life) return;
        this.note(`does not start: ${error.message}`);
        this.kill();
        this.startError = error;
        const { code } = error as { code?: string };
        if (code === undefined || code === 'ERR_ASSERTION')
          this.#site.fail(new Violation(`crash: node ${this.nodeId} at its start: ${error.stack}`));
      },
    );
  }

  kill(kind: 'power' | 'process' = 'process'): void {
    if (this.isRunning) this.note('ends');
    this.#life++;
    this.broker = null;
    this.isRunning = false;
    this.machine.crash(kind);
  }

  /** With SIGTERM or SIGKILL. */
  async stop(isOrderly = this.#site.world.random.chance(0.5)): Promise<void> {
    const { broker } = this;
    this.broker = null;
    if (isOrderly) await broker?.stop();
    this.kill();
  }

  /** @param snapshot  Left out: an empty disk. */
  replaceDisk(snapshot?: SimulatedDisk): void {
    this.kill();
    this.note(snapshot === undefined ? 'gets an empty disk' : 'gets the copy of a disk');
    this.machine = new SimulatedMachine(this.#site.world, { address: this.address });
    if (snapshot === undefined) return;
    this.machine.disk = snapshot.snapshot();
    this.machine.crash('process');
  }

  #settings(): Record<string, string> {
    const { clusterId, layout, snapshotsOften } = this.#site.plan;
    const voters = layout.staticVoters?.map((id) => `${id}@10.0.0.${id}:${PEER_PORT}`);
    const listeners = [
      ...(this.isBroker ? [`PLAINTEXT://:${CLIENT_PORT}`] : []),
      ...(this.roles === 'broker' ? [] : [`CONTROLLER://:${PEER_PORT}`]),
    ];
    return {
      'node.id': String(this.nodeId),
      'process.roles': this.roles,
      listeners: listeners.join(),
      'controller.listener.names': 'CONTROLLER',
      'journal.file.bytes': '1048576',
      'cluster.balance': 'false',
      'offsets.topic.replication.factor': '3',
      'leader.imbalance.check.interval.seconds': '1',
      ...(voters === undefined
        ? { 'controller.quorum.bootstrap.servers': `10.0.0.1:${PEER_PORT}` }
        : { 'controller.quorum.voters': voters.join() }),
      ...(clusterId === null ? {} : { 'cluster.id': clusterId }),
      ...(snapshotsOften ? { 'metadata.log.max.record.bytes.between.snapshots': '500' } : {}),
      ...this.#site.plan.settings,
    };
  }

  #logger(): Logger {
    const { lines } = this;
    const line = (level: string) => (first: object | string, message?: string) => {
      lines.push(`${level}: ${typeof first === 'string' ? first : `${message} ${JSON.stringify(first)}`}`);
      this.note(lines.at(-1)!);
    };
    const logger: Logger = {
      debug: () => {},
      info: line('info'),
      warn: line('warn'),
      error: line('error'),
      child: () => logger,
    };
    return logger;
  }
}

export class Site {
  readonly servers: readonly Server[];
  readonly lines: string[] = [];
  readonly counts: Record<string, number> = {};
  failure: unknown = null;
  readonly #lifetime = new Lifetime();

  constructor(
    readonly world: World,
    readonly plan: OperatorPlan,
  ) {
    this.servers = plan.layout.roles.map((roles, at) => new Server(this, at + 1, roles));
  }

  get brokers(): readonly Server[] {
    return this.servers.filter(({ isBroker }) => isBroker);
  }

  note(line: string): void {
    this.lines.push(`${this.world.scheduler.nowMs.toFixed(3).padStart(10)}  ${line}`);
  }

  count(kind: string): void {
    this.counts[kind] = (this.counts[kind] ?? 0) + 1;
  }

  fail(error: unknown): void {
    this.failure ??= error;
  }

  pause(durationMs: number): Promise<void> {
    return new Promise((resolve) => this.world.scheduler.after(durationMs, this.#lifetime, resolve));
  }

  /** Resolves to false after `timeoutMs`. */
  async until(
    isDone: () => boolean | Promise<boolean>,
    timeoutMs: number,
    pollMs = POLL_MS,
  ): Promise<boolean> {
    const endMs = this.world.scheduler.nowMs + timeoutMs;
    while (!(await isDone())) {
      if (this.world.scheduler.nowMs >= endMs) return false;
      await this.pause(pollMs);
    }
    return true;
  }

  /** `count` of the servers, in random order. */
  draw(servers: readonly Server[], count = servers.length): Server[] {
    const left = [...servers];
    return Array.from({ length: count }, () => left.splice(this.world.random.below(left.length), 1)[0]!);
  }

  async startInAnyOrder(servers: readonly Server[]): Promise<void> {
    for (const server of this.draw(servers.filter(({ isRunning }) => !isRunning))) {
      server.start();
      await this.pause(this.world.random.pick([0, 0, 30, 400, 1_500]));
    }
  }

  async stopAll(servers = this.servers, isOrderly?: boolean): Promise<void> {
    await Promise.all(servers.map((server) => server.stop(isOrderly)));
  }
}
