import type { Mutant } from './mutant';

const rule = 'one copy fits';
const simulation = 'tests/sim/space-sim.ts';
const smallDisks = 'tests/src/partition/replicated/small-disks.slow.test.ts';
const bounds = 'src/partition/hosted/compaction-bounds.ts';

/** Compaction and rebuilds on disks that have room for one copy of their logs. */
export const SPACE_MUTANTS: readonly Mutant[] = [
  {
    name: 'a follower compacts without waiting for an absent replica',
    rule,
    file: bounds,
    find: '[{ index: this.#received.get(replica) ?? 0, isExact: false }]',
    replace: '[]',
    simulation,
  },
  {
    name: 'a rebuild needs room for two copies',
    rule,
    file: 'src/partition/copies/rebuild-target.ts',
    find: 'sizeBytes > roomBytes * BESIDE_SHARE_MAX',
    replace: 'false',
    simulation,
  },
  {
    name: 'compaction waits for a replica that cannot write',
    rule,
    file: bounds,
    find: 'if (context.fitness?.cannotWrite(id.nodeId)) return [];',
    replace: '',
    simulation,
  },
  {
    name: 'compaction waits for a replica until the disk is full',
    rule,
    file: bounds,
    find: 'this.#allowanceBytes = allowanceOf(heldBytes, budgetBytes);',
    replace: '',
    simulation,
  },
  {
    name: 'the damaged log of an idle partition is never dropped',
    rule,
    file: 'src/partition/copies/repair.ts',
    find: 'if (lastIndex === member.node.lastIndex) replica.proposeNoop();',
    replace: '',
    simulation,
  },
  {
    name: 'one of two replicas waits for the other one, which is damaged',
    rule,
    file: 'src/partition/copies/repair.ts',
    find: 'onDamagedPeer?.(replica, nodeId);',
    replace: ';',
    simulation,
  },
  {
    name: 'a copy continues while its log is compacted',
    rule,
    file: 'src/partition/copies/rebuild-source.ts',
    find: 'if (log.rewriteCount !== rewriteCount) return this.#end(copy, null);',
    replace: '',
    simulation: smallDisks,
  },
  {
    name: 'a log is dropped for the copy of a damaged leader',
    rule,
    file: 'src/partition/copies/rebuild-source.ts',
    find: 'membership.damage !== null',
    replace: 'false',
    simulation: smallDisks,
  },
  {
    name: 'a dropped log acknowledges entries',
    rule,
    file: 'src/partition/raft/member.ts',
    find: "if (message.kind === 'append' && this.#log.stored.isDropped) return;",
    replace: '',
    simulation: smallDisks,
  },
  {
    name: 'a dropped log votes for any candidate',
    rule,
    file: 'src/partition/copies/dropped-log.ts',
    find: '    ...committed,',
    replace: 'index: committed.index, term: 0,',
    simulation: smallDisks,
  },
];
