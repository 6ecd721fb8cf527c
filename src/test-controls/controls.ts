/**
 * Test controls for the brokers of one process: time travel, fault injection and snapshots. One object serves
 * all brokers, since their clocks move together. The entry points (the API, the admin port, the command line)
 * only forward commands to it.
 */
import type { RunningBroker } from '../broker/broker';
import { comparePartitions, type LogRange, partitionKey } from '../client/admin/offsets';
import type { BrokerConfig } from '../config/broker-config';
import type { Handler } from '../handlers/common/handler';
import type { Host } from '../host/host';
import type { IdFloors } from '../host/id-floors';
import { durationMs } from '../text/duration';
import { catchUp } from './catch-up';
import { checkNotHeldBack, isRunning, runningOf } from './common/control-client';
import { TestControlError } from './common/errors';
import { ControlledDisk, isInjected } from './disk-controls';
import { Explanations, type Subject } from './explanations';
import { Faults, type OrderedFault } from './faults';
import { faultyHandlers } from './faulty-handlers';
import { IdLedger } from './id-ledger';
import { Operations } from './live/operations';
import { MovedTime } from './moved-time';
import { ControlledPorts, controlledNetwork } from './network-controls';
import { NodeControls } from './node-controls';
import { type Arrived, RecordControls } from './record-controls';
import type { Line } from './recording/lines';
import { Recorder } from './recording/recorder';
import { type Replayed, type ReplayMode, replay } from './recording/replay';
import type { LoadSchemas } from './records/schemas';
import type { Sending, Sent } from './records/send';
import { RunningClients } from './running-clients';
import { Settling } from './settling';
import type { TestWorld } from './storage';
import { type FaultWait, type LagWait, type StableWait, Waits } from './waits';

export { TestControlError };

/** The result of a command that may affect running clients; undefined if there is nothing to say. */
export type Warned = { readonly warnings: readonly string[] } | undefined;

interface SetupOptions {
  readonly name?: string | undefined;
  readonly afterFailure?: boolean | undefined;
}

/** Wraps the hosts and handlers of brokers to put them under test control. See `BrokerOptions`. */
export interface Controlled {
  host(real: Host, nodeId: number): Host;
  handlers(real: readonly Handler[]): readonly Handler[];
  readonly ignoresDiskFailure: boolean;
}

/** Later dates have no RFC 3339 form, and many clients cannot represent them. */
const LATEST_TIME_MS = Date.UTC(10_000, 0) - 1;

const stateName = /^[A-Za-z0-9][\w. -]{0,99}$/;

