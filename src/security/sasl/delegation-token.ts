/** A temporary credential that acts as its owner (KIP-48). Principals are written `User:alice`. */
export interface DelegationToken {
  readonly id: string;
  readonly owner: string;
  /** The principal that requested the token. */
  readonly requester: string;
  /** The principals that may renew the token, besides the owner. */
  readonly renewers: readonly string[];
  /** Unix milliseconds, like the other times. */
  readonly issuedMs: number;
  /** The token cannot be renewed beyond this time. */
  readonly latestMs: number;
  readonly endsMs: number;
}

export const isExpired = ({ endsMs, latestMs }: DelegationToken, nowMs: number): boolean =>
  Math.min(endsMs, latestMs) < nowMs;
