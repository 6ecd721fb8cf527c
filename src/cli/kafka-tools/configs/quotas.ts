/** Quotas and passwords, which `kafka-configs` treats as settings of users, clients and addresses. */

import type { ConfigChange } from '../../../client/admin/configs';
import { loadScram, mechanismCode, passwordMechanisms, saltPassword } from '../../../client/admin/passwords';
import {
  alterCredentials,
  alterQuotas,
  describeCredentials,
  describeQuotas,
  type EntityType,
  type QuotaEntity,
  quotaKeys,
} from '../../../client/admin/quotas';
import type { Cluster } from '../../../client/cluster';
import { doubleText } from '../java/deserializers';
import { illegal, JavaError, sentenceOf, wrapped } from '../java/errors';
import type { Terminal } from '../shell/terminal';
import type { ConfigType, Entity } from './options';

const entityTypes: Readonly<Partial<Record<ConfigType, EntityType>>> = {
  users: 'user',
  clients: 'client-id',
  ips: 'ip',
};

/** The user comes first. */
const entityOf = (entities: readonly Entity[]): readonly QuotaEntity[] =>
  entities.map(({ name, type }) => ({ type: entityTypes[type]!, name: name || null }));

/** The key of a password is the name of its SCRAM mechanism. */
type PasswordChange = ConfigChange & { readonly key: (typeof passwordMechanisms)[number] };

export const isPassword = (change: ConfigChange): change is PasswordChange =>
  passwordMechanisms.some((mechanism) => mechanism === change.key);

export async function alterClientConfigs(
  cluster: Cluster,
  entities: readonly Entity[],
  changes: readonly ConfigChange[],
): Promise<void> {
  const isOnlyUser = entities.length === 1 && entities[0]!.type === 'users';
  const passwords = changes.filter(isPassword);
  const isQuota = ({ key }: ConfigChange): boolean =>
    quotaKeys[entityTypes[entities[0]!.type]!].includes(key);
  const unknown = changes.filter((change) => !isQuota(change) && !(isOnlyUser && isPassword(change)));
  if (unknown.length > 0) throw unexpected(entities, unknown);
  if (passwords.length > 0) {
    if (passwords.length < changes.length)
      throw illegal(
        "Cannot alter both quota and SCRAM credential configs simultaneously for 'users' using --bootstrap-server.",
      );
    if (!entities[0]!.name)
      throw illegal(
        'The use of --entity-default or --user-defaults is not allowed with User SCRAM Credentials using --bootstrap-server.',
      );
    await alterPasswords(cluster, entities[0]!.name, passwords);
    return;
  }
  const entity = entityOf(entities);
  const [known] = await waited(describeQuotas(cluster, entity));
  const missing = changes.filter(
    ({ key, operation }) => operation === 'delete' && !known?.values.some((one) => one.key === key),
  );
  if (missing.length > 0)
    throw new JavaError(
      'org.apache.kafka.common.errors.InvalidConfigurationException',
      `Invalid config(s): ${missing.map(({ key }) => key).join(',')}`,
    );
  await waited(alterQuotas(cluster, entity, changes.map(quotaOf)));
}

/** Awaits a response and wraps errors, as a Java future does. */
async function waited<T>(response: Promise<T>): Promise<T> {
  try {
    return await response;
  } catch (error) {
    throw wrapped(error);
  }
}

function quotaOf({ key, operation, value }: ConfigChange): readonly [string, number | null] {
  if (operation === 'delete') return [key, null];
  const number = Number(value);
  if (value === '' || Number.isNaN(number))
    throw illegal(`Cannot parse quota configuration value for ${key}: ${value}`);
  return [key, number];
}

function unexpected(entities: readonly Entity[], changes: readonly ConfigChange[]): JavaError {
  const type = entities.find((entity) => entity.type === 'clients')?.type ?? entities[0]!.type;
  const what =
    type === 'users' ? 'quota and SCRAM credential' : type === 'ips' ? 'connection quota' : 'quota';
  const verb = changes[0]!.operation === 'delete' ? 'deleted' : 'added';
  const names = changes.map(({ key }) => key).join(', ');
  return illegal(
    `Only ${what} configs can be ${verb} for '${type}' using --bootstrap-server. Unexpected config names: ${names}`,
  );
}

export async function saltedOf({ key, value }: PasswordChange): ReturnType<typeof saltPassword> {
  const { ITERATIONS_MIN } = await loadScram();
  const match = /^(?:iterations=(-?\d*),)?password=(.*)$/.exec(value ?? '');
  if (match === null)
    throw illegal(`Invalid credential property ${key}: expected ${key}=[iterations=N,password=PASSWORD]`);
  const iterations = match[1] === undefined || match[1] === '-1' ? ITERATIONS_MIN : Number(match[1]);
  if (iterations < ITERATIONS_MIN)
    throw illegal(`Iterations ${iterations} is less than the minimum ${ITERATIONS_MIN} required for ${key}`);
  return saltPassword(key, match[2]!, iterations);
}

async function alterPasswords(
  cluster: Cluster,
  user: string,
  changes: readonly PasswordChange[],
): Promise<void> {
  const set = changes
    .filter(({ operation }) => operation === 'set')
    .map(async (change) => ({
      name: user,
      mechanism: mechanismCode(change.key),
      ...(await saltedOf(change)),
    }));
  const deletions = changes
    .filter(({ operation }) => operation === 'delete')
    .map(({ key }) => ({ name: user, mechanism: mechanismCode(key) }));
  await waited(alterCredentials(cluster, { deletions, upsertions: await Promise.all(set) }));
}

export async function describeClientConfigs(
  cluster: Cluster,
  entities: readonly Entity[],
  terminal: Terminal,
): Promise<void> {
  const filter = entities.map(({ name, type }) => ({
    type: entityTypes[type]!,
    name: name === '' ? null : name,
  }));
  const order: readonly EntityType[] = ['user', 'client-id', 'ip'];
  for (const { entity, values } of await waited(describeQuotas(cluster, filter))) {
    const names = [...entity]
      .sort((left, right) => order.indexOf(left.type) - order.indexOf(right.type))
      .map(({ name, type }) => {
        const word = type === 'user' ? 'user-principal' : type;
        return name === null ? `the default ${word}` : `${word} '${name}'`;
      });
    const quotas = values.map(({ key, value }) => `${key}=${doubleText(value)}`).join(', ');
    await terminal.print(`Quota configs for ${names.join(', ')} are ${quotas}\n`);
  }
  const isOfUsers = entities.length === 1 && entities[0]!.type === 'users' && entities[0]!.name !== '';
  if (!isOfUsers) return;
  const users = entities.flatMap(({ name }) => (name === undefined ? [] : [name]));
  for (const { credentials, error, user } of await waited(describeCredentials(cluster, users))) {
    if (error !== null) {
      if (error.code === 'RESOURCE_NOT_FOUND') continue;
      await terminal.print(
        `Error retrieving SCRAM credential configs for user-principal '${user}': ${error.code}: ${sentenceOf(error)}\n`,
      );
      continue;
    }
    const infos = credentials.map(
      ({ iterations, mechanism }) => `${passwordMechanisms[mechanism - 1]}=iterations=${iterations}`,
    );
    await terminal.print(`SCRAM credential configs for user-principal '${user}' are ${infos.join(', ')}\n`);
  }
}
