/**
 * Positions that consumers keep in memory from before a rewind. Once the log has grown again, such a position looks
 * valid and skips records. So the first fetch from it is treated as out of range, and if the consumer then asks for the
 * latest offset, it gets the one at which the log ended after the rewind.
 */
import { type LogRange, partitionKey, type TopicPartition } from '../../client/admin/offsets';
import type { Link } from './links';

export interface OldPosition extends TopicPartition {
  /** The connection on which the consumer was last seen. */
  link: Link;
  /** The position is between the last fetch offset and the end of the old log, inclusive. */
  readonly offsetMin: number;
  readonly offsetMax: number;
  /** The consumer has been told that it is out of range, and may have no position at all. */
  isRejected?: boolean;
  /** `reported`: a warning has named the consumer, and no further rewind waits for it. */
  state: 'polling' | 'idle' | 'reported';
}

interface Pending {
  readonly log: LogRange;
  readonly positions: Set<OldPosition>;
}

const isWithin = ({ endOffset, startOffset }: LogRange, offset: number): boolean =>
  startOffset <= offset && offset <= endOffset;

export class StalePositions {
  /** By `partitionKey`. */
  readonly #pending = new Map<string, Pending>();

  constructor(private readonly nowMs: () => number) {}

  /** @param log  The partition after the rewind. */
  add(position: OldPosition, log: LogRange): void {
    this.#pending.getOrInsert(partitionKey(position), { log, positions: new Set() }).positions.add(position);
  }

  /** The positions whose consumers have not fetched from the new log yet. */
  all(): readonly OldPosition[] {
    return [...this.#pending.values()].flatMap(({ positions }) => [...positions]);
  }

  /** Like `all`, for the next rewind. Meanwhile a consumer may have moved into the new log without fetching from it. */
  carriedOver(): readonly OldPosition[] {
    return [...this.#pending.values()].flatMap(({ log, positions }) =>
      Array.from(positions, (one) => ({
        ...one,
        offsetMin: Math.min(one.offsetMin, log.startOffset),
        offsetMax: Math.max(one.offsetMax, log.endOffset),
      })),
    );
  }

  /** Whether the consumer may still be outside the log as it was after the rewind. */
  isAtRisk(position: OldPosition): boolean {
    const pending = this.#pending.get(partitionKey(position));
    if (pending?.positions.has(position) !== true) return false;
    if (position.isRejected === true) return true;
    return !isWithin(pending.log, position.offsetMin) || !isWithin(pending.log, position.offsetMax);
  }

  clear(): void {
    this.#pending.clear();
  }

  /** Whether a connection may begin to read a partition at this offset. */
  admits(link: Link, key: string, offset: number): boolean {
    const pending = this.#pending.get(key);
    if (pending === undefined) return true;
    const ofClient = [...pending.positions].filter((one) => one.link.client === link.client);
    const own = ofClient.find((one) => one.link === link);
    const candidates = own === undefined ? ofClient.filter((one) => !one.link.isOpen) : [own];
    const match = candidates.find(({ offsetMax, offsetMin }) => offsetMin <= offset && offset <= offsetMax);
    const isSafe = isWithin(pending.log, offset);
    if (match !== undefined && !isSafe) {
      match.link = link;
      match.isRejected = true;
      return false;
    }
    const settled = isSafe ? (match ?? candidates[0]) : own;
    if (settled !== undefined) pending.positions.delete(settled);
    if (pending.positions.size === 0) this.#pending.delete(key);
    return true;
  }

  /** The latest offset for a client that is replacing a rejected position; undefined for any other. */
  latestFor({ client }: Link, key: string): number | undefined {
    const pending = this.#pending.get(key);
    const isRejected = [...(pending?.positions ?? [])].some(
      (one) => one.isRejected === true && one.link.client === client && one.link.isLive(this.nowMs()),
    );
    return isRejected ? pending?.log.endOffset : undefined;
  }
}
