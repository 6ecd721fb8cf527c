/** `pyralog quota …`: lists, sets and removes the quotas of users, client ids and IP addresses. */
import type { Argv } from 'yargs';
import {
  alterQuotas,
  describeQuotas,
  type QuotaEntity,
  type Quotas,
  quotaKeys,
} from '../../client/admin/quotas';
import { ArgumentError } from './output';
import { inSession, parsePairs, type Session, type SessionArguments, withSessionOptions } from './session';

interface EntityArguments extends SessionArguments {
  readonly user: string | undefined;
  readonly clientId: string | undefined;
  readonly ip: string | undefined;
  readonly defaultUser: boolean | undefined;
  readonly defaultClientId: boolean | undefined;
  readonly defaultIp: boolean | undefined;
}

const withEntity = <T>(command: Argv<T>) =>
  command
    .option('user', { type: 'string', describe: 'User name, without User:' })
    .option('client-id', { type: 'string', describe: 'Client id; may be combined with a user' })
    .option('ip', { type: 'string', describe: 'Client IP address' })
    .option('default-user', { type: 'boolean', describe: 'Every user without a quota of their own' })
    .option('default-client-id', { type: 'boolean', describe: 'Every client id without a quota of its own' })
    .option('default-ip', { type: 'boolean', describe: 'Every address without a quota of its own' })
    .conflicts('user', 'default-user')
    .conflicts('client-id', 'default-client-id')
    .conflicts('ip', 'default-ip');

const KEYS = quotaKeys.user.concat(quotaKeys.ip).join(', ');

export function quotaCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .usage('$0 quota <what>')
    .command(
      'list',
      'List all quotas, or those of a user, client id or address',
      (own) => withEntity(own),
      (argv) => inSession(argv, (session) => list(session, argv)),
    )
    .command(
      'set <quota...>',
      'Set quotas, which apply per broker',
      (own) =>
        withEntity(own).positional('quota', {
          type: 'string',
          array: true,
          demandOption: true,
          describe: `key=value with one of ${KEYS}`,
        }),
      (argv) => inSession(argv, (session) => set(session, argv, argv.quota)),
    )
    .command(
      'remove [key...]',
      'Remove some or all quotas of a user, client id or address',
      (own) =>
        withEntity(own).positional('key', {
          type: 'string',
          array: true,
          default: [] as readonly string[],
          defaultDescription: 'all',
          describe: KEYS,
        }),
      (argv) => inSession(argv, (session) => remove(session, argv, argv.key)),
    )
    .demandCommand(1, 'Specify a subcommand, for example: pyralog quota list') as Argv;
}

/** Empty if no option names one. @throws ArgumentError */
function entityOf(argv: EntityArguments): readonly QuotaEntity[] {
  const entity = (
    [
      ['user', argv.defaultUser ? null : argv.user],
      ['client-id', argv.defaultClientId ? null : argv.clientId],
      ['ip', argv.defaultIp ? null : argv.ip],
    ] as const
  ).flatMap(([type, name]) => (name === undefined ? [] : [{ type, name }]));
  if (entity.length > 1 && entity.some(({ type }) => type === 'ip'))
    throw new ArgumentError('An IP address cannot be combined with a user or a client id');
  if (argv.user?.startsWith('User:'))
    throw new ArgumentError(`--user ${argv.user}: a quota names the user without the prefix User:`);
  return entity;
}

/** @throws ArgumentError  unless the options name an entity that can have these quotas */
function checkedEntity(argv: EntityArguments, keys: readonly string[]): readonly QuotaEntity[] {
  const entity = entityOf(argv);
  if (entity.length === 0)
    throw new ArgumentError('Specify --user, --client-id, --ip or one of their defaults');
  const known = quotaKeys[entity[0]!.type];
  const unknown = keys.find((key) => !known.includes(key));
  if (unknown !== undefined)
    throw new ArgumentError(
      `${unknown} is not a quota for --${entity[0]!.type}: expected ${known.join(', ')}`,
    );
  return entity;
}

/** In JSON a default entity is null, and a type that does not apply is omitted. */
function print({ show, table }: Session, quotas: readonly Quotas[], result?: string): Promise<unknown> {
  const rows = quotas
    .flatMap(({ entity, values }) => {
      const [user, clientId, ip] = ['user', 'client-id', 'ip'].map(
        (type) => entity.find((one) => one.type === type)?.name,
      );
      return values.map(({ key, value }) => ({ user, clientId, ip, key, value, result }));
    })
    .sort((left, right) => (JSON.stringify(left) < JSON.stringify(right) ? -1 : 1));
  const cell = (name: string | null | undefined): string => (name === null ? '<default>' : (name ?? '-'));
  return show(rows, () =>
    table(
      ['USER', 'CLIENT-ID', 'IP', 'QUOTA', 'VALUE', ...(result === undefined ? [] : ['RESULT'])],
      rows.map(({ clientId, ip, key, user, value }) => [
        ...[user, clientId, ip].map(cell),
        key,
        value,
        result ?? null,
      ]),
    ),
  );
}

async function list(session: Session, argv: EntityArguments): Promise<void> {
  await print(session, await describeQuotas(session.cluster, entityOf(argv), false));
}

async function set(session: Session, argv: EntityArguments, pairs: readonly string[]): Promise<void> {
  const values = parsePairs('quota', pairs).map(([key, text]) => {
    if (!/^\d*\.?\d+(?:e\d+)?$/i.test(text) || !(Number(text) > 0 && Number.isFinite(Number(text))))
      throw new ArgumentError(`${key}=${text}: expected a positive number without a unit`);
    return { key, value: Number(text) };
  });
  const entity = checkedEntity(
    argv,
    values.map(({ key }) => key),
  );
  await alterQuotas(
    session.cluster,
    entity,
    values.map(({ key, value }) => [key, value]),
  );
  await print(session, [{ entity, values }], 'set');
}

async function remove(session: Session, argv: EntityArguments, keys: readonly string[]): Promise<void> {
  const entity = checkedEntity(argv, keys);
  const [current] = await describeQuotas(session.cluster, entity);
  const values = (current?.values ?? []).filter(({ key }) => keys.length === 0 || keys.includes(key));
  const missing = keys.find((key) => !values.some((one) => one.key === key));
  if (missing !== undefined || values.length === 0)
    throw new ArgumentError(`No ${missing ?? 'quota'} is set there; see pyralog quota list`);
  await alterQuotas(
    session.cluster,
    entity,
    values.map(({ key }) => [key, null]),
  );
  await print(session, [{ entity, values }], 'removed');
}
