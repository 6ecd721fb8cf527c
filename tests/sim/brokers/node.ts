/** A machine with a broker, which is started again whenever its process has ended, unless it is held down. */
import { type RunningBroker, startBroker } from '../../../src/broker/broker';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import type { MemoryBudget } from '../../../src/config/memory-limits';
import { ID_FLOORS_PATH, parseIdFloors } from '../../../src/host/id-floors';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { Logger } from '../../../src/telemetry/logger';
import { CLOSE_STALL_MS } from '../../../storage/store/closing';
import type { SimulatedDisk } from '../disk/disk';
import { SimulatedMachine } from '../host';
import { check, Violation } from '../violation';
import { type NodePlan, PEER_PORT, type Roles } from './plan';
import type { Scene } from './scene';

const RESTART_MS_MAX = 100;

export class SimulatedNode {
  readonly nodeId: number;
  readonly address: string;
  /** Of its next process. */
  roles: Roles | undefined;
  machine: SimulatedMachine;
  /** What its last process has logged. */
  lines: string[] = [];
  /** Why its last start failed. */
  startError: Error | null = null;
  /** null while the broker starts or is down. */
  broker: RunningBroker | null = null;
  /** Number of present disk faults, and whether this process has met one: only then may it log errors. */
  #diskFaults = 0;
  #hasMetDiskFault = false;
  starts = 0;
  /** The budget of each of its processes that was short of memory. */
  readonly fullBudgets: MemoryBudget[] = [];
  /** Each is called once, before the next orderly stop begins. */
  readonly beforeStop: (() => void)[] = [];
  #life = 0;
  #state: 'running' | 'down' | 'held' = 'down';
  /** Ends waits for a process that has died. */
  #onDeath: () => void = () => {};
  #failure: unknown = null;
  readonly #scene: Scene;

  constructor(
    scene: Scene,
    readonly plan: NodePlan,
  ) {
    this.#scene = scene;
    this.nodeId = plan.nodeId;
    this.address = plan.address;
    this.roles = plan.roles;
    this.machine = this.#newMachine();
  }

  /** The first violation inside the process, if any. */
  get failure(): unknown {
    return this.#failure;
  }

  /** Whether it has a process, which may still be starting or already be stopping. */
  get isRunning(): boolean {
    return this.#state === 'running';
  }

  get isBroker(): boolean {
    return this.roles !== 'controller';
  }

  /** Its replicas, without those of internal topics. */
  userReplicas(): PartitionReplica[] {
    return this.broker?.upkeep.replicas().filter(({ topicName }) => !topicName.startsWith('__')) ?? [];
  }

  hasLogged(pattern: RegExp): boolean {
    return this.lines.some((line) => pattern.test(line));
  }

  get hasDiskTrouble(): boolean {
    return this.#hasMetDiskFault;
  }

  diskFails(): void {
    this.#diskFaults++;
    this.#hasMetDiskFault = true;
  }

  diskRepaired(): void {
    this.#diskFaults--;
  }

  note(line: () => string): void {
    this.#scene.note(() => `node ${this.nodeId}  ${line()}`);
  }

  /** @param attempts  With `once`, the node is held down if a faulty disk keeps it from starting. */
  start(attempts: 'once' | 'repeatedly' = 'repeatedly'): void {
    if (this.isRunning) return;
    this.#state = 'running';
    const life = ++this.#life;
    this.starts++;
    this.lines = [];
    this.startError = null;
    this.note(() => 'starts');
    const startedMs = this.#scene.nowMs;
    const floors = this.machine.disk.contents(ID_FLOORS_PATH);
    const host = { ...this.machine.host, ...(floors && { idFloors: parseIdFloors(String(floors)) }) };
    startBroker({
      host: this.#scene.plan.wrapHost?.(host, this, this.#scene) ?? host,
      loadMirrors: () => import('../../../src/migration/mirror/mirror'),
      config: defaultBrokerConfig(
        {
          'node.id': String(this.nodeId),
          // A pass of the background scan must fit into a run.
          'cluster.verify.rate': String(20 << 20),
          ...this.#roleSettings(),
          ...this.#scene.plan.brokerSettings,
          ...this.plan.settings,
        },
        this.#scene.plan.memory,
      ),
      logger: this.#logger(life),
      replicasPerTurn: this.#scene.plan.replicasPerTurn,
    }).then(
      (broker) => {
        if (life !== this.#life) return;
        this.broker = broker;
        if (this.#scene.plan.fullNodeIds?.includes(this.nodeId)) {
          const { memory } = broker.services;
          memory.table('max.transaction.memory.bytes', () => 0.95 * memory.bytes);
          this.fullBudgets.push(memory);
        }
        this.note(() => `serves after ${(this.#scene.nowMs - startedMs).toFixed(1)} ms`);
      },
      (error: NodeJS.ErrnoException) => {
        if (life !== this.#life) return;
        this.note(() => `does not start: ${error.message}`);
        this.startError = error;
        const isRefusal =
          this.#scene.isTampering && error.code !== undefined && error.code !== 'ERR_ASSERTION';
        if (isRefusal || (this.hasDiskTrouble && attempts === 'once')) this.kill();
        else if (this.hasDiskTrouble) this.crash('process');
        else this.#failure = new Violation(`node ${this.nodeId} does not start: ${error.stack}`);
      },
    );
  }

  /** Ends the process at this event, and holds the node down until `start`. */
  kill(kind: 'power' | 'process' = 'process'): void {
    this.note(() => (kind === 'power' ? 'loses power' : 'is killed'));
    this.#state = 'held';
    this.#life++;
    this.broker = null;
    this.#onDeath();
    this.machine.crash(kind);
    this.#hasMetDiskFault = this.#diskFaults > 0;
  }

  /** Ends the process at this event. Unless the node is held down, the next one starts `downMs` later. */
  crash(kind: 'power' | 'process', downMs = this.#scene.world.random.exponential(RESTART_MS_MAX / 4)): void {
    const isHeld = this.#state === 'held';
    this.kill(kind);
    if (isHeld) return;
    this.#state = 'down';
    const life = this.#life;
    this.#scene.pause(Math.min(downMs, RESTART_MS_MAX)).then(() => {
      if (life === this.#life) this.start();
    });
  }

  /** Crashes, and continues with an empty disk. */
  wipe(): void {
    this.crash('power');
    this.#replaceMachine();
  }

  /** Holds the node down, and gives it a copy of `snapshot` or else an empty disk. */
  replaceDisk(snapshot?: SimulatedDisk): void {
    this.kill();
    this.#replaceMachine(snapshot);
  }

  #newMachine(): SimulatedMachine {
    const { plan, world } = this.#scene;
    return new SimulatedMachine(world, { address: this.address, scanner: plan.scanner });
  }

