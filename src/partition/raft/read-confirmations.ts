/** The part of Raft's `Node` that confirms reads. */
interface ReadIndexSource {
  readIndex(context: number): boolean;
}

/**
 * Reads that a deposed leader must not serve (ReadIndex, section 6.4 of the Raft thesis). All reads that
 * arrive during one round share the next one.
 */
export class ReadConfirmations {
  #waiting: ((isConfirmed: boolean) => void)[] = [];
  #requested: ((isConfirmed: boolean) => void)[] = [];
  /**
   * Index that must be applied before `#requested` completes; -1 if leadership was lost; undefined while the
   * round is open.
   */
  #index: number | undefined;

  add(done: (isConfirmed: boolean) => void): void {
    this.#waiting.push(done);
  }

  /** Starts a round if reads are waiting and none is in progress. */
  request(node: ReadIndexSource): void {
    if (this.#waiting.length === 0 || this.#requested.length > 0) return;
    this.#requested = this.#waiting;
    this.#waiting = [];
    this.#index = node.readIndex(0) ? undefined : -1;
  }

  /** The round's result: an index, or -1. */
  onReadState(index: number): void {
    this.#index = index;
  }

  /** Completes the round's reads if it is decided. Returns whether other reads wait for the next round. */
  answer(appliedIndex: number): boolean {
    const index = this.#index;
    if (index === undefined || index > appliedIndex) return false;
    const requested = this.#requested;
    this.#requested = [];
    this.#index = undefined;
    for (const done of requested) done(index >= 0);
    return this.#waiting.length > 0;
  }

  failAll(): void {
    const all = [...this.#requested, ...this.#waiting];
    this.#requested = [];
    this.#waiting = [];
    this.#index = undefined;
    for (const done of all) done(false);
  }
}
