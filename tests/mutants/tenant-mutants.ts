import type { Mutant } from './mutant';

const rule = 'rights are asked first';
const inSimulation = { rule, simulation: 'tests/sim/general-sim.ts' } as const;
const withOldMetadata = { rule, simulation: 'tests/src/broker/old-metadata.slow.test.ts' } as const;

/** A permission is checked on one topic or subject, and the request then acts on another. */
export const TENANT_MUTANTS: readonly Mutant[] = [
  {
    name: "a tenant's request finds a topic that was created while it waited",
    ...inSimulation,
    file: 'src/handlers/common/topics.ts',
    find: "return arrival.topicsByName.get(reference.name ?? reference.topic ?? '');",
    replace:
      "return arguments[0].broker.metadata.image.topicsByName.get(reference.name ?? reference.topic ?? '');",
  },
  {
    name: "a tenant's deletion of an unknown topic id is forwarded",
    ...inSimulation,
    file: 'src/handlers/access/topics.ts',
    find: 'if (known === undefined) return unknownTopic({ name, topicId });',
    replace: 'if (known === undefined) return null;',
  },
  {
    name: "a tenant's deletion carries only the name",
    ...withOldMetadata,
    file: 'src/handlers/20-delete-topics.ts',
    find: 'doomedIdOf(context, topic.name)',
    replace: 'undefined',
  },
  {
    name: "a tenant's new partitions go to any topic of that name",
    ...withOldMetadata,
    file: 'src/handlers/37-create-partitions.ts',
    find: 'checkedIdOf(context, name)',
    replace: 'undefined',
  },
  {
    name: "a tenant's settings go to any topic of that name",
    ...withOldMetadata,
    file: 'src/handlers/common/alter-settings.ts',
    find: 'checkedIdOf(context, name)',
    replace: 'undefined',
  },
  {
    name: "a tenant's registration follows the alias again after its wait",
    ...inSimulation,
    file: 'src/services/registry/registry.ts',
    find: 'return this.registerAs(subject, input, options);',
    replace: 'return this.registerAs(this.state.config(subject)?.alias ?? subject, input, options);',
  },
  {
    name: "a tenant's read follows the alias again after its wait",
    ...inSimulation,
    file: 'src/services/in-broker/rest-schemas.ts',
    find: `await registry.catchUp();
      const found = registry.findVersion(demand('read', subject), version);`,
    replace: `demand('read', subject);
      await registry.catchUp();
      const found = registry.findVersion(authorizedSubject(registry.state, subject, () => {}), version);`,
  },
  {
    name: "a tenant's change of a topic that its broker lacks does not wait for the metadata",
    ...withOldMetadata,
    file: 'src/handlers/access/current-acls.ts',
    find: '!mayChange(request, context)',
    replace: 'true',
  },
  {
    name: "a tenant's batch for an unknown topic id is overtaken",
    ...withOldMetadata,
    rule: 'producers write each batch once',
    file: 'src/handlers/access/produce.ts',
    find: 'isRetried(errorCode)',
    replace: 'false',
  },
  {
    name: "a tenant's permission lasts while its body arrives",
    rule,
    file: 'src/services/registry/routing/body.ts',
    find: 'call.requireAgain();',
    replace: '',
    simulation: 'tests/src/services/registry/decisions.test.ts',
  },
  {
    name: "a tenant's change of a connector ignores a new config topic",
    rule,
    file: 'src/services/console/server/connect-access.ts',
    find: 'created.length > 0',
    replace: 'false',
    simulation: 'tests/src/services/console/server/connector-changes.test.ts',
  },
];
