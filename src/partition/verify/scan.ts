/**
 * The background scan. It slowly reads the replicas of this broker in the order of their keys, again and again, and
 * compares those that it leads with their other replicas. A pass continues after a restart.
 */
import { type LogKey, readScanPosition, type ScanPosition, writeScanPosition } from '../../../storage';
import type { Host, Timer } from '../../host/host';
import type { VerificationCounters } from '../../telemetry/counters';
import type { PartitionReplica } from '../replica/partition';
import { PartitionScan, type PartitionScanOptions, type ScanResult } from './partition-scan';
import { scanPauseMs, scanRate } from './scan-pace';
import { SESSION_IDLE_MS } from './verifier';

const SAVE_INTERVAL_MS = 60_000;
/** A cluster begins at once, while it can still repair what it finds. A single broker often lives only for one test. */
const SINGLE_BROKER_DELAY_MS = 300_000;
/** Damage is most likely after a start. If its logs are this small, a broker of a cluster then reads at full speed for a moment. */
const quickStart = { sizeBytesMax: 8 << 20, durationMs: 10_000 } as const;

export interface ScanOptions extends PartitionScanOptions {
  readonly host: Pick<Host, 'disk' | 'monotonic'>;
  readonly counters: VerificationCounters;
  readonly isSingleBroker: boolean;
  /** The pause between two passes, and before the first comparison. Negative: there is one pass, which compares nothing. */
  readonly intervalMs: number;
  /** See `scanRate`. A rate of 0 disables the scan. */
  readonly rate: number;
  replicas(): Iterable<PartitionReplica>;
  find(key: LogKey): PartitionReplica | undefined;
}

const compareKeys = (one: LogKey, other: LogKey): number =>
  one.topicId === other.topicId ? one.partition - other.partition : one.topicId < other.topicId ? -1 : 1;

