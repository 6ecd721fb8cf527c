import type { Mutant } from './mutant';

const rule = 'a broker stays within its memory';

/** A request with acks=0 ends as soon as its batch is appended, so its producer is never slowed down. */
const unslowed = (atLimit: string) =>
  ({
    rule,
    file: 'src/partition/replica/append.ts',
    find: '      if (this.#mustWait(request))\n',
    replace: `if (request.acks === 0) {
        const client = listener;
        let isDone = false;
        const done = (outcome) => {
          if (!isDone) client.done(outcome);
          isDone = true;
        };
        listener = { done, ordered: () => (done(appended(-1, -1, 0)), client.ordered()) };
        if (this.#lacksRoom()) { ${atLimit} }
      } else if (this.#mustWait(request))\n`,
    // Few seeds of the general simulation have this episode with acks=0.
    simulation: 'tests/sim/flood-sim.ts',
  }) as const;

/** The faults of release 0.8.0 under producers that outrun a replica. */
export const MEMORY_MUTANTS: readonly Mutant[] = [
  {
    name: 'a leader keeps committed entries in memory for a slow follower',
    rule,
    file: 'raft/node.ts',
    find: 'log.dropTail(Math.min(log.durableIndex, log.commitIndex));',
    replace: `let index = log.durableIndex;
      for (const { isConnected, matchIndex, nextIndex } of this.#raft.progress)
        if (isConnected && nextIndex >= log.tailFirstIndex && matchIndex < index) index = matchIndex;
      log.dropTail(index);`,
    simulation: 'tests/sim/general-sim.ts',
  },
  { name: 'a leader keeps batches with acks=0 beyond its plan', ...unslowed('') },
  {
    name: 'a leader drops batches with acks=0 at the limit of its plan',
    ...unslowed('this.#refuse(ErrorCode.NOT_ENOUGH_REPLICAS, null, listener); return listener.ordered();'),
  },
];
