import type { Mutant } from './mutant';

/** One coordinator, with consumers of both protocols. */
const simulation = 'tests/src/coordinator/group/consumer/chaos.slow.test.ts';
/** Whole clusters: answers are lost, and coordinators move. */
const brokers = 'tests/sim/brokers-sim.ts';
const transcripts = 'tests/src/coordinator/group/consumer/transcripts.test.ts';

/** One for each rule of groups whose partitions the broker assigns. */
export const GROUP_MUTANTS: readonly Mutant[] = [
  {
    name: 'a partition is given to a member while another one has it',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/consumer/reconcile.ts',
    find: 'reconcileTarget.isFree(topicId, partition) || member.revoking',
    replace: 'true || member.revoking',
    simulation,
  },
  {
    name: 'a member that says nothing counts as having given up its partitions',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/consumer/reconcile.ts',
    find: 'if (owned === null) return true;',
    replace: 'if (owned === null) return false;',
    simulation,
  },
  {
    name: 'partitions that a member has yet to give up count as free',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/consumer/group.ts',
    find: 'for (const owned of [member.assigned, member.revoking]) {',
    replace: 'for (const owned of [member.assigned]) {',
    simulation,
  },
  {
    name: 'a restart forgets what members have yet to give up',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/consumer/records.ts',
    find: 'partitionsPendingRevocation: writtenOwned(revoking),',
    replace: 'partitionsPendingRevocation: [],',
    simulation,
  },
  {
    name: 'sessions end early after a fail-over',
    rule: 'members that are heard stay',
    file: 'src/coordinator/group/modern/timeouts.ts',
    find: "expireAfter(table, group, member.memberId, 'session', timeoutMs);",
    replace: "expireAfter(table, group, member.memberId, 'session', timeoutMs / 8);",
    simulation: brokers,
  },
  {
    name: 'an earlier owner of a partition may still commit its position',
    rule: 'positions never go back',
    file: 'src/coordinator/group/consumer/group.ts',
    find: 'return epochOf(member, topicId, partition);',
    replace: 'return epochOf(member, topicId, partition) ?? 0;',
    simulation: transcripts,
  },
  {
    name: 'the next coordinator waits for dead members for ever',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/consumer/kind.ts',
    find: 'if (group instanceof ConsumerGroup) timeouts.scheduleTimeouts(table, group);',
    replace: '',
    simulation,
  },
  {
    name: 'new partitions are not noticed',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/consumer/advance.ts',
    find: 'if (mustAssign || hash !== group.topicsHash) {',
    replace: 'if (mustAssign) {',
    simulation,
  },
  {
    name: 'partitions of a member that has left are not assigned anew',
    rule: 'each partition finds an owner',
    file: 'src/coordinator/group/consumer/leave.ts',
    find: 'const epoch = group.epoch + 1;',
    replace: 'const { epoch } = group;',
    simulation,
  },
  {
    name: 'a group that becomes a classic one forgets what its members have yet to give up',
    rule: 'a partition has one owner',
    file: 'src/coordinator/group/consumer/migrate.ts',
    find: 'const owned = partitionsOf(member.assigned, member.revoking);',
    replace: 'const owned = partitionsOf(member.assigned);',
    simulation: transcripts,
  },
];
