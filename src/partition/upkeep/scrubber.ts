/**
 * Reads all logs once after a start, slowly, to find damage while other brokers still have the data: then it
 * is repaired (`repair.ts`).
 */
import type { Host, Timer } from '../../host/host';
import type { PartitionReplica } from '../replica/partition';

/** One chunk per interval: 20 MiB per second, which takes about two percent of a core. */
const PIECE_SIZE_BYTES = 1 << 20;
const INTERVAL_MS = 50;
const EMPTY_LOGS_PER_TURN = 500;

export interface ScrubberOptions {
  readonly host: Pick<Host, 'monotonic'>;
  /** The current replicas of this broker. */
  replicas(): Iterable<PartitionReplica>;
  /** Limit on empty logs skipped in one event loop turn. Default: 500. */
  readonly replicasPerTurn?: number | undefined;
}

export class Scrubber {
  readonly #options: ScrubberOptions;
  #replicas: Iterator<PartitionReplica> = [][Symbol.iterator]();
  /** Replicas that were still opening at their turn. They are read after the others. */
  #postponed: PartitionReplica[] = [];
  #timer: Timer | null = null;
  #isClosed = false;

  constructor(options: ScrubberOptions) {
    this.#options = options;
  }

  start(): void {
    this.#replicas = this.#options.replicas()[Symbol.iterator]();
    this.#later(() => this.#next());
  }

  close(): void {
    this.#isClosed = true;
    this.#timer?.cancel();
  }

  #later(run: () => void, spentMs = 0): void {
    if (this.#isClosed) return;
    this.#timer = this.#options.host.monotonic.after(Math.max(0, INTERVAL_MS - spentMs), run);
  }

  #next(): void {
    const { replicasPerTurn = EMPTY_LOGS_PER_TURN } = this.#options;
    for (let count = 0; count < replicasPerTurn; count++) {
      const { done, value: replica } = this.#replicas.next();
      if (done === true) {
        if (this.#postponed.length === 0) return;
        this.#replicas = this.#postponed[Symbol.iterator]();
        this.#postponed = [];
        break;
      }
      const { firstIndex, lastIndex } = replica.log;
      if (replica.membership.isOpening) this.#postponed.push(replica);
      // Later entries are written by this process and need no check.
      else if (firstIndex <= lastIndex) return this.#read(replica, firstIndex, lastIndex);
    }
    this.#later(() => this.#next());
  }

  #read(replica: PartitionReplica, fromIndex: number, lastIndex: number): void {
    const { log } = replica;
    // The replica was deleted, or is being repaired.
    if (replica.membership.member === null) return this.#later(() => this.#next());
    const { monotonic } = this.#options.host;
    const startMs = monotonic.nowMs();
    log.readEntries(Math.max(fromIndex, log.firstIndex), PIECE_SIZE_BYTES, (error, entries) => {
      if (error !== null) replica.membership.onUnreadable(error, null);
      const last = entries[entries.length - 1];
      const spentMs = monotonic.nowMs() - startMs;
      if (last === undefined || last.index >= lastIndex) this.#later(() => this.#next(), spentMs);
      else this.#later(() => this.#read(replica, last.index + 1, lastIndex), spentMs);
    });
  }
}
