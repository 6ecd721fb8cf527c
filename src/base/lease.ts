/**
 * Memory that is reused after its last owner has released it. An owner that does not know when its use ends calls
 * `preventReuse` first. See docs/internals/decisions/0040-owners-of-replicated-batches.md.
 */
export interface Lease {
  /** Adds an owner. Memory that may have been reused already fails an assertion. */
  retain(): void;
  release(): void;
  /** Only an owner may call it. The bytes then stay valid until they are garbage, and may be retained at any time. */
  preventReuse(): void;
}

/** Gives up leases whose memory may still be in use, and leaves that memory to the garbage collector. */
export function abandonAll(leases: readonly Lease[]): void {
  for (const lease of leases) {
    lease.preventReuse();
    lease.release();
  }
}
