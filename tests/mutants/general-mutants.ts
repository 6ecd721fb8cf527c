import type { Mutant } from './mutant';

const simulation = 'tests/sim/general-sim.ts';
const member = 'src/partition/raft/member.ts';
const planned = 'const plan = isWhole ? wholePlanOf(replica, member) : planOf(replica);';

/** A copy that ends at the compacted part and carries a filtered later state, as up to release 0.4.0. */
const filteredCopy = (keepsProducer: string, abortedField: string) => ({
  rule: 'transactions end as decided' as const,
  file: 'src/partition/copies/rebuild-source.ts',
  find: planned,
  replace: `${planned}
    if (!isWhole) {
      const { index, nextOffset } = log.compacted;
      const codec = require('../log/saved-state');
      const { memberships, producers } = codec.decodeSavedState(plan.edge.state);
      const table = new producers.applied.constructor();
      for (const entry of producers.applied)
        if ((entry.batches.at(-1)?.lastOffset ?? -1) < nextOffset && ${keepsProducer})
          Object.assign(table.edit(entry.producerId), entry);
      producers.applied = table;
      producers.forgetAborted(producers.abortedBetween(0, Infinity).filter((one) => one.${abortedField} >= nextOffset));
      const inForce = require('../../../raft').membershipAt(member.node.memberships, index);
      Object.assign(plan.edge, {
        index, stateIndex: index, compactedIndex: index, nextOffset,
        term: log.termAt(index) ?? plan.beginning.previousTerm,
        startOffset: Math.min(log.startOffset, nextOffset),
        epochs: log.epochs.filter(({ startIndex }) => startIndex <= index),
        termIds: termIdsUpTo(log.termIds, index),
        state: codec.encodeSavedState({ highWatermark: nextOffset, memberships: inForce ? [inForce] : [], producers }),
      });
    }`,
  simulation,
});

/** Bugs of released versions that show only when several features meet. */
export const GENERAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'a copy lists aborted transactions that end after its cut',
    ...filteredCopy('entry.transactionFirstOffset < nextOffset', 'firstOffset'),
  },
  { name: 'a copy has open transactions that begin after its cut', ...filteredCopy('true', 'lastOffset') },
  {
    name: 'a read that the log start has passed loses its aborted transactions',
    rule: 'transactions end as decided',
    file: 'src/partition/replica/reads.ts',
    find: 'offset < side.startOffset || side.log.rewriteCount',
    replace: 'side.log.rewriteCount',
    simulation,
  },
  {
    name: 'a leader keeps a proposal that its successor overwrites in the same turn',
    rule: 'removed entries stay removed',
    file: member,
    find: "if (message.kind === 'append' && isAhead && !this.#isPaused) this.takeReady();",
    replace: '',
    simulation,
  },
  {
    name: 'a leader reuses a frame that a follower still needs',
    rule: 'buffers have one owner',
    file: member,
    find: 'this.#log.acks.get(index)?.lease?.preventReuse();',
    replace: ';',
    simulation,
  },
];
