/** A token that stands for its owner for a while (KIP-48). Principals are written `User:alice`. */
export interface DelegationToken {
  readonly id: string;
  readonly owner: string;
  /** Who asked for it. */
  readonly requester: string;
  /** Who may put off its end, beside the owner. */
  readonly renewers: readonly string[];
  /** Unix milliseconds, as the others. */
  readonly issuedMs: number;
  /** Cannot be put off beyond. */
  readonly latestMs: number;
  readonly endsMs: number;
}

export const isOver = ({ endsMs, latestMs }: DelegationToken, nowMs: number): boolean =>
  Math.min(endsMs, latestMs) < nowMs;
