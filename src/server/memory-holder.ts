/** A connection, as the limits of all connections see it. */
export interface MemoryHolder {
  /** Bytes of its requests that wait for its own client: behind a quota, an unread response or a rebalance. */
  readonly blockedSizeBytes: number;
  /** The broker does not read it, for a reason that is not its client's fault. */
  readonly isHeldBack: boolean;
  readonly unsentSizeBytes: number;
  /** Since when it has had unsent responses without completing a write. */
  readonly unsentSinceMs: number;
  /** Reads its socket again, unless another limit forbids that. */
  resumeIfRoom(): void;
  /** Ends a long poll that other requests wait behind. */
  unblock(): void;
  /** Logs the reason and closes the connection at once. */
  abort(reason: string): void;
}
