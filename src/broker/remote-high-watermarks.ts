/**
 * High watermarks of partitions without a replica on this broker, as reported by their leaders. A group's
 * coordinator needs them to compute its lag.
 */

import { inOrder } from '../base/in-order';
import { json, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import type { Metadata } from '../metadata/types';
import type { Partitions } from '../partition/types';

export interface RemoteEndsOptions {
  readonly peers: Pick<Peers, 'request' | 'onRequest'>;
  readonly partitions: Pick<Partitions, 'get'>;
  readonly metadata: () => Pick<Metadata, 'leadership'>;
}

/** Returns the high watermarks of partitions that the receiver leads. */
const highWatermarksCall = peerCall({
  name: 'high-watermarks',
  request: json<readonly Name[]>(),
  response: json<readonly number[]>(),
});

/** How long a scrape waits for an unresponsive broker. */
const TIMEOUT_MS = 500;

/** A partition that was not looked up for this many refreshes is no longer requested. */
const IDLE_REFRESHES_MAX = 10;

/** `[topic id, partition]` */
export type Name = readonly [string, number];

/** The high watermark if this broker leads the partition, else -1. */
export function endHere(partitions: Pick<Partitions, 'get'>, [topicId, index]: Name): number {
  const partition = partitions.get(topicId, index);
  return partition?.isLeader === true ? partition.highWatermark : -1;
}

interface RemoteEnd {
  readonly name: Name;
  /** High watermark, -1 if it is not known. */
  end: number;
  /** Refreshes since the last lookup. */
  refreshes: number;
}

export class RemoteHighWatermarks {
  readonly #options: RemoteEndsOptions;
  readonly #ends = new Map<string, RemoteEnd>();

  constructor(options: RemoteEndsOptions) {
    this.#options = options;
    highWatermarksCall.handle(options.peers, (names, respond) =>
      respond(names.map((name) => endHere(options.partitions, name))),
    );
  }

  /** The high watermarks as of now, in the order of `names`; -1 if the leader does not respond. */
  request(names: readonly Name[], done: (ends: readonly number[]) => void): void {
    const { metadata, partitions } = this.#options;
    const ends = names.map((name) => endHere(partitions, name));
    const byLeader = new Map<number, number[]>();
    for (const [at, name] of names.entries()) {
      const { leaderId } = metadata().leadership(...name);
      if (ends[at] === -1 && leaderId >= 0) byLeader.set(leaderId, [...(byLeader.get(leaderId) ?? []), at]);
    }
    inOrder(
      [...byLeader],
      ([leaderId, positions], next) => {
        const requested = positions.map((at) => names[at]!);
        this.#requestOne(leaderId, requested, (found) => {
          for (const [index, at] of positions.entries()) ends[at] = found[index] ?? -1;
          next();
        });
      },
      () => done(ends),
    );
  }

  #requestOne(leaderId: number, names: readonly Name[], done: (ends: readonly number[]) => void): void {
    highWatermarksCall.send(this.#options.peers, leaderId, names, TIMEOUT_MS, (_error, ends) =>
      done(ends ?? []),
    );
  }

  /** The high watermark at the last refresh; -1 if it is not known. The next refresh asks for it. */
  get(topicId: string, index: number): number {
    const key = `${topicId} ${index}`;
    const known = this.#ends.get(key);
    if (known === undefined) this.#ends.set(key, { name: [topicId, index], end: -1, refreshes: 0 });
    else known.refreshes = 0;
    return known?.end ?? -1;
  }

  /** Queries the leaders. `done` is called when all requests have completed or failed. */
  refresh(done: () => void): void {
    const { metadata } = this.#options;
    const byLeader = new Map<number, RemoteEnd[]>();
    for (const [key, remote] of this.#ends) {
      if (++remote.refreshes > IDLE_REFRESHES_MAX) {
        this.#ends.delete(key);
        continue;
      }
      const { leaderId } = metadata().leadership(...remote.name);
      const ofLeader = byLeader.get(leaderId);
      if (ofLeader === undefined) byLeader.set(leaderId, [remote]);
      else ofLeader.push(remote);
    }
    inOrder(
      [...byLeader],
      ([leaderId, remotes], next) => {
        const take = (ends: readonly number[]): void => {
          for (const [at, remote] of remotes.entries()) remote.end = ends[at] ?? -1;
          next();
        };
        if (leaderId < 0) take([]);
        else
          this.#requestOne(
            leaderId,
            remotes.map(({ name }) => name),
            take,
          );
      },
      () => done(),
    );
  }
}
