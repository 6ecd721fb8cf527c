/** Queries how far the copies of a log reach on other nodes, outside of its Raft group. */
import type { LogPosition } from '../../../raft';
import type { LogKey, LogStore } from '../../../storage';
import { json, peerCall } from '../../cluster/peer-message';
import type { Peers } from '../../cluster/types';
import type { PartitionReplica } from '../replica/partition';

/** Returns how far the receiver's copies of the named logs reach. */
const positionsCall = peerCall({
  name: 'partition.positions',
  request: json<readonly LogKey[]>(),
  response: json<readonly CopyState[]>(),
});

const REQUEST_TIMEOUT_MS = 2_000;
export const KEYS_PER_REQUEST = 2_000;

export interface CopyState {
  readonly term: number;
  /** The last committed entry on a ready leader; the last entry on any other copy. */
  readonly position: LogPosition;
  readonly isLeader: boolean;
  /** It leads, even if it is not ready. Absent while the log is not open. */
  readonly isElected?: boolean;
  /** The voters of its newest membership. Absent while the log is not open. */
  readonly voterIds?: readonly number[];
  /** Absent while the log is not open. */
  readonly startOffset?: number;
}

export function serveCopyStates(
  peers: Pick<Peers, 'onRequest'>,
  store: Pick<LogStore, 'log'>,
  find: (key: LogKey) => PartitionReplica | undefined,
): void {
  const stateOf = (key: LogKey): CopyState => {
    const node = find(key)?.membership.node ?? null;
    if (node === null) {
      const log = store.log(key);
      const position = { index: log?.lastIndex ?? 0, term: log?.lastTerm ?? 0 };
      return { term: log?.hardState.term ?? 0, position, isLeader: false };
    }
    const isLeader = node.isTermCommitted;
    const position = { index: isLeader ? node.commitIndex : node.lastIndex, term: node.state.log.lastTerm };
    const { outgoing = [], voters = [] } = node.membership ?? {};
    const voterIds = [...voters, ...outgoing].map(({ nodeId }) => nodeId);
    const { startOffset } = find(key)!;
    return { term: node.term, position, isLeader, isElected: node.role === 'leader', voterIds, startOffset };
  };
  positionsCall.handle(peers, (keys, respond) => respond(keys.map(stateOf)));
}

/** Calls `done` with one state for each replica, or with null if the node does not respond. */
export function requestCopyStates(
  peers: Pick<Peers, 'request'>,
  nodeId: number,
  replicas: readonly PartitionReplica[],
  done: (states: readonly CopyState[] | null) => void,
): void {
  const keys = replicas.map(({ log }) => log.key);
  positionsCall.send(peers, nodeId, keys, REQUEST_TIMEOUT_MS, (_error, states) => done(states));
}
