import type { Mutant } from './mutant';

const groups = 'tests/src/coordinator/group/shard.test.ts';
const groupTranscripts = 'tests/src/coordinator/group/transcripts.test.ts';
const groupSweep = 'tests/src/coordinator/group/sweep.test.ts';
const transactions = 'tests/src/coordinator/transaction/shard.test.ts';
const transactionSweep = 'tests/src/coordinator/transaction/sweep.test.ts';
const transactionTranscripts = 'tests/src/coordinator/transaction/transcripts.test.ts';
const deadlines = 'tests/src/coordinator/deadlines.test.ts';

/** Slips in the decisions and records of the coordinators, found by their tests. */
export const COORDINATOR_MUTANTS: readonly Mutant[] = [
  {
    name: 'an older position replaces a newer one when its transaction ends later',
    rule: 'positions count with their transaction',
    file: 'src/coordinator/group/shard.ts',
    find: 'if (present !== undefined && present.recordOffset > committed.recordOffset) continue;',
    replace: 'if (present !== undefined && present.offset > committed.offset) continue;',
    simulation: groups,
  },
  {
    name: 'a deleted position comes back with the end of its transaction',
    rule: 'removed entries stay removed',
    file: 'src/coordinator/group/shard.ts',
    find: 'this.pendingOffsets.remove({ groupId: group, topic, partition });',
    replace: '',
    simulation: groupSweep,
  },
  {
    name: 'a group loses its last position while a transaction has a new one',
    rule: 'positions count with their transaction',
    file: 'src/coordinator/group/expiry.ts',
    find: 'let isAnyLeft = pendingOffsets.hasGroup(groupId);',
    replace: 'let isAnyLeft = false;',
    simulation: groupSweep,
  },
  {
    name: 'the positions of an empty group expire by the age of the commit',
    rule: 'compaction keeps what readers need',
    file: 'src/coordinator/group/classic/group.ts',
    find: 'return this.stateTimestampMs === -1 ? commitTimestampMs : this.stateTimestampMs;',
    replace: 'return commitTimestampMs;',
    simulation: groupTranscripts,
  },
  {
    name: 'members lose their assignments with their coordinator',
    rule: 'committed entries stay',
    file: 'src/coordinator/group/classic/kind.ts',
    find: 'member.assignment = keptBytes(kept.assignment);',
    replace: '',
    simulation: groupTranscripts,
  },
  {
    name: 'members that died with their coordinator stay in the group',
    rule: 'progress after every fault',
    file: 'src/coordinator/group/classic/kind.ts',
    find: 'for (const member of group.members.values()) renewSession(context, group, member);',
    replace: '',
    simulation: groupTranscripts,
  },
  {
    name: 'a restart gives members the session timeout as rebalance timeout',
    rule: 'committed entries stay',
    file: 'src/coordinator/group/classic/kind.ts',
    find: 'const rebalanceTimeoutMs = kept.rebalanceTimeout === -1 ? sessionTimeoutMs : kept.rebalanceTimeout;',
    replace: 'const rebalanceTimeoutMs = sessionTimeoutMs;',
    simulation: groups,
  },
  {
    name: 'a restart counts the age of an empty group from its last commit',
    rule: 'committed entries stay',
    file: 'src/coordinator/group/classic/records.ts',
    find: 'currentStateTimestamp: group.stateTimestampMs,',
    replace: 'currentStateTimestamp: -1,',
    simulation: groupTranscripts,
  },
  {
    name: 'a new partition extends the time of a transaction',
    rule: 'transactions do not hang',
    file: 'src/coordinator/transaction/decisions.ts',
    find: 'startMs: isOpen ? transaction.startMs : nowMs,',
    replace: 'startMs: nowMs,',
    simulation: transactionTranscripts,
  },
  {
    name: 'the next coordinator counts the time of a transaction from its last step',
    rule: 'transactions do not hang',
    file: 'src/coordinator/transaction/records.ts',
    find: 'transactionStartTimestampMs: transaction.startMs,',
    replace: 'transactionStartTimestampMs: transaction.updatedMs,',
    simulation: transactions,
  },
  {
    name: 'a decided transaction keeps its old version in the log',
    rule: 'transactions end as decided',
    file: 'src/coordinator/transaction/records.ts',
    find: 'clientTransactionVersion: transaction.transactionVersion,',
    replace: 'clientTransactionVersion: 0,',
    simulation: transactions,
  },
  {
    name: 'an id that was used again a moment ago is deleted',
    rule: 'new producers fence old ones',
    file: 'src/coordinator/transaction/table.ts',
    find: 'transaction.updatedMs > cutoffMs',
    replace: 'transaction.updatedMs < 0',
    simulation: transactionSweep,
  },
  {
    name: 'a flood of transactional ids displaces those of other applications',
    rule: 'clients keep to their quotas',
    file: 'src/coordinator/transaction/sweep.ts',
    find: 'candidate.queue.sizeBytes < largestBytes / 2',
    replace: 'largestBytes < 0',
    simulation: 'tests/src/broker/early-expiry.slow.test.ts',
  },
  {
    name: 'early expiry forgets a producer whose batch has just arrived',
    rule: 'producers write each batch once',
    file: 'src/partition/producers/producer-state.ts',
    find: 'Math.min(lowestOf(this.recent), lowestOf(overdue),',
    replace: 'Math.min(',
    simulation: 'tests/src/broker/early-expiry.slow.test.ts',
  },
  {
    name: 'an extended deadline still expires at its first time',
    rule: 'progress after every fault',
    file: 'src/coordinator/deadlines.ts',
    find: '      if (first.dueMs > nowMs) {\n',
    replace: '      if (first.dueMs > nowMs && first.position > 0) {\n',
    simulation: deadlines,
  },
];
