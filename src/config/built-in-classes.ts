/** Settings that name Java classes, of which the broker has only Kafka's own built in. */
import { listElements } from './keys';

const ASSIGNORS = 'org.apache.kafka.coordinator.group.assignor';

/** The values of `group.consumer.assignors`, each with the name by which members request it. */
export const consumerAssignors: ReadonlyMap<string, string> = new Map([
  ['uniform', 'uniform'],
  ['range', 'range'],
  [`${ASSIGNORS}.UniformAssignor`, 'uniform'],
  [`${ASSIGNORS}.RangeAssignor`, 'range'],
]);

export const isRackAwareSelector = (name: string): boolean =>
  name.trim().endsWith('RackAwareReplicaSelector');

const builtIn: Readonly<Record<string, (name: string) => boolean>> = {
  'group.consumer.assignors': (name) => consumerAssignors.has(name),
  'replica.selector.class': isRackAwareSelector,
};

/** A warning for each other class. In a security setting such a class fails the start. */
export const ignoredClasses = (settings: ReadonlyMap<string, string>): readonly string[] =>
  Object.entries(builtIn).flatMap(([key, isBuiltIn]) =>
    listElements(settings.get(key) ?? '')
      .filter((name) => name !== '' && !isBuiltIn(name))
      .map((name) => `${name} in ${key} is ignored: Java classes cannot be loaded.`),
  );
