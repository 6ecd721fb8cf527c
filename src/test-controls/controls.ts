/**
 * What a test may order of the brokers of one process: time that moves, faults, saved states. One object for
 * all of them, since their clocks move together. The doors (a program, the admin port, the command line) only
 * pass words on to it.
 */
import type { Handler } from '../handlers/handler';
import type { Host } from '../host/host';
import type { Logger } from '../telemetry/logger';
import { ControlledDisk } from './disk-controls';
import { explainDisk, explainGroup, explainTopic, explainTransaction } from './explain';
import { durationMs } from './fault-rule';
import { Faults, type OrderedFault } from './faults';
import { faultyHandlers } from './faulty-handlers';
import { History } from './history';
import { MovedTime } from './moved-time';
import { ControlledPorts, controlledNetwork } from './network-controls';
import type { Line } from './recording/lines';
import { Recorder } from './recording/recorder';
import { type Replayed, replay } from './recording/replay';
import type { TestWorld } from './storage';

/** A word of a test that cannot be obeyed. */
export class TestControlError extends Error {
  override readonly name = 'TestControlError';
  readonly code = 'TEST_CONTROL';
}

export interface Subject {
  readonly group?: string | undefined;
  readonly topic?: string | undefined;
  readonly transaction?: string | undefined;
  readonly disk?: boolean | undefined;
}

/** How the hosts and handlers of brokers become those of a test. See `BrokerOptions`. */
export interface Controlled {
  logger(real: Logger): Logger;
  host(real: Host, nodeId: number): Host;
  handlers(real: readonly Handler[]): readonly Handler[];
}

/** Turns of the event loop without any work, after which nothing more follows from what was done. */
const STILL_TURNS = 3;
/** So often clients are served while time moves. */
const TIMERS_PER_TURN = 200;
/** Clients may keep a broker busy for good: time moves on then. */
const BUSY_MS_MAX = 100;
/** How long the disks may take to end what they have begun. */
const QUIET_MS_MAX = 10_000;

const stateName = /^[A-Za-z0-9][\w. -]{0,99}$/;

export class TestControls implements Controlled {
  readonly #faults = new Faults();
  readonly #history = new History(() => this.now());
  readonly #recorder = new Recorder(() => this.#host.monotonic.nowMs());
  readonly #ports = new ControlledPorts();
  readonly #disks = new Map<number, ControlledDisk>();
  /** By saved state: what the time was ahead by. */
  readonly #aheadMs = new Map<string, number>();
  #time: MovedTime | null = null;
  #real: Host | null = null;
  #world: TestWorld | null = null;
  #turnsPlanned = 0;
  /** One word after the other. */
  #last: Promise<unknown> = Promise.resolve();

