/**
 * Decides whether durable writes bypass the page cache or go through it. Which is faster depends on the
 * device, the kernel and the memory of the buffers, so it is measured.
 *
 * Concurrent writes share the device, and slow ones delay the others. So all writes go the same way for a
 * phase, and consecutive phases are compared.
 */

export type DurableWay = 'direct' | 'cached';

/** Smaller writes take the same time either way. */
export const COMPARED_SIZE_BYTES_MIN = 65_536;
/** Writes per phase. The first ones overlap with the previous phase and do not count. */
const PHASE_WRITES = 8;
const PHASE_WRITES_COUNTED = 5;
/** Each phase is compared with the next, which uses the other mode. The median of this many pairs decides. */
const PAIRS = 7;
/** The slower mode is retried once in this many phases. */
const RETRY_EVERY = 32;
/** The page cache costs a copy and memory, so it must save at least a tenth of the time. */
const CACHED_SHARE_MAX = 0.9;

export class DurableWays {
  /** Milliseconds per byte of a write in the last phase of each way. */
  readonly #last = { direct: 0, cached: 0 };
  /** Time with the page cache divided by time without it, for the last pairs. */
  readonly #ratios: number[] = [];
  #pairs = 0;
  #phases = 0;
  /** Milliseconds per byte of the writes that ended in this phase. */
  #ended: number[] = [];
  #way: DurableWay = 'direct';
  #better: DurableWay = 'direct';

  constructor(readonly nowMs: () => number) {}

  /** Decides for a write that begins now. */
  choose(sizeBytes: number): DurableWay {
    return sizeBytes < COMPARED_SIZE_BYTES_MIN ? 'direct' : this.#way;
  }

  completed(way: DurableWay, sizeBytes: number, tookMs: number): void {
    if (sizeBytes < COMPARED_SIZE_BYTES_MIN || way !== this.#way) return;
    this.#ended.push(tookMs / sizeBytes);
    if (this.#ended.length < PHASE_WRITES) return;
    this.#last[way] = median(this.#ended.slice(-PHASE_WRITES_COUNTED));
    this.#ended = [];
    if (way !== this.#better) this.#compare();
    const isTrial = ++this.#phases % (this.#pairs < PAIRS ? 2 : RETRY_EVERY) === 1;
    this.#way = isTrial ? otherThan(this.#better) : this.#better;
  }

  #compare(): void {
    this.#ratios[this.#pairs++ % PAIRS] = this.#last.cached / this.#last.direct;
    if (this.#pairs >= PAIRS) this.#better = median(this.#ratios) < CACHED_SHARE_MAX ? 'cached' : 'direct';
  }
}

const otherThan = (way: DurableWay): DurableWay => (way === 'direct' ? 'cached' : 'direct');

/** `values` must have an odd length. */
const median = (values: readonly number[]): number =>
  [...values].sort((left, right) => left - right)[values.length >> 1]!;
