/** The options of `kafka-configs`, and the entities that they name. */
import { illegal } from '../java/errors';
import { serverOrControllerOptions } from '../shell/admin';
import { flag, type ParsedOptions, text, UsageError } from '../shell/options';

export const configOptions = {
  ...serverOrControllerOptions,
  alter: flag('Change settings'),
  describe: flag('Show settings'),
  all: flag('Show static settings and defaults too'),
  'entity-type': text(
    'type',
    'topics, brokers, broker-loggers, groups, client-metrics, users, clients or ips',
  ),
  'entity-name': text('name', 'The topic name, broker id, user name, and so on'),
  'entity-default': flag('The defaults for all entities of the type'),
  'add-config': text('k=v,k=[v,v]', 'Settings to set; brackets keep a value with commas together'),
  'add-config-file': text('file', 'A properties file with settings to set'),
  'delete-config': text('k,k', 'Settings to remove'),
  topic: text('name', 'The topic'),
  client: text('id', 'The client'),
  'client-defaults': flag('The defaults of all clients'),
  user: text('name', 'The user'),
  'user-defaults': flag('The defaults of all users'),
  broker: text('id', 'The broker'),
  'broker-defaults': flag('The defaults of all brokers'),
  'broker-logger': text('id', 'The broker whose loggers to describe or change'),
  ip: text('address', 'The address'),
  'ip-defaults': flag('The defaults of all addresses'),
  group: text('id', 'The group'),
  'client-metrics': text('name', 'The client metrics subscription'),
  force: flag('Has no effect'),
  zookeeper: text('host:port', 'For older scripts: connects to $PYRALOG_BOOTSTRAP or localhost:9092'),
} as const;

export type ConfigsOption = keyof typeof configOptions;
export type ConfigsArgs = ParsedOptions<ConfigsOption>;

export const types = [
  'broker-loggers',
  'topics',
  'clients',
  'users',
  'brokers',
  'ips',
  'client-metrics',
  'groups',
] as const;
export type ConfigType = (typeof types)[number];

/** Options for one entity, without `--entity-type`. */
const named: Readonly<Partial<Record<ConfigsOption, ConfigType>>> = {
  topic: 'topics',
  client: 'clients',
  user: 'users',
  broker: 'brokers',
  'broker-logger': 'broker-loggers',
  ip: 'ips',
  'client-metrics': 'client-metrics',
  group: 'groups',
};
const defaults: Readonly<Partial<Record<ConfigsOption, ConfigType>>> = {
  'client-defaults': 'clients',
  'user-defaults': 'users',
  'broker-defaults': 'brokers',
  'ip-defaults': 'ips',
};

export interface Entity {
  readonly type: ConfigType;
  /** '': the defaults of the type. undefined: all. */
  readonly name: string | undefined;
}

const keysOf = (table: object): readonly ConfigsOption[] => Object.keys(table) as ConfigsOption[];

/** One entity, or a user and a client. @throws JavaError, UsageError */
export function entitiesOf(options: ConfigsArgs): readonly Entity[] {
  const own = [...keysOf(named), ...keysOf(defaults)].filter((name) => options.has(name));
  const general = (['entity-type', 'entity-name', 'entity-default'] as const).some((name) =>
    options.has(name),
  );
  const typeNames = [...options.texts('entity-type'), ...own.map((name) => (named[name] ?? defaults[name])!)];
  const names = [
    ...options.inOrder('entity-name', 'entity-default').map(([, value]) => value ?? ''),
    ...own.map((name) => (name in defaults ? '' : options.text(name)!)),
  ];
  const twice = typeNames.filter((type, at) => typeNames.indexOf(type) !== at);
  if (typeNames.length === 0) throw illegal('At least one entity type must be specified');
  const unknown = typeNames.find((type) => !(types as readonly string[]).includes(type));
  if (unknown !== undefined)
    throw illegal(
      `Invalid entity type ${unknown}, the entity type must be one of ${types.join(', ')} with a` +
        ' --bootstrap-server or --bootstrap-controller argument',
    );
  if (twice.length > 0) throw illegal(`Duplicate entity type(s) specified: ${twice.join(',')}`);
  if (typeNames.length > 1 && !typeNames.every((type) => type === 'users' || type === 'clients'))
    throw illegal("Only 'users' and 'clients' entity types may be specified together");
  if (own.length > 0 && general)
    throw illegal(
      '--entity-{type,name,default} should not be used in conjunction with specific entity flags',
    );
  const entities = typeNames.map((type, at) => ({ type: type as ConfigType, name: names[at] }));
  for (const entity of entities) checkName(entity, options);
  return entities;
}

const withDefaults: readonly ConfigType[] = ['users', 'clients', 'brokers', 'ips'];

function checkName({ name, type }: Entity, options: ConfigsArgs): void {
  const isAlter = options.has('alter');
  if (isAlter && name === undefined) {
    if (withDefaults.includes(type))
      throw illegal(
        'An entity-name or default entity must be specified with --alter of users, clients, brokers or ips',
      );
    throw illegal(`An entity name must be specified with --alter of ${type}`);
  }
  if (name === '' && !withDefaults.includes(type))
    throw illegal(
      isAlter
        ? `An entity name must be specified with --alter of ${type}`
        : `--entity-default must not be specified with --describe of ${type}`,
    );
  if ((type === 'brokers' || type === 'broker-loggers') && name && !/^-?\d+$/.test(name))
    throw illegal(`The entity name for ${type} must be a valid integer broker id, but it is: ${name}`);
}

/** @throws JavaError, UsageError */
export function checkActions(options: ConfigsArgs): void {
  if (options.has('alter') === options.has('describe'))
    throw new UsageError('Command must include exactly one action: --describe, --alter');
  if (options.has('bootstrap-server') && options.has('bootstrap-controller'))
    throw illegal('Only one of --bootstrap-server or --bootstrap-controller can be specified');
  if (!options.has('bootstrap-server') && !options.has('bootstrap-controller') && !options.has('zookeeper'))
    throw illegal('Either --bootstrap-server or --bootstrap-controller must be specified.');
  if (!options.has('alter')) return;
  if (options.has('add-config') && options.has('add-config-file'))
    throw illegal('Only one of --add-config or --add-config-file must be specified');
  if (!(['add-config', 'add-config-file', 'delete-config'] as const).some((name) => options.has(name)))
    throw illegal(
      'At least one of --add-config, --add-config-file, or --delete-config must be specified with --alter',
    );
}

/** Splits at commas and equals signs outside brackets, and removes the brackets. @throws JavaError */
export function settingsIn(message: string): ReadonlyMap<string, string> {
  const outside = '(?=[^\\]]*(?:\\[|$))';
  const pairs = message
    .split(new RegExp(`,${outside}`))
    .map((pair) => pair.split(new RegExp(`\\s*=\\s*${outside}`)));
  if (pairs.some(({ length }) => length !== 2))
    throw illegal(
      'Invalid entity config: all configs to be added must be in the format "key=val" or  "key=[val1,val2]"' +
        ' to group values which contain commas.',
    );
  return new Map(pairs.map(([key, value]) => [key!.trim(), value!.replace(/[[\]]/g, '').trim()]));
}
