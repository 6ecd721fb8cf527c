// The repair of the states that releases up to 0.4.0 sent with a copy, at every cut of random logs.
import type { ReplicaId } from '../../../../raft';
import { decodeSavedState, encodeSavedState } from '../../../../src/partition/log/saved-state';
import { decodeSnapshot, encodeSnapshot } from '../../../../src/partition/producers/producer-snapshot';
import { ProducerState } from '../../../../src/partition/producers/producer-state';
import { ProducerTable } from '../../../../src/partition/producers/producer-table';
import { joinChunks } from '../../../../storage';
import type { PartitionCluster } from '../../../support/partition-cluster';
import { Reply } from '../../../support/partition-world';
import { checkEveryCut, copyToNewDisk, start } from '../copies/every-cut';

const seeds = Array.from({ length: Number(process.env.SEEDS ?? 1) }, (_, at) => at + 1);

/** What those releases took for the state at `offset`. */
function filteredBelow(producers: ProducerState, offset: number): ProducerState {
  const { aborted, entries, startOffset } = decodeSnapshot(producers.encode());
  const table = new ProducerTable();
  for (const entry of ProducerTable.from(entries))
    if ((entry.batches.at(-1)?.lastOffset ?? -1) < offset) Object.assign(table.edit(entry.producerId), entry);
  const begun = aborted.filter(({ firstOffset }) => firstOffset < offset);
  return ProducerState.decode(
    joinChunks(encodeSnapshot({ startOffset, entries: table.pages(), aborted: begun })),
  );
}

/** Plays a leader of those releases. With `isStateChecked` the follower trusts the state, as it did then. */
function sendOldCopy(cluster: PartitionCluster, to: ReplicaId, isStateChecked: boolean): void {
  const [leader, follower] = [cluster.replica(1), cluster.replica(3)];
  if (to.incarnation !== cluster.node(3).replicaId.incarnation) return;
  const { log } = leader;
  // A log that was itself copied may have uncompacted entries, and so open transactions, in a compacted segment.
  const mixed = cluster.world.random.chance(0.5) ? log.segments.at(-2) : undefined;
  const { index, nextOffset } =
    mixed === undefined ? log.compacted : { index: mixed.nextIndex - 1, nextOffset: mixed.nextOffset };
  const edge = {
    index,
    term: log.lastTerm,
    nextOffset,
    startOffset: Math.min(log.startOffset, nextOffset),
    epochs: log.epochs,
    state: encodeSavedState({
      highWatermark: nextOffset,
      memberships: leader.membership.node!.memberships.filter((at) => at.index <= index),
      producers: filteredBelow(leader.producers, nextOffset),
    }),
    stateIndex: index,
    compactedIndex: index,
    isStateChecked,
  };
  const previousTerm = log.termAt(log.firstIndex - 1)!;
  const rebuild = follower.log.rebuild({
    index: log.firstIndex,
    offset: log.segments[0]!.baseOffset,
    previousTerm,
  });
  const copyFrom = (from: number): void =>
    log.readEntries(from, 1 << 20, (_, entries) => {
      const within = entries.filter((entry) => entry.index <= index);
      if (within.length > 0) rebuild.add(within, () => copyFrom(within.at(-1)!.index + 1));
      else follower.becomeRebuilt(rebuild, edge, (isDone) => leader.onCopied(to, isDone ? index : null));
    });
  follower.meetTerm(leader.leaderEpoch);
  copyFrom(log.firstIndex);
}

function replaceByOldCopy(cluster: PartitionCluster, isStateChecked: boolean): void {
  const leader = cluster.replica(1);
  leader.onSnapshotWanted = (to) => sendOldCopy(cluster, to, isStateChecked);
  copyToNewDisk(cluster);
  cluster.pass(300);
  cluster.until(() => cluster.replica(3).membership.appliedIndex === leader.log.lastIndex);
}

/** Restarts node 3 with a state that is not marked as checked. */
function upgrade(cluster: PartitionCluster, change: (producers: ProducerState) => void = () => {}): void {
  const replica = cluster.replica(3);
  const { bytes, index } = replica.membership.appliedState!;
  const state = decodeSavedState(bytes);
  change(state.producers);
  replica.membership.leave();
  replica.log.saveState(index, encodeSavedState(state));
  cluster.stop(3);
  start(cluster);
  const ready = new Reply<true>();
  cluster.replica(3).membership.whenReady(() => ready.take(true));
  cluster.until(() => ready.isThere);
}

/** Returns the number of repairs. */
function repairsAtEveryCut(way: (cluster: PartitionCluster) => void, isExact: boolean): number {
  const logs = new Set<string[]>();
  const watched = (cluster: PartitionCluster): void => {
    logs.add(cluster.lines);
    way(cluster);
  };
  for (const seed of seeds) checkEveryCut(watched, seed, 80, isExact);
  return [...logs].flat().filter((line) => line.includes('is now repaired')).length;
}

test.each<[string, (cluster: PartitionCluster) => void]>([
  ['an earlier leader sends', (cluster) => replaceByOldCopy(cluster, false)],
  [
    'an earlier follower has stored',
    (cluster) => {
      replaceByOldCopy(cluster, true);
      upgrade(cluster);
    },
  ],
  [
    'lacks the aborted transactions of a compacted log',
    (cluster) => {
      const { log } = cluster.replica(3);
      if (log.compacted.index < log.firstIndex) return;
      upgrade(cluster, (producers) => {
        if ([...producers.describe()].some(({ coordinatorEpoch }) => coordinatorEpoch >= 0))
          producers.forgetAborted(producers.allTransactions().aborted);
      });
    },
  ],
])('a state that %s is repaired', (_, way) => {
  expect(repairsAtEveryCut(way, false)).toBeGreaterThan(0);
});

test('an earlier follower, which keeps the provisional state of a copy, needs no repair', () => {
  const copyWithoutAwaited = (cluster: PartitionCluster): void => {
    copyToNewDisk(cluster);
    upgrade(cluster);
    expect(cluster.replica(3).isProvisional).toBe(false);
  };
  expect(repairsAtEveryCut(copyWithoutAwaited, false)).toBe(0);
});

test('a correct state is not changed', () => {
  expect(repairsAtEveryCut(upgrade, true)).toBe(0);
});
