/** Shares the compaction bound (`compaction-bound.ts`): a leader derives it from its followers, and they request it. */
import type { LogKey } from '../../../storage';
import { json, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { ReplicaContext } from '../context';
import type { RebuildSource } from '../copies/rebuild-source';
import type { PartitionReplica } from '../replica/partition';
import type { CleanerBounds } from '../upkeep/cleaner';
import { allowanceOf, boundOf, heldBytesOf, type Need } from '../upkeep/compaction-bound';
import { KEYS_PER_REQUEST } from './copy-states';

/** Returns the last index that may be compacted in each of the named logs; 0 unless the receiver leads it. */
const boundsCall = peerCall({
  name: 'partition.compaction-bounds',
  request: json<readonly LogKey[]>(),
  response: json<readonly number[]>(),
});

const REQUEST_TIMEOUT_MS = 2_000;
/** All logs together may hold this share of the space that is still free. */
const FREE_SPACE_SHARE = 1 / 2;
/** For a disk that does not report its size. */
const DEFAULT_BUDGET_BYTES = 1 << 30;

export interface CompactionBoundsOptions {
  readonly context: Pick<ReplicaContext, 'fitness' | 'host' | 'peers' | 'self'>;
  readonly peers: Pick<Peers, 'onRequest' | 'request'>;
  readonly rebuilds: Pick<RebuildSource, 'isCopying'>;
  find(key: LogKey): PartitionReplica | undefined;
  all(): Iterable<PartitionReplica>;
}

const isDirty = ({ config, log }: PartitionReplica): boolean =>
  config.cleanupPolicies.compact && (log.segments.at(-2)?.nextOffset ?? 0) > log.cleanedOffset;

export class CompactionBounds implements CleanerBounds {
  readonly #options: CompactionBoundsOptions;
  /** The last response of each follower's leader. */
  readonly #received = new WeakMap<PartitionReplica, number>();
  #allowanceBytes = Number.POSITIVE_INFINITY;

  constructor(options: CompactionBoundsOptions) {
    this.#options = options;
    const sharedBoundOf = (key: LogKey): number => {
      const replica = options.find(key);
      return replica?.isLeader ? Math.min(this.of(replica), replica.membership.appliedIndex) : 0;
    };
    boundsCall.handle(options.peers, (keys, respond) => respond(keys.map(sharedBoundOf)));
  }

  /** A follower passes the bound of its leader only if its own disk has less room. */
  of(replica: PartitionReplica): number {
    return boundOf(replica.log, this.#needsOf(replica), this.#allowanceBytes);
  }

  refresh(done: () => void): void {
    const dirty = [...this.#options.all()].filter(isDirty);
    if (dirty.length === 0) {
      this.#allowanceBytes = Number.POSITIVE_INFINITY;
      return done();
    }
    let pendingCount = 1;
    const over = (): void => {
      if (--pendingCount === 0) this.#measure(dirty, done);
    };
    const followers = dirty.filter(({ isLeader, leaderId }) => !isLeader && leaderId >= 0);
    for (const leaderId of new Set(followers.map((replica) => replica.leaderId))) {
      const led = followers.filter((replica) => replica.leaderId === leaderId);
      while (led.length > 0) {
        pendingCount++;
        this.#request(leaderId, led.splice(0, KEYS_PER_REQUEST), over);
      }
    }
    over();
  }

  #request(leaderId: number, followers: readonly PartitionReplica[], done: () => void): void {
    const keys = followers.map(({ log }) => log.key);
    boundsCall.send(this.#options.peers, leaderId, keys, REQUEST_TIMEOUT_MS, (_error, bounds) => {
      for (const [at, replica] of followers.entries()) {
        if (Number.isSafeInteger(bounds?.[at])) this.#received.set(replica, bounds![at]!);
      }
      done();
    });
  }

  #measure(replicas: readonly PartitionReplica[], done: () => void): void {
    this.#options.context.host.disk.space((error, space) => {
      const isKnown = error === null && space.usableBytes >= 0;
      const heldBytes = replicas.map((replica) =>
        heldBytesOf(replica.log, Math.min(...this.#needsOf(replica).map(({ index }) => index))),
      );
      const budgetBytes = isKnown ? space.usableBytes * FREE_SPACE_SHARE : DEFAULT_BUDGET_BYTES;
      this.#allowanceBytes = allowanceOf(heldBytes, budgetBytes);
      done();
    });
  }

  #needsOf(replica: PartitionReplica): readonly Need[] {
    const { context, rebuilds } = this.#options;
    const { member } = replica.membership;
    if (member?.node.role !== 'leader') return [{ index: this.#received.get(replica) ?? 0, isExact: false }];
    return member.recentFollowers.flatMap(({ id, matchIndex, nextIndex, state }): Need[] => {
      if (context.fitness?.cannotWrite(id.nodeId)) return [];
      // Any compaction would make the copy start again.
      if (rebuilds.isCopying(replica, id.nodeId)) return [{ index: 0, isExact: true }];
      const lackedIndex = state === 'probe' ? nextIndex : matchIndex + 1;
      const needsCopy = state === 'snapshot' || lackedIndex <= replica.log.compacted.index;
      // A leader knows the position of a follower only after its first acknowledgement in this term.
      return needsCopy ? [] : [{ index: matchIndex, isExact: matchIndex > 0 }];
    });
  }
}