export class TestControls implements Controlled {
  readonly #faults = new Faults();
  readonly #recorder = new Recorder(() => this.#host.monotonic.nowMs());
  readonly #operations = new Operations(() => this.#brokers.brokers);
  readonly #waits = new Waits(this.#faults, this.#operations, (ms) => this.#clients.positionsObserver(ms));
  readonly #nodes = new NodeControls(
    () => this.#brokers,
    (broker) => this.#releaseFailed(broker),
  );
  readonly #ports = new ControlledPorts();
  readonly #disks = new Map<number, ControlledDisk>();
  readonly #settling = new Settling({
    disks: this.#disks,
    host: () => this.#host,
    brokers: () => this.#brokers.brokers,
  });
  readonly #clients: RunningClients;
  readonly #records: RecordControls;
  readonly #explanations: Explanations;
  /** Warnings that arose during a test. They are logged at once, and are also in the result of the next reset. */
  readonly #testWarnings: string[] = [];
  /** See `FaultyOptions`. */
  readonly #stalled = new Set<() => void>();
  /** The clock offset of each snapshot. */
  readonly #aheadMs = new Map<string, number>();
  readonly #ledger = new IdLedger(() => this.#clients.isSparing);
  /** undefined until the data has been replaced. */
  #floors: IdFloors | undefined;
  #ignoresDiskFailure = false;
  #time: MovedTime | null = null;
  #real: Host | null = null;
  #world: TestWorld | null = null;
  /** Serializes commands. */
  #last: Promise<unknown> = Promise.resolve();

  /**
   * @param warn  Reports a command that succeeded, but with another effect than the test may expect.
   * @param liveClients  `reset` clears without a restart, and `advance` keeps the sessions of running members.
   */
  constructor(
    private readonly warn: (message: string) => void = () => {},
    private readonly liveClients = false,
    loadSchemas: LoadSchemas = () => Promise.reject(new TestControlError('there is no schema registry')),
  ) {
    this.#clients = new RunningClients({
      isLive: liveClients,
      faults: this.#faults,
      nowMs: () => this.#host.monotonic.nowMs(),
      world: () => this.#brokers,
      warn: (message) => {
        this.#testWarnings.push(message);
        warn(message);
      },
    });
    // A node takes clients before the start is complete, and watching them needs all brokers.
    this.#clients.watch.holdRequests();
    this.#records = new RecordControls(this.#operations, this.#waits, loadSchemas);
    this.#explanations = new Explanations(this.#operations.brokers, this.#faults, this.#clients);
  }

  /** See `Controlled`. */
  host(real: Host, nodeId: number): Host {
    this.#real ??= real;
    this.#time ??= new MovedTime(real.brokerTime, this.#clients.sparedUntilMs);
    const faults = this.#faults;
    const clock = real.monotonic;
    const disk = new ControlledDisk(real.disk, { nodeId, faults, clock });
    // A node that starts again still shares files with its snapshots.
    disk.sharesFiles = this.#disks.get(nodeId)?.sharesFiles ?? false;
    this.#disks.set(nodeId, disk);
    const endOfTurn = this.#settling.endOfTurn(real);
    const { watch } = this.#clients;
    const clearedOffset = this.liveClients ? this.#clients.clearedOffset : undefined;
    const network = controlledNetwork(real.network, { nodeId, ports: this.#ports, faults, clock });
    if (real.idFloors !== undefined) this.#ledger.noteFloors(real.idFloors);
    const ids = {
      idFloors: this.#floors ?? real.idFloors,
      issuedIds: this.#ledger,
      keptTopicId: watch.topicIds.idOf,
    };
    return { ...real, ...ids, brokerTime: this.#time, disk: disk.disk, endOfTurn, network, clearedOffset };
  }

  /** See `BrokerOptions`. */
  get ignoresDiskFailure(): boolean {
    return this.#ignoresDiskFailure;
  }

  /** See `Controlled`. */
  handlers(real: readonly Handler[]): readonly Handler[] {
    const recorded = real.map((handler) => this.#recorder.handler(handler));
    return faultyHandlers(recorded, {
      faults: this.#faults,
      clock: this.#host.monotonic,
      stalled: this.#stalled,
      onHit: (context, closesConnection) => this.#clients.faultHit(context, closesConnection),
    }).map((handler) => this.#clients.watch.handler(handler));
  }

  /** Must be called once the brokers are ready. */
  serve(world: TestWorld): void {
    this.#world = world;
    this.#clients.serve();
    this.#clients.watch.releaseRequests();
    this.#faults.partitionCountOf = (topic) =>
      world.brokers.find(isRunning)?.services.metadata.image.topicsByName.get(topic)?.partitions.length;
    this.#fillDisks(this.#faults.list());
    this.expectNodes(world.brokers.map(({ services }) => services.config));
  }

  /** Lets faults that are injected before the start be checked against the brokers. */
  expectNodes(configs: readonly BrokerConfig[]): void {
    this.#faults.nodes = configs;
  }

  get #host(): Host {
    if (this.#real === null) throw new TestControlError('no broker is running');
    return this.#real;
  }

  get #clock(): MovedTime {
    if (this.#time === null) throw new TestControlError('no broker is running');
    return this.#time;
  }

  get #brokers(): TestWorld {
    if (this.#world === null) throw new TestControlError('no broker is running');
    return this.#world;
  }

  /** Injects a fault and returns its id for `removeFault`. */
  fault(rule: unknown): number {
    const id = this.#faults.add(rule);
    this.#fillDisks(this.#faults.list().filter((fault) => fault.id === id));
    for (const warning of this.faultWarnings(id)) this.warn(`fault ${id}: ${warning}`);
    return id;
  }

  /** Injects a fault before the brokers start, and returns its warnings. */
  faultFromFile(rule: unknown): readonly string[] {
    return this.faultWarnings(this.#faults.add(rule, true));
  }

  /** The parts of a fault that have no effect. */
  faultWarnings(id: number): readonly string[] {
    return this.#faults.warningsOf(id);
  }

  /** A full disk rejects the very next record. */
  #fillDisks(faults: readonly OrderedFault[]): void {
    for (const { nodeId, upkeep } of this.#filledBy(faults)) {
      this.#disks.get(nodeId)?.fill();
      upkeep.assumeDiskFull();
    }
  }

  /** The running brokers whose disk is full under these faults. */
  #filledBy(faults: readonly OrderedFault[]): readonly RunningBroker[] {
    return (this.#world?.brokers.filter(isRunning) ?? []).filter(({ nodeId }) =>
      faults.some(({ rule }) => rule.disk === 'full' && (rule.node ?? nodeId) === nodeId),
    );
  }

  faults(): readonly OrderedFault[] {
    return this.#faults.list();
  }

  /** Without an id, removes all faults. The promise waits for the brokers whose disk was full to notice the space. */
  removeFault(id?: number): Promise<void> {
    const before = this.#filledBy(this.#faults.list());
    if (!this.#faults.remove(id)) throw new TestControlError(`there is no fault ${id}`);
    const after = this.#filledBy(this.#faults.list());
    return this.#untilRoom(before.filter((broker) => !after.includes(broker)));
  }

  async #untilRoom(brokers: readonly RunningBroker[]): Promise<void> {
    if (brokers.length === 0) return;
    const hasRoom = await this.#operations.until(async () => {
      const reports = await Promise.all(
        brokers.filter(isRunning).map(({ services }) => services.diskReport()),
      );
      return reports.every((report) => report?.remedy !== 'space');
    });
    if (!hasRoom) this.warn('The fault was removed, but the disk is still full');
  }

  /** Starts recording client requests. */
  record(): void {
    this.#recorder.start();
  }

  get isRecording(): boolean {
    return this.#recorder.hasStarted;
  }

  /** Ends the recording, and returns it. */
  recorded(): readonly Line[] {
    const lines = this.#recorder.take();
    if (lines === null)
      throw new TestControlError('recorded: no recording is in progress; start one with record');
    return lines;
  }

  /** Replays recorded requests in order. A boolean stands for `timed`. */
  replay(recording: readonly unknown[], options: boolean | ReplayMode = {}): Promise<Replayed> {
    const mode = typeof options === 'boolean' ? { timed: options } : options;
    return replay(recording, { ...mode, brokers: this.#brokers.brokers, clock: this.#host.monotonic });
  }

  waitForFault(id: number, options?: FaultWait): Promise<string> {
    return this.#waits.forFault(id, options);
  }

  waitForStableGroup(group: string, options?: StableWait): Promise<string> {
    return this.#explanations.forGroupWait(group, this.#waits.forStableGroup(group, options));
  }

  waitForZeroLag(group: string, options?: LagWait): Promise<string> {
    return this.#explanations.forGroupWait(group, this.#waits.forZeroLag(group, options));
  }

  async sendRecord(values: Sending): Promise<Sent> {
    await this.#last;
    await this.#clients.watch.consumers.stopping;
    return this.#records.send(values);
  }

  async awaitRecords(...wait: Parameters<RecordControls['waitFor']>): Promise<Arrived> {
    await this.#last;
    const arrived = await this.#explanations.forRecordWait(wait[0], this.#records.waitFor(...wait));
    this.#report(arrived.warnings ?? []);
    return arrived;
  }

  /** See `Setup`. */
  beginSetup({ afterFailure, name }: SetupOptions = {}): Promise<void> {
    return this.#next(async () => {
      // A client that the last setup has just closed must not count as running.
      if (this.liveClients && this.#clients.watch.setup.hasReleased) await this.#settling.still();
      const repaired = (step: () => Promise<void>) =>
        this.#withoutFaults(() => this.#repairNodes().then(step));
      await this.#clients.beginSetup(name ?? '', afterFailure === true, repaired);
    });
  }

  /** The rules stay, and apply again afterwards. */
  async #withoutFaults<T>(step: () => Promise<T>): Promise<T> {
    this.#faults.isSuspended = true;
    try {
      return await step();
    } finally {
      this.#faults.isSuspended = false;
      this.#fillDisks(this.#faults.list());
    }
  }

  releaseSetup(name: string): Promise<void> {
    return this.#next(async () => {
      if (!name) throw new TestControlError('release-setup: expected the name of a setup');
      this.#clients.watch.setup.release(name);
    });
  }

  endSetup(): Promise<void> {
    return this.#next(async () => {
      await this.#clients.watch.setup.awaitClients();
      this.#clients.watch.setup.end();
    });
  }

  beginTest(): Promise<void> {
    return this.#next(async () => {
      await this.#clients.watch.setup.awaitClients();
      this.#clients.watch.setup.beginTest();
    });
  }

  /** Waits for a `reset` or `restore` in progress, but not for other nodes that are starting or stopping. */
  async stopNode(nodeId: number): Promise<Warned> {
    await this.#last;
    await this.#stopNode(nodeId);
    return this.#report(this.#clients.stopWarnings());
  }

  async #stopNode(nodeId: number): Promise<void> {
    this.#clients.nodeStops(nodeId);
    await this.#nodes.stop(nodeId);
  }

  /** The nodes on which an injected disk failure has occurred since their start. */
  failedNodes(): readonly number[] {
    return [...this.#disks].filter(([, disk]) => disk.hasFailed).map(([nodeId]) => nodeId);
  }

  /** See `stopNode` and `NodeControls.start`. A running node whose disk has failed is restarted. */
  async startNode(nodeId: number): Promise<void> {
    await this.#last;
    const isUp = this.#brokers.brokers.some((broker) => broker.nodeId === nodeId && isRunning(broker));
    if (isUp && this.failedNodes().includes(nodeId)) {
      const fault = this.faults().find(
        ({ isOver, rule }) => !isOver && rule.disk === 'failing' && (rule.node ?? nodeId) === nodeId,
      );
      if (fault !== undefined)
        throw new TestControlError(
          `node ${nodeId} cannot restart while its disk fails; remove fault ${fault.id} first`,
        );
      // Such a stop fails, and the start recovers the data.
      await this.#stopNode(nodeId).catch(() => {});
    }
    await this.#startNode(nodeId);
  }

  async #startNode(nodeId: number): Promise<void> {
    await this.#nodes.start(nodeId);
    this.#clients.nodeStarted(nodeId);
    this.#fillDisks(this.#faults.list());
  }

  /** A broker whose stop has failed keeps its directory locked, since its store may still be writing. */
  async #releaseFailed(broker: RunningBroker): Promise<void> {
    const disk = this.#disks.get(broker.nodeId)!;
    disk.detach();
    disk.hurry();
    await this.#settling.quiet([disk]);
    this.#ignoresDiskFailure = true;
    try {
      await broker.stop();
    } finally {
      this.#ignoresDiskFailure = false;
    }
  }

  /** Stops the brokers for good. A disk failure that the test has injected is not an error. */
  async stopBrokers(): Promise<void> {
    await Promise.all(
      this.#brokers.brokers.map((broker) =>
        broker.stop().catch((error: unknown) => {
          if (!isInjected(error)) throw error;
          return this.#releaseFailed(broker);
        }),
      ),
    );
  }

  /** Call before the brokers stop for good: ends pending waits and starts. */
  async close(): Promise<void> {
    this.#waits.close();
    await this.#nodes.close();
  }

  /**
   * Explains what a group, topic or transaction is waiting for and what happened to it, or what uses the disk
   * space. Without a subject it gives an overview.
   */
  explain(subject: Subject = {}): Promise<readonly string[]> {
    return this.#explanations.of(subject);
  }

  /** Unix milliseconds, as the brokers see them. */
  now(): number {
    return this.#clock.nowMs();
  }

  get isFrozen(): boolean {
    return this.#clock.isFrozen;
  }

  freeze(): void {
    this.#clock.freeze();
  }

  resume(): void {
    this.#clock.resume();
  }

  /** Unlike `reset`, this keeps the data. */
  resetClock(): Promise<void> {
    return this.#next(async () => {
      this.#clock.returnToRealTime();
      for (const { services } of this.#brokers.brokers) services.events.rewind();
    });
  }

  /**
   * Runs all timers that are due within `duration` in order, each at its own time and with its follow-up
   * work. Resolves when the brokers are idle.
   */
  advance(duration: number | string): Promise<Warned> {
    const ms = durationMs(duration);
    const expected = 'expected milliseconds, or a duration such as 30s, 2h, 7d';
    if (ms === null) throw new TestControlError(`advance: ${JSON.stringify(duration)}: ${expected}`);
    return this.#warning(() => {
      if (this.now() + ms > LATEST_TIME_MS)
        throw new TestControlError(
          `advance: ${JSON.stringify(duration)}: the clock cannot go beyond the year 9999`,
        );
      const untilMs = this.#clock.elapsedMs() + ms;
      return this.#clients.advance(untilMs, () => this.#settling.advance(this.#clock, untilMs));
    });
  }

  /** The partitions of one topic, or of all, that have records on a running broker. */
  logsWithRecords(only?: string): readonly (LogRange & { readonly sizeBytes: number })[] {
    this.#knownTopic(only);
    const logs = this.#brokers.brokers
      .filter(isRunning)
      .flatMap(({ upkeep }) => upkeep.replicas())
      .map(({ highWatermark, index, sizeBytes, startOffset, topicName }) => ({
        topic: topicName,
        partition: index,
        startOffset,
        endOffset: highWatermark,
        sizeBytes,
      }))
      .filter(({ endOffset, startOffset, topic }) => topic === (only ?? topic) && startOffset < endOffset)
      // Of the replicas of a partition, the map keeps the one that is furthest ahead.
      .sort((left, right) => comparePartitions(left, right) || left.endOffset - right.endOffset);
    return [...new Map(logs.map((log) => [partitionKey(log), log])).values()];
  }

  /** Applies time and size retention without waiting for the next check. */
  applyRetention(topic?: string): Promise<void> {
    return this.#next(async () => {
      this.#knownTopic(topic);
      await this.#settling.confirmed();
      const brokers = runningOf(this.#brokers.brokers);
      for (const { upkeep } of brokers) upkeep.applyRetention(topic ?? null);
      checkNotHeldBack(brokers, 'retention', topic ?? null);
      await this.#settling.still();
    });
  }

  /** Compacts all committed records, regardless of the topic's compaction thresholds. */
  compact(topic: string): Promise<void> {
    return this.#next(async () => {
      this.#knownTopic(topic);
      await this.#settling.confirmed();
      const brokers = runningOf(this.#brokers.brokers);
      checkNotHeldBack(brokers, 'compaction', topic);
      const warning = this.compactionWarning(topic);
      if (warning !== null) this.warn(warning);
      await Promise.all(
        brokers.map(({ upkeep }) => new Promise<void>((done) => upkeep.compact(topic, done))),
      );
    });
  }

  /** Why `compact` removes nothing from this topic, or null. It is no error: a test may check just that. */
  compactionWarning(topic: string): string | null {
    const replicas = runningOf(this.#brokers.brokers).flatMap(({ upkeep }) => upkeep.replicas());
    return replicas.some(({ config, topicName }) => topicName === topic && !config.cleanupPolicies.compact)
      ? `Topic ${topic} was not compacted: its cleanup.policy does not include compact`
      : null;
  }

  /** Saves the data of all brokers under a name. Clients are not affected. */
  snapshot(name: string): Promise<void> {
    if (!stateName.test(name))
      throw new TestControlError(
        `snapshot: ${JSON.stringify(name)}: expected letters, digits, spaces and . _ -`,
      );
    return this.#next(async () => {
      await this.#settling.flushed();
      const disks = [...this.#disks.values()];
      for (const disk of disks) disk.hold();
      try {
        await this.#settling.quiet(disks);
        await Promise.all(this.#brokers.storages.map((storage) => storage.save(name)));
        this.#aheadMs.set(name, this.#clock.aheadMs);
        for (const disk of disks) disk.sharesFiles = true;
      } finally {
        for (const disk of disks) disk.release();
      }
    });
  }

  snapshots(): Promise<readonly string[]> {
    return this.#brokers.storages[0]!.names();
  }

  /** @throws TestControlError  if there is no such snapshot. */
  async checkSnapshot(name: string): Promise<void> {
    const names = await this.snapshots();
    if (!names.includes(name))
      throw new TestControlError(
        `restore: there is no state ${JSON.stringify(name)}${names.length === 0 ? '' : `, only ${names.join(', ')}`}`,
      );
  }

  /** Restores the saved data and clock offset. Clients see a broker restart. */
  restore(name: string): Promise<Warned> {
    return this.#startOver(async () => {
      await this.checkSnapshot(name);
      return this.#rewind(name, false);
    });
  }

  /** Deletes all data and faults, and returns to real time. */
  reset(options?: { readonly afterFailure?: boolean | undefined }): Promise<Warned> {
    const hasFailed = options?.afterFailure === true;
    return this.#startOver(() => {
      this.#faults.remove();
      if (!this.liveClients) return this.#rewind(null, hasFailed);
      return this.#clients.clear(async () => {
        await this.#recover();
        await this.#finishWork(hasFailed);
      });
    });
  }

  /** What the application writes after a reset would count as the next test's. */
  async #finishWork(hasFailed: boolean): Promise<void> {
    const groups = this.#clients.beforeReset(hasFailed);
    if (groups.length > 0) for (const end of [...this.#stalled]) end();
    const late = await catchUp(groups, hasFailed, this.#clients.watch, this.#operations);
    this.#testWarnings.push(...(this.#report(late)?.warnings ?? []));
  }

  async #startOver(replaceData: () => Promise<readonly string[]>): Promise<Warned> {
    const own = await this.#warning(async () => {
      const warnings = await replaceData();
      this.#clients.afterReset();
      this.#records.afterReset();
      return warnings;
    });
    const warnings = [...this.#testWarnings.splice(0), ...(own?.warnings ?? [])];
    return warnings.length === 0 ? undefined : { warnings };
  }

  /** Ends the effects of removed faults, of stopped nodes and of a moved clock. */
  async #recover(): Promise<void> {
    for (const end of [...this.#stalled]) end();
    this.#clock.returnToRealTime();
    await this.#repairNodes();
    await this.#settling.still();
  }

  async #repairNodes(): Promise<void> {
    for (const disk of this.#disks.values()) disk.hurry();
    // Such a stop fails, and the start recovers the data.
    await Promise.allSettled(this.failedNodes().map((nodeId) => this.#stopNode(nodeId)));
    const stopped = this.#brokers.brokers.filter((broker) => !isRunning(broker));
    await Promise.all(stopped.map(({ nodeId }) => this.#startNode(nodeId)));
  }

  async #rewind(name: string | null, hasFailed: boolean): Promise<readonly string[]> {
    await this.#nodes.abandonStarts();
    this.#ignoresDiskFailure = true;
    return this.#withoutFaults(async () => {
      for (const disk of this.#disks.values()) disk.hurry();
      // A client that has just closed its connections must not count as running.
      await this.#settling.still();
      await this.#finishWork(hasFailed);
      const warnings = await this.#clients.rewind(name === null ? 'reset' : 'restore', async (stopped) => {
        await this.#brokers.restart(() => this.#replaceData(name).then(stopped), name === null);
        for (const disk of this.#disks.values()) disk.sharesFiles = name !== null;
      });
      return [...warnings, ...(await this.#operations.awaitCommits())];
    }).finally(() => {
      this.#ignoresDiskFailure = false;
    });
  }

  /** The brokers have stopped. */
  async #replaceData(name: string | null): Promise<void> {
    const { storages } = this.#brokers;
    const disks = [...this.#disks.values()];
    for (const disk of disks) disk.detach();
    await this.#settling.quiet(disks);
    this.#disks.clear();
    this.#clock.close();
    this.#clock.setAhead(name === null ? 0 : (this.#aheadMs.get(name) ?? 0));
    const floors = this.#ledger.seal();
    this.#floors = floors;
    await Promise.all(storages.map((storage) => storage.saveFloors?.(floors)));
    await Promise.all(storages.map((storage) => storage.put(name)));
  }

  /** Serializes calls: two concurrent calls of `advance` move time by their sum. */
  #next<T>(run: () => Promise<T>): Promise<T> {
    const next = this.#last.then(run);
    this.#last = next.catch(() => {});
    return next;
  }

  /** Like `#next`, for a command that returns warnings. */
  async #warning(run: () => Promise<readonly string[]>): Promise<Warned> {
    return this.#report(await this.#next(run));
  }

  #report(warnings: readonly string[]): Warned {
    for (const warning of warnings) this.warn(warning);
    return warnings.length === 0 ? undefined : { warnings };
  }

  #knownTopic(topic: string | undefined): void {
    if (topic === undefined) return;
    const { services } = runningOf(this.#brokers.brokers)[0]!;
    if (!services.metadata.image.topicsByName.has(topic))
      throw new TestControlError(`there is no topic ${JSON.stringify(topic)}`);
  }
}
