/**
 * Looks up where leader epochs end, at the leaders of their partitions. Each query has one of three results:
 *
 * - The end offset.
 * - null if the partition has no leader or its leader does not respond. That may change, so the caller can wait.
 * - -1 if the leader cannot tell. Waiting would not help, so the caller proceeds without a limit.
 */

import { inOrder } from '../base/in-order';
import { json, peerCall } from '../cluster/peer-message';
import type { PeerRequester } from '../cluster/types';
import type { BrokerServices } from '../handlers/handler';
import type { Metadata } from '../metadata/types';
import type { Partitions } from '../partition/types';

type Queries = Parameters<BrokerServices['epochEndOffsets']>[0];

/** Returns the end offsets of leader epochs, for partitions that the receiver leads. */
const epochEndOffsetsCall = peerCall({
  name: 'epoch-end-offsets',
  request: json<Queries>(),
  response: json<readonly (number | null)[]>(),
});

const TIMEOUT_MS = 2_000;

/** @param peers  null for a single broker. */
export function epochEndOffsets(
  peers: PeerRequester | null,
  partitions: Pick<Partitions, 'get'>,
  metadata: () => Pick<Metadata, 'leadership'>,
): BrokerServices['epochEndOffsets'] {
  const lookUp = (queries: Queries): (number | null)[] =>
    queries.map(([topicId, index, epoch]) => {
      const partition = partitions.get(topicId, index);
      return partition?.isLeader === true ? partition.endOffsetForEpoch(epoch).endOffset : null;
    });
  epochEndOffsetsCall.handle(peers, (queries, respond) => respond(lookUp(queries)));
  return (queries, done) => {
    const ends = lookUp(queries);
    if (peers === null) return done(ends);
    const leaderIds = queries.map(([topicId, index], at) =>
      ends[at] === null ? metadata().leadership(topicId, index).leaderId : -1,
    );
    inOrder(
      [...new Set(leaderIds)].filter((id) => id >= 0),
      (leaderId, next: (result: null) => void) => {
        const positions = [...leaderIds.keys()].filter((at) => leaderIds[at] === leaderId);
        const own = positions.map((at) => queries[at]!);
        epochEndOffsetsCall.send(peers, leaderId, own, TIMEOUT_MS, (_error, found) => {
          for (const [index, at] of positions.entries()) ends[at] = found?.[index] ?? null;
          next(null);
        });
      },
      () => done(ends),
    );
  };
}
