/**
 * The latest wall clock time at which the source had nothing that the copy lacks now. Every tombstone that is still to
 * be copied was written later, so the source keeps it for `delete.retention.ms` from this time.
 */
export class FollowedTime {
  /** An end of the source that the copy has not reached yet. A busy source is never caught up with. */
  #target: { readonly endOffset: number; readonly atMs: number } | null = null;

  constructor(public ms: number) {}

  /** Call it when a response is stored, with the time of its arrival and the committed end of the copy. */
  note(nowMs: number, endOffset: number, sourceEndOffset: number): void {
    if (this.#target !== null && endOffset < this.#target.endOffset) return;
    this.ms = endOffset >= sourceEndOffset ? nowMs : (this.#target?.atMs ?? this.ms);
    this.#target = endOffset >= sourceEndOffset ? null : { endOffset: sourceEndOffset, atMs: nowMs };
  }

  /** The copy has no record that a tombstone could delete. */
  restart(nowMs: number): void {
    this.ms = nowMs;
    this.#target = null;
  }
}
