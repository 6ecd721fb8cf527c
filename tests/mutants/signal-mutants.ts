import type { Mutant } from './mutant';

const rule = 'signals can be trusted';
const simulation = 'tests/sim/stops-sim.ts';

/** Signals that would mislead an operator into stopping a broker. */
export const SIGNAL_MUTANTS: readonly Mutant[] = [
  {
    name: 'a new leader counts every connected replica as in sync',
    rule,
    file: 'src/partition/raft/in-sync.ts',
    find: 'this.#context.announcedInSync?.(log.stored.key) ?? (log.endOffset === 0 ? all : NOTHING)',
    replace: 'all',
    simulation,
  },
  {
    name: 'the stop check counts replicas that are behind',
    rule,
    file: 'src/broker/stop-check.ts',
    find: 'matchIndex >= index && ',
    replace: '',
    simulation,
  },
  {
    name: 'the stop check ignores broken links',
    rule,
    file: 'src/broker/stop-check.ts',
    find: 'fitness.reaches(fromId, toId)',
    replace: 'true',
    simulation: 'tests/src/client/admin/stop-check.slow.test.ts',
  },
  {
    name: 'the stop check ignores min.insync.replicas',
    rule,
    file: 'src/broker/stop-check.ts',
    find: 'availability.minInSyncCountOf(topic)',
    replace: '1',
    simulation,
  },
];
