import { EntryKind } from '../../../../storage';
import { textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';

test('an entry that is about to be truncated is never collected as committed', () => {
  const cluster = new PartitionCluster({});
  cluster.create(0, { replicas: [1, 2, 3] });
  cluster.append(cluster.elected(), textBatch('first'));
  const { endOffset, leaderEpoch, leaderId, log, membership } = cluster.elected();
  const committedIndex = log.lastIndex;
  const followerIds = [1, 2, 3].filter((id) => id !== leaderId);
  const member = membership.member!;
  const { self } = member.node.state;
  const successor = cluster.replica(followerIds[0]!).membership.node!.state.self;
  cluster.elected().proposeNoop();
  for (const id of followerIds) cluster.crash(id, 'process');
  cluster.until(() => log.durableIndex > committedIndex);

  const [index, term] = [committedIndex + 1, leaderEpoch + 1];
  const offsets = { baseOffset: endOffset, nextOffset: endOffset, maxTimestamp: -1 };
  member.step({
    kind: 'append',
    from: successor,
    to: self,
    term,
    previousIndex: committedIndex,
    previousTerm: leaderEpoch,
    commitIndex: index,
    entries: [{ index, term, kind: EntryKind.noop, bytes: Buffer.alloc(0), ...offsets }],
  });
  expect([member.node.commitIndex, log.termAt(index)]).toEqual([index, leaderEpoch]);
  const registry = cluster.node(leaderId).partitions!;
  const collected = () => registry.knownCommits.collect(registry.all()).map((commit) => commit.slice(2));
  expect(collected()).toEqual([]);
  cluster.pass(100);
  expect(collected()).toEqual([[index, term]]);
});