  #replaceMachine(snapshot?: SimulatedDisk): void {
    this.note(() => (snapshot === undefined ? 'loses its disk' : 'gets the copy of a disk'));
    this.machine = this.#newMachine();
    if (snapshot === undefined) return;
    this.machine.disk = snapshot.snapshot();
    this.machine.crash('process');
  }

  /** Ends the process as SIGTERM or SIGKILL does, and holds the node down until `start`. */
  async stop(isOrderly = this.#scene.world.random.chance(0.5)): Promise<void> {
    if (isOrderly) await this.#shutDown();
    this.kill();
  }

  /** Stops in order and starts again. */
  async restart(): Promise<void> {
    if (await this.#shutDown()) this.crash('process');
  }

  /** Resolves to false if no broker serves, or if its process dies first. */
  async #shutDown(): Promise<boolean> {
    const { broker } = this;
    const life = this.#life;
    if (broker === null) return false;
    this.note(() => 'stops');
    for (const prepare of this.beforeStop.splice(0)) prepare();
    const sinceMs = this.#scene.nowMs;
    this.broker = null;
    const death = new Promise<void>((died) => {
      this.#onDeath = died;
    });
    try {
      await Promise.race([broker.stop(), death]);
    } catch (error) {
      check(life !== this.#life || this.hasDiskTrouble, () => `the stop failed: ${(error as Error).message}`);
    }
    if (life !== this.#life) return false;
    const { openHandleCount } = this.machine.disk;
    check(
      openHandleCount === 0 ||
        !this.#scene.has('fewDescriptors') ||
        this.hasDiskTrouble ||
        this.#scene.nowMs - sinceMs >= CLOSE_STALL_MS,
      () => `descriptors: node ${this.nodeId} has stopped with ${openHandleCount} open files`,
    );
    this.note(() => `stopped after ${(this.#scene.nowMs - sinceMs).toFixed(1)} ms`);
    return true;
  }

  /** As under SIGSTOP: nothing of the process runs for a while, then everything that has become due. */
  async freeze(durationMs: number): Promise<void> {
    this.note(() => `stands still for ${durationMs.toFixed(0)} ms`);
    this.machine.disk.lifetime.freezeUntil(this.#scene.nowMs + durationMs);
    await this.#scene.pause(durationMs);
  }

  #roleSettings(): Record<string, string> {
    const { roles } = this;
    const forClients = `PLAINTEXT://:${this.plan.port}`;
    if (roles === undefined) return { listeners: forClients };
    const listeners = roles
      .split(',')
      .map((role) => (role === 'broker' ? forClients : `CONTROLLER://:${PEER_PORT}`));
    return { 'process.roles': roles, listeners: listeners.join(), 'controller.listener.names': 'CONTROLLER' };
  }

  #logger(life: number): Logger {
    const { lines } = this;
    const line = (level: string) => (first: object | string, message?: string) => {
      const text = typeof first === 'string' ? first : `${message} ${JSON.stringify(first)}`;
      this.note(() => `${level}: ${text}`);
      lines.push(`${level}: ${text}`);
      this.#scene.logged.push(`node ${this.nodeId} ${level}: ${text}`);
      // No fault of a disk makes two histories contradict each other.
      const isExcused = this.hasDiskTrouble && !text.includes(' is fenced on this node');
      if (level !== 'error' || life !== this.#life || isExcused || this.#scene.isTampering) return;
      this.#failure ??= new Violation(`node ${this.nodeId} logs an error without a cause: ${text}`);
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