  /** See `Controlled`. */
  host(real: Host, nodeId: number): Host {
    this.#real ??= real;
    this.#time ??= new MovedTime(real.brokerTime);
    const faults = this.#faults;
    const clock = real.monotonic;
    const disk = new ControlledDisk(real.disk, { nodeId, faults, clock });
    this.#disks.set(nodeId, disk);
    const endOfTurn = (run: () => void): void => {
      this.#turnsPlanned++;
      real.endOfTurn(() => {
        this.#turnsPlanned--;
        run();
      });
    };
    const network = controlledNetwork(real.network, { nodeId, ports: this.#ports, faults, clock });
    return { ...real, brokerTime: this.#time, disk: disk.disk, endOfTurn, network };
  }

  /** See `Controlled`. */
  handlers(real: readonly Handler[]): readonly Handler[] {
    const recorded = real.map((handler) => this.#recorder.handler(handler));
    return faultyHandlers(recorded, {
      faults: this.#faults,
      history: this.#history,
      clock: this.#host.monotonic,
    });
  }

  /** See `Controlled`. */
  logger(real: Logger): Logger {
    return this.#history.logger(real);
  }

  /** To be called once the brokers serve. */
  serve(world: TestWorld): void {
    this.#world = world;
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

  /** Returns the number by which `removeFault` knows it. */
  fault(rule: unknown): number {
    return this.#faults.add(rule);
  }

  faults(): readonly OrderedFault[] {
    return this.#faults.list();
  }

  /** Without a number, all of them. */
  removeFault(id?: number): void {
    if (!this.#faults.remove(id) && id !== undefined) throw new TestControlError(`there is no fault ${id}`);
  }

  /** Writes down from now on what clients ask. */
  record(): void {
    this.#recorder.start();
  }

  /** Ends the recording, and returns it. */
  recorded(): readonly Line[] {
    const lines = this.#recorder.take();
    if (lines === null)
      throw new TestControlError('recorded: no recording is in progress; start one with record');
    return lines;
  }

  /**
   * Sends recorded requests again, in their order.
   * @param timed  Each at its time, instead of as soon as those before it are answered.
   */
  replay(recording: readonly unknown[], timed = false): Promise<Replayed> {
    const { brokers } = this.#brokers;
    const clock = this.#host.monotonic;
    const startMs = clock.nowMs();
    const until = (ms: number): Promise<void> =>
      new Promise((now) => void clock.after(Math.max(0, startMs + ms - clock.nowMs()), now));
    return replay(recording as readonly Line[], {
      addressOf: (node) => (brokers.find(({ nodeId }) => nodeId === node) ?? brokers[0]!).listeners[0]!,
      until: timed ? until : null,
    });
  }

  /** What a group, a topic or a transaction waits for and what happened to it, or what takes the disk. */
  async explain(subject: Subject): Promise<readonly string[]> {
    const context = { brokers: this.#brokers.brokers, history: this.#history, nowMs: this.now() };
    const { disk, group, topic, transaction } = subject;
    if (group !== undefined) return explainGroup(context, group);
    if (topic !== undefined) return explainTopic(context, topic);
    if (transaction !== undefined) return explainTransaction(context, transaction);
    if (disk === true) return explainDisk(context);
    throw new TestControlError('explain: specify a group, a topic, a transaction, or disk');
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

  /**
   * Everything that is due within `duration` happens, one after the other, each with its own time and its
   * consequences. Resolves when nothing more follows.
   */
  advance(duration: number | string): Promise<void> {
    const ms = durationMs(duration);
    const expected = 'expected milliseconds, or a duration such as 30s, 2h, 7d';
    if (ms === null) throw new TestControlError(`advance: ${JSON.stringify(duration)}: ${expected}`);
    return this.#next(() => this.#advance(ms));
  }

  /** Deletes records that are too old or too many, without waiting for the next check. */
  applyRetention(topic?: string): Promise<void> {
    return this.#next(async () => {
      this.#knownTopic(topic);
      for (const { upkeep } of this.#brokers.brokers) upkeep.applyRetention(topic ?? null);
      await this.#still();
    });
  }

  /** Compacts all records that are committed, whatever the settings of the topic say of when. */
  compact(topic: string): Promise<void> {
    return this.#next(async () => {
      this.#knownTopic(topic);
      const { brokers } = this.#brokers;
      await Promise.all(
        brokers.map(({ upkeep }) => new Promise<void>((done) => upkeep.compact(topic, done))),
      );
    });
  }

  /** Keeps what all brokers have stored, under a name. Clients notice nothing. */
  snapshot(name: string): Promise<void> {
    if (!stateName.test(name))
      throw new TestControlError(
        `snapshot: ${JSON.stringify(name)}: expected letters, digits, spaces and . _ -`,
      );
    return this.#next(async () => {
      await this.#flushed();
      const disks = [...this.#disks.values()];
      for (const disk of disks) disk.hold();
      try {
        await this.#quiet(disks);
        await Promise.all(this.#brokers.places.map((place) => place.save(name)));
        this.#aheadMs.set(name, this.#clock.aheadMs);
        for (const disk of disks) disk.sharesFiles = true;
      } finally {
        for (const disk of disks) disk.release();
      }
    });
  }

  snapshots(): Promise<readonly string[]> {
    return this.#brokers.places[0]!.names();
  }

  /** Brings back what was stored, and how far time was ahead. Clients see a broker that has started again. */
  restore(name: string): Promise<void> {
    return this.#next(async () => {
      const names = await this.snapshots();
      if (!names.includes(name))
        throw new TestControlError(
          `restore: there is no state ${JSON.stringify(name)}${names.length === 0 ? '' : `, only ${names.join(', ')}`}`,
        );
      await this.#exchange(name);
    });
  }

  /** Delete all data and faults, and return to real time, without faults and with the real time. */
  reset(): Promise<void> {
    return this.#next(async () => {
      this.#faults.remove();
      await this.#exchange(null);
    });
  }

  async #exchange(name: string | null): Promise<void> {
    const { places } = this.#brokers;
    await this.#brokers.restart(async () => {
      this.#disks.clear();
      this.#history.clear();
      this.#clock.close();
      this.#clock.setAhead(name === null ? 0 : (this.#aheadMs.get(name) ?? 0));
      await Promise.all(places.map((place) => place.put(name)));
    }, name === null);
    for (const disk of this.#disks.values()) disk.sharesFiles = name !== null;
  }

  /** One after the other: two calls of `advance` at once move time by the sum of both. */
  #next<T>(run: () => Promise<T>): Promise<T> {
    const next = this.#last.then(run);
    this.#last = next.catch(() => {});
    return next;
  }

  #knownTopic(topic: string | undefined): void {
    const { services } = this.#brokers.brokers[0]!;
    if (topic !== undefined && !services.metadata.image.topicsByName.has(topic))
      throw new TestControlError(`there is no topic ${JSON.stringify(topic)}`);
  }

  async #advance(ms: number): Promise<void> {
    const clock = this.#clock;
    clock.moving();
    try {
      const untilMs = clock.elapsedMs() + ms;
      await this.#still();
      for (let count = 1; clock.runNext(untilMs); count++) {
        // Most timers only look whether there is something to do.
        await null;
        if (this.#isBusy || count % TIMERS_PER_TURN === 0) await this.#still();
      }
      clock.moveTo(untilMs);
      await this.#still();
    } finally {
      clock.moved();
    }
  }

  async #still(): Promise<void> {
    const { monotonic } = this.#host;
    const latestMs = monotonic.nowMs() + BUSY_MS_MAX;
    for (let stillTurns = 0; stillTurns < STILL_TURNS && monotonic.nowMs() < latestMs; ) {
      await this.#turn();
      stillTurns = this.#isBusy ? 0 : stillTurns + 1;
    }
  }

  get #isBusy(): boolean {
    return this.#turnsPlanned > 0 || [...this.#disks.values()].some(({ runningCount }) => runningCount > 0);
  }

  /** With write caching, what clients wrote until now may not be on the disks yet. */
  async #flushed(): Promise<void> {
    const latestMs = this.#host.monotonic.nowMs() + BUSY_MS_MAX;
    const isDone = (): boolean => this.#brokers.brokers.map(({ upkeep }) => upkeep.flush()).every(Boolean);
    while (!isDone() && this.#host.monotonic.nowMs() < latestMs) await this.#turn();
  }

  async #quiet(disks: readonly ControlledDisk[]): Promise<void> {
    const latestMs = this.#host.monotonic.nowMs() + QUIET_MS_MAX;
    while (disks.some(({ runningCount }) => runningCount > 0)) {
      if (this.#host.monotonic.nowMs() > latestMs)
        throw new TestControlError(`disk operations did not complete within ${QUIET_MS_MAX / 1000} s`);
      await this.#turn();
    }
  }

  #turn(): Promise<void> {
    return new Promise((next) => this.#host.endOfTurn(next));
  }
}
