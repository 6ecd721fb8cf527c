import type { Mutant } from './mutant';

/** Bugs around the core, mostly of kinds that generated/ does not make, such as a wrong argument. */
export const SERVICE_MUTANTS: readonly Mutant[] = [
  {
    name: 'a registration ignores a concurrent change of the global config',
    rule: 'only checked data is used',
    file: 'src/services/registry/state/register.ts',
    find: 'modeInScope(state, subject), configInScope(state, subject), versions]',
    replace: 'modeInScope(state, subject), state.config(subject), versions]',
    simulation: 'tests/src/services/registry/decisions.test.ts',
  },
  {
    name: 'promotion does not wait for group offsets to stand still',
    rule: 'positions never go back',
    file: 'src/migration/mirror/admin/standstill.ts',
    find: 'sync!.offsetsChecksum',
    replace: 'sync!.groupCount',
    simulation: 'tests/src/migration/mirror/admin/promotion.test.ts',
  },
  {
    name: 'a rebalancing group of the source counts as having no members',
    rule: 'positions never go back',
    file: 'src/migration/common/groups.ts',
    find: "!['', 'Empty', 'Dead'].includes(state)",
    replace: "state === 'Stable'",
    simulation: 'tests/src/migration/common/reading.test.ts',
  },
  {
    name: 'import commits an open transaction in a partition that the decision does not list',
    rule: 'transactions end as decided',
    file: 'src/migration/kafka-dir/transactions.ts',
    find: "transaction?.state === 'PrepareCommit' && hasPartition(transaction.partitions, partition)",
    replace: "transaction?.state === 'PrepareCommit'",
    simulation: 'tests/src/migration/kafka-dir/coordinators.test.ts',
  },
  {
    name: 'HTTP callers with one name and different addresses share a client, and so its host ACLs',
    rule: 'rights are asked first',
    file: 'src/services/rest/client-pool.ts',
    find: 'principal.name, clientAddress]',
    replace: 'principal.name]',
    simulation: 'tests/src/services/rest/consumers.test.ts',
  },
  {
    name: 'a cancelled read advances the consumer',
    rule: 'records are served or reported',
    file: 'src/services/rest/consumer/instance.ts',
    find: 'if (!isCancelled()) return',
    replace: 'if (!snapshot.isStale()) return',
    simulation: 'tests/src/services/rest/consumers.test.ts',
  },
  {
    name: 'Describe is enough to read a schema in the console',
    rule: 'rights are asked first',
    file: 'src/services/console/server/subjects.ts',
    find: "access.may('read', subject)",
    replace: "access.may('describe', subject)",
    simulation: 'tests/src/services/console/server/requests.slow.test.ts',
  },
  {
    name: 'the rollback mark is not written again after a restart',
    rule: 'committed entries stay',
    file: 'src/broker/generations.ts',
    find: '      this.#isRolledBack = isRolledBack;\n',
    replace: '',
    simulation: 'tests/src/broker/generations.test.ts',
  },
];
