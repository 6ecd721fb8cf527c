/**
 * Variables without the prefix of settings, which only one image knows. Debezium's image also accepts every `KAFKA_`
 * variable, so its files often look like another image's. Its variables therefore fill the gaps in any file that could be
 * one of them. Whatever remains without an effect is named in a warning.
 */
import { listElements } from '../keys';
import { PUBLISHED_PORT } from './addresses';
import { defaultValues } from './apache';
import { advertisedByDebezium, idVariableOf, roles } from './debezium';
import type { DialectName } from './image-choice';
import type { ContainerSources, ImageSettings } from './variables';

const ADVERTISED = 'advertised.listeners';
const ROLES = 'process.roles';
const CONTROLLER_NAMES = 'controller.listener.names';

/** Each variable with the setting that it stands for, and the images that read it. */
const VARIABLES: readonly (readonly [variable: string, setting: string, ...images: DialectName[]])[] = [
  ['NODE_ID', 'node.id', 'debezium'],
  ['BROKER_ID', 'node.id', 'debezium'],
  ['NODE_ROLE', ROLES, 'debezium'],
  ['ZOOKEEPER_CONNECT', 'zookeeper.connect', 'debezium'],
  ['CLUSTER_ID', 'cluster.id', 'apache', 'confluent', 'debezium'],
  ['ADVERTISED_HOST_NAME', ADVERTISED, 'debezium'],
  ['HOST_NAME', ADVERTISED, 'debezium'],
  ['ADVERTISED_PORT', ADVERTISED, 'debezium', 'wurstmeister'],
  ['ADVERTISED_HOST', ADVERTISED, 'wurstmeister'],
  ['ADV_HOST', ADVERTISED, 'wurstmeister'],
  ['BROKER_PORT', 'listeners', 'wurstmeister'],
  ['HOSTNAME_COMMAND', ADVERTISED, 'wurstmeister'],
  ['PORT_COMMAND', ADVERTISED, 'wurstmeister'],
  ['BROKER_ID_COMMAND', 'node.id', 'bitnami', 'wurstmeister'],
  ['RACK_COMMAND', 'broker.rack', 'wurstmeister'],
];

const textOf = ({ variables }: ContainerSources, name: string): string => variables.get(name)?.trim() ?? '';

export const nodeIdIn = (settings: ReadonlyMap<string, string>): string | undefined =>
  (settings.get('node.id') ?? settings.get('broker.id'))?.trim();

const voterIdsIn = (settings: ReadonlyMap<string, string>): readonly string[] =>
  listElements(settings.get('controller.quorum.voters') ?? '').map((voter) => voter.split('@')[0]!);

/** Adds what Debezium's variables say about settings that nothing else gives. */
export function withDebeziumVariables(image: ImageSettings, sources: ContainerSources): ImageSettings {
  const [settings, variableOf] = [new Map(image.settings), new Map(image.variableOf)];
  const isGiven = (key: string): boolean =>
    variableOf.has(key) || ![undefined, defaultValues.get(key)].includes(settings.get(key));
  const set = (key: string, value: string, variable: string): void => {
    settings.set(key, value);
    variableOf.set(key, variable);
  };
  const role = roles.get(textOf(sources, 'NODE_ROLE'));
  if (role !== undefined && !isGiven(ROLES) && !isGiven('zookeeper.connect')) set(ROLES, role, 'NODE_ROLE');
  const idVariable = idVariableOf(sources);
  const [id, voters] = [textOf(sources, idVariable), voterIdsIn(settings)];
  // These names are common in files that several services share. An id with which that image could not start is not its id.
  const suitsVoters =
    voters.length === 0 || voters.includes(id) !== (settings.get(ROLES)?.trim() === 'broker');
  if (/^\d{1,9}$/.test(id) && suitsVoters && !isGiven('node.id') && !isGiven('broker.id'))
    set('node.id', id, idVariable);
  const clusterId = sources.variables.get('CLUSTER_ID') ?? '';
  // A cluster may have been founded without it, so a new node must be able to join a cluster that has another id.
  if (clusterId.trim() !== '' && !['cluster.id', 'initial.cluster.id', 'zookeeper.connect'].some(isGiven))
    set('initial.cluster.id', clusterId, 'CLUSTER_ID');
  const ofClients = listElements(settings.get('listeners') ?? 'PLAINTEXT://:9092').filter(
    (listener) => !/^CONTROLLER:/i.test(listener),
  );
  const port = /^PLAINTEXT:[^,]*:(\d+)$/i.exec(ofClients.join())?.[1];
  const lacksHost = !isGiven(ADVERTISED) || variableOf.get(ADVERTISED) === 'ADVERTISED_PORT';
  const hasOtherPort = sources.hasOwnAddresses || textOf(sources, PUBLISHED_PORT) !== '';
  const knowsPort = port !== undefined && (!hasOtherPort || textOf(sources, 'ADVERTISED_PORT') !== '');
  if (textOf(sources, 'ADVERTISED_HOST_NAME') !== '' && lacksHost && knowsPort)
    set(ADVERTISED, advertisedByDebezium(sources, port), 'ADVERTISED_HOST_NAME');
  return { ...image, settings, variableOf };
}

/** The settings of Debezium's default role, `combined`, for a node of a KRaft cluster that lacks them. */
export function defaultRoleOf({ settings }: ImageSettings): ReadonlyMap<string, string> {
  const voters = voterIdsIn(settings);
  const defaults = new Map<string, string>();
  if (voters.includes(nodeIdIn(settings) ?? '1')) defaults.set(ROLES, roles.get('combined')!);
  const has = (key: string): boolean => /(?:^|,)\s*CONTROLLER:/i.test(settings.get(key) ?? '');
  if (voters.length > 0 && has('listeners')) defaults.set(CONTROLLER_NAMES, 'CONTROLLER');
  return new Map([...defaults].filter(([key]) => !settings.has(key)));
}

/** One warning for each variable that has no effect, unless its setting has that value anyway. */
export function unusedVariables(
  { settings, variableOf }: ImageSettings,
  sources: ContainerSources,
  dialect: DialectName,
): readonly string[] {
  const used = new Set(variableOf.values());
  if (used.has('ADVERTISED_HOST_NAME')) used.add('ADVERTISED_PORT');
  return VARIABLES.flatMap(([variable, setting, ...images]) => {
    const text = textOf(sources, variable);
    const value = setting === 'node.id' ? nodeIdIn(settings) : settings.get(setting)?.trim();
    const isSame = value === (variable === 'NODE_ROLE' ? roles.get(text) : text) && value !== undefined;
    if (text === '' || used.has(variable) || isSame) return [];
    const other =
      variableOf.get(setting) ?? (setting === 'node.id' ? variableOf.get('broker.id') : undefined);
    const isOverridden = other !== undefined && textOf(sources, other) !== '';
    // These become parts of a value that is named after another variable.
    const mayBePart =
      /^(?:HOSTNAME|PORT)_COMMAND$/.test(variable) ||
      (variable === 'ADVERTISED_PORT' && other !== 'KAFKA_ADVERTISED_LISTENERS');
    if (images.includes(dialect) && (!isOverridden || mayBePart)) return [];
    if (isOverridden) return `${variable} is ignored, because ${other} gives the same setting`;
    const remedy = setting === 'zookeeper.connect' ? '' : `. Set ${setting} instead`;
    return `${variable} is ignored, because the other settings do not suit the ${images.at(-1)} image, which reads it${remedy}`;
  });
}
