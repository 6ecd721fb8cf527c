import type { Mutant } from './mutant';

const generations = 'tests/src/broker/generations.slow.test.ts';
const recovery = 'tests/src/data-dir/recovery-steps.slow.test.ts';
const node = 'tests/raft/node.test.ts';

/** Bugs in the handling of rolled-back directories, `cluster recover`, orderly stops and small disks. */
export const ROLLBACK_MUTANTS: readonly Mutant[] = [
  {
    name: 'a dropped log starts its group again',
    rule: 'committed entries stay',
    file: 'src/partition/hosted/partitions.ts',
    find: 'floor === null && voters.some',
    replace: 'voters.some',
    simulation: recovery,
  },
  {
    name: 'recover empties a copy without setting it aside',
    rule: 'committed entries stay',
    file: 'src/data-dir/recovery-steps.ts',
    find: 'if (from.endOffset === from.startOffset) return true;',
    replace: 'if (from.endOffset >= from.startOffset) return true;',
    simulation: recovery,
  },
  {
    name: 'a peer does not object to an older generation',
    rule: 'committed entries stay',
    file: 'src/broker/generations.ts',
    find: 'startedAt < known.generation',
    replace: 'false',
    simulation: generations,
  },
  {
    name: 'a restart ends the suspension of rolled-back replicas',
    rule: 'committed entries stay',
    file: 'src/broker/generations.ts',
    find: 'isRolledBack: this.#isRolledBack,',
    replace: 'isRolledBack: false,',
    simulation: generations,
  },
  {
    name: 'an orderly stop announces no generation',
    rule: 'committed entries stay',
    file: 'src/broker/parts.ts',
    find: 'generations.announceLast(resolve)',
    replace: 'resolve()',
    simulation: generations,
  },
  {
    name: 'a rolled-back replica resumes before all other copies have responded',
    rule: 'committed entries stay',
    file: 'src/partition/hosted/rollback-guard.ts',
    find: 'others.every((nodeId) => responses.has(nodeId))',
    replace: 'others.some((nodeId) => responses.has(nodeId))',
    simulation: generations,
  },
  {
    name: 'a rolled-back replica resumes without a floor',
    rule: 'committed entries stay',
    file: 'src/partition/hosted/rollback-guard.ts',
    find: 'membership.resume(floor, term)',
    replace: 'membership.resume(null, term)',
    simulation: generations,
  },
  {
    name: 'a rolled-back replica votes again in a term that it has forgotten',
    rule: 'one vote in each term',
    file: 'raft/node.ts',
    find: 'if (term < raft.term || raft.votedFor !== null) return;',
    replace: 'if (term <= raft.term) return;',
    simulation: node,
  },
  {
    name: 'a leader keeps the match index of a follower that has lost entries',
    rule: 'progress after every fault',
    file: 'raft/progress.ts',
    find: 'progress.matchIndex = 0;',
    replace: '',
    simulation: generations,
  },
  {
    name: 'a follower accepts a leader that lacks committed entries',
    rule: 'committed entries stay',
    file: 'raft/conflict.ts',
    find: 'if (!contradictsCommit(raft, message)) return null;',
    replace: 'if (term > 0) return null;',
    simulation: node,
  },
  {
    name: 'a heartbeat commits entries that no append has matched',
    rule: 'committed entries stay',
    file: 'raft/step-follower.ts',
    find: 'if (raft.hasMatched) ',
    replace: '',
    simulation: node,
  },
  {
    name: 'a broker stops without returning its permits',
    rule: 'progress after every fault',
    file: 'src/broker/moves/permit-return.ts',
    find: 'targetOf(one).some(mayCatchUp)',
    replace: 'targetOf(one).every(mayCatchUp)',
    simulation: 'tests/src/broker/moves/permit-return.test.ts',
  },
  {
    name: 'a move fills the disk of its target',
    rule: 'progress after every fault',
    file: 'src/broker/moves/free-space.ts',
    find: 'if (lane.budgetBytes <= 0) {',
    replace: 'if (false) {',
    simulation: 'tests/src/broker/moves/free-space.slow.test.ts',
  },
];
