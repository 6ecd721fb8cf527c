import type { Mutant } from './mutant';

const simulation = 'tests/sim/registry-sim.ts';

export const REGISTRY_MUTANTS: readonly Mutant[] = [
  {
    name: 'the leader appends schemas without checking the end of its log',
    rule: 'nothing is issued twice',
    file: 'src/replicated/schema-log/schema-log.ts',
    find: 'partition.endOffset !== request.offset',
    replace: 'false',
    simulation,
  },
  {
    name: 'a deposed leader tells a registry that it has all schemas',
    rule: 'reads see what was committed before',
    file: 'src/replicated/schema-log/schema-log.ts',
    find: 'return this.#readConfirmed(partition, request, respond);',
    replace: 'return this.#read(partition, request, respond);',
    simulation: 'tests/src/replicated/schema-log/schema-log.test.ts',
  },
  {
    name: 'a registry decides a write again whose response was lost',
    rule: 'producers write each batch once',
    file: 'src/services/registry/replicated/store.ts',
    find: 'if (attempt?.isCommitted) return',
    replace: 'if (false) return',
    simulation,
  },
  {
    name: 'a registry that compaction has overtaken reads on',
    rule: 'removed entries stay removed',
    file: 'src/services/registry/replicated/log-state.ts',
    find: 'if (hasGap && this.isLoaded) return false;',
    replace: '',
    simulation,
  },
  {
    name: 'the highest schema id is lost with its schema',
    rule: 'nothing is issued twice',
    file: 'src/services/registry/state/batch.ts',
    find: 'this.state.maxId(context));',
    replace: '0);',
    simulation,
  },
];
