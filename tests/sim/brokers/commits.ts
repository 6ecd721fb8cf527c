/**
 * Committed offsets of groups as registers: a member committed each offset that is read, and no later commit
 * was answered before the question. A commit without an answer may take effect at any time, or never.
 */
import { check } from '../violation';

export interface Commit {
  readonly offset: number;
  readonly beganMs: number;
  /** Time of the answer; Infinity while the outcome is unknown. */
  endedMs: number;
  isRefused: boolean;
  /** Of a group whose partitions have one owner at a time; a commit of an earlier owner must not follow. */
  readonly owner: string | null;
}

export interface Stored {
  readonly offset: number;
  readonly metadata: string;
}

export class CommitRegisters {
  private readonly registers = new Map<string, Map<string, Commit>>();

  constructor(private readonly invariant = 'positions') {}

  /** `metadata` names the commit and is used once. */
  begin(key: string, offset: number, metadata: string, nowMs: number, owner: string | null = null): Commit {
    const commit = { offset, beganMs: nowMs, endedMs: Number.POSITIVE_INFINITY, isRefused: false, owner };
    const register = this.registers.get(key) ?? new Map<string, Commit>();
    this.registers.set(key, register.set(metadata, commit));
    return commit;
  }

  keys(): Iterable<string> {
    return this.registers.keys();
  }

  /** The commits that were answered from this time on may be lost. */
  doubtSince(timeMs: number): void {
    for (const register of this.registers.values())
      for (const commit of register.values())
        if (commit.endedMs >= timeMs) commit.endedMs = Number.POSITIVE_INFINITY;
  }

  /** `stored` is the answer to a question that was sent at `requestedMs`. */
  check(key: string, stored: Stored, requestedMs: number): void {
    const register = this.registers.get(key) ?? new Map<string, Commit>();
    const overwritten = [...register.values()].filter((commit) => commit.endedMs < requestedMs);
    if (stored.offset < 0) {
      check(
        overwritten.length === 0,
        () => `${this.invariant}: ${key}: ${overwritten.length} commits were answered, none is stored`,
      );
      return;
    }
    const found = register.get(stored.metadata);
    check(
      found !== undefined && found.offset === stored.offset && !found.isRefused,
      () =>
        `${this.invariant}: ${key}: ${stored.offset} (${stored.metadata}) is stored, which nobody committed`,
    );
    const later = overwritten.find((commit) => commit.beganMs > found.endedMs);
    check(
      later === undefined,
      () =>
        `${this.invariant}: ${key}: ${stored.offset} (${stored.metadata}) is stored, ${later?.offset} was committed after it`,
    );
    const higher = overwritten.find(
      ({ offset, owner }) => owner !== null && owner !== found.owner && offset > found.offset,
    );
    check(
      higher === undefined,
      () =>
        `${this.invariant}: ${key} went back from ${higher?.offset} to ${stored.offset}, which an earlier owner committed`,
    );
  }
}