export class BackgroundScan {
  readonly #options: ScanOptions;
  readonly #intervalMs: number;
  /** A fault stays with the broker that reported it, until that one finds the partition intact or deleted. */
  readonly #faults = new Map<PartitionReplica, 'different' | 'damaged'>();
  /** The rest of this pass, last first. Keys do not keep deleted replicas in memory. */
  #queue: LogKey[] = [];
  /** Faults are checked again after each interval, so that an alert does not outlast its repair by a whole pass. */
  #rechecks: PartitionReplica[] = [];
  #recheckAtMs = 0;
  #compareAtMs = 0;
  #saveAtMs = 0;
  /** When the rate allows the next step. */
  #stepAtMs = 0;
  #rate = 0;
  #quickUntilMs = 0;
  /** This pass began before the start. A whole one follows at once, because the earlier logs may have been damaged since. */
  #isResumed = false;
  #hasFile = false;
  /** Not null while the file is being written. */
  #afterSave: (() => void) | null = null;
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: ScanOptions) {
    this.#options = options;
    this.#intervalMs = options.intervalMs < 0 ? Number.POSITIVE_INFINITY : options.intervalMs;
  }

  start(): void {
    const { host, isSingleBroker, rate } = this.#options;
    if (rate === 0) return;
    if (rate < 0 && !isSingleBroker) this.#quickUntilMs = this.#nowMs + quickStart.durationMs;
    this.#compareAtMs = this.#nowMs + this.#intervalMs;
    this.#after(isSingleBroker ? Math.min(this.#intervalMs, SINGLE_BROKER_DELAY_MS) : 0, () =>
      readScanPosition(host.disk, (position) => this.#after(0, () => this.#beginPass(position))),
    );
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  /** After `close`: calls `done` when the scan no longer changes the data directory. */
  whenSaved(done: () => void): void {
    if (this.#afterSave === null) done();
    else this.#afterSave = done;
  }

  get #nowMs(): number {
    return this.#options.host.monotonic.nowMs();
  }

  #after(delayMs: number, run: () => void): void {
    if (this.#isClosed || delayMs === Number.POSITIVE_INFINITY) return;
    this.#timer = this.#options.host.monotonic.after(Math.max(0, delayMs), run);
  }

  #beginPass(position: ScanPosition | null): void {
    const { find, rate, replicas } = this.#options;
    const all = [...replicas()];
    const storedBytes = all.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    this.#rate = scanRate(rate, storedBytes);
    if (storedBytes > quickStart.sizeBytesMax) this.#quickUntilMs = 0;
    this.#isResumed = position !== null;
    this.#queue = all
      .map(({ log }) => log.key)
      .filter((key) => position === null || compareKeys(key, position) > 0)
      .sort((one, other) => compareKeys(other, one));
    this.#rechecks = [...this.#faults.keys()];
    this.#hasFile = position !== null;
    this.#saveAtMs = this.#nowMs + SAVE_INTERVAL_MS;
    const replica = position && find(position);
    if (!replica) return this.#nextPartition();
    const { endIndex, fromIndex } = position;
    this.#step(new PartitionScan(this.#options, replica, { fromIndex, endIndex }));
  }

  #nextPartition(): void {
    let replica = this.#rechecks.pop();
    while (replica === undefined && this.#queue.length > 0) {
      replica = this.#options.find(this.#queue.pop()!);
      if (replica !== undefined && this.#faults.has(replica)) replica = undefined;
    }
    if (replica !== undefined) return this.#step(new PartitionScan(this.#options, replica));
    this.#options.counters.passes++;
    if (!this.#isResumed) this.#quickUntilMs = 0;
    const pause = (): void =>
      this.#after(this.#isResumed ? 0 : this.#intervalMs, () => this.#beginPass(null));
    if (this.#hasFile) this.#save(null, pause);
    else pause();
  }

  #step(scan: PartitionScan): void {
    const { replica } = scan;
    const fault = this.#faults.get(replica);
    const leadsOthers = replica.isLeader && !replica.membership.isOnlyCopy;
    scan.step(fault === 'different' || (leadsOthers && this.#nowMs >= this.#compareAtMs), (result, cost) => {
      if (this.#isClosed) return;
      const { endIndex, fromIndex, session } = scan.range;
      const rate = this.#nowMs < this.#quickUntilMs ? Number.POSITIVE_INFINITY : this.#rate;
      this.#stepAtMs = Math.max(this.#stepAtMs, this.#nowMs) + scanPauseMs(rate, cost);
      if (result !== null) this.#record(replica, result);
      const pause = (): void => {
        const pauseMs = this.#stepAtMs - this.#nowMs;
        if (result !== null) this.#after(pauseMs, () => this.#nextPartition());
        // A session must not expire. The rest of its pauses follows the partition.
        else this.#after(session ? Math.min(pauseMs, SESSION_IDLE_MS / 2) : pauseMs, () => this.#step(scan));
      };
      if (fault !== undefined || this.#nowMs < this.#saveAtMs) pause();
      else this.#save({ ...replica.log.key, fromIndex, endIndex }, pause);
    });
  }

  #record(replica: PartitionReplica, result: ScanResult): void {
    const { counters } = this.#options;
    const isFault = result === 'different' || result === 'damaged';
    if (isFault || this.#faults.has(replica)) this.#recheckAtMs = this.#nowMs + this.#intervalMs;
    else if (this.#nowMs >= this.#recheckAtMs) this.#rechecks = [...this.#faults.keys()];
    if (isFault) this.#faults.set(replica, result);
    else if (result !== 'incomplete') this.#faults.delete(replica);
    if (result !== 'read' && result !== 'damaged') counters.results[result]++;
    counters.divergentPartitions = [...this.#faults.values()].filter((kind) => kind === 'different').length;
    counters.damagedPartitions = this.#faults.size - counters.divergentPartitions;
  }

  /** An error is ignored: the storage reports a failed disk, and an old position only repeats some reads. */
  #save(position: ScanPosition | null, done: () => void): void {
    this.#hasFile = position !== null;
    this.#saveAtMs = this.#nowMs + SAVE_INTERVAL_MS;
    this.#afterSave = done;
    writeScanPosition(this.#options.host.disk, position, () => {
      const next = this.#afterSave!;
      this.#afterSave = null;
      next();
    });
  }
}
