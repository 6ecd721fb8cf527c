/** `pyralog user …`: manages the SCRAM users stored in the cluster. */
import type { Argv } from 'yargs';
import { mechanismOf, passwordMechanisms, removePasswords, setPassword } from '../../client/admin/passwords';
import { describeCredentials, type UserCredentials } from '../../client/admin/quotas';
import type { Cluster } from '../../client/cluster';
import { ArgumentError } from './output';
import { passwordIn, typedPassword } from './passwords';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';

type OfUser = SessionArguments & {
  readonly name: string;
  readonly password: string | undefined;
  readonly passwordFile: string | undefined;
};

export function userCommand(command: Argv): Argv {
  return withSessionOptions(command)
    .usage('$0 user <what>')
    .command(
      'list',
      'List SCRAM users',
      (own) => own,
      (argv) => inSession(argv, list),
    )
    .command(
      'add <name>',
      'Add a SCRAM user',
      (own) =>
        withPassword(own).option('mechanism', {
          choices: passwordMechanisms,
          array: true,
          nargs: 1,
          describe: 'SCRAM mechanism; may be repeated',
          defaultDescription: passwordMechanisms.join(' and '),
        }),
      (argv) => inSession(argv, (session) => add(session, argv)),
    )
    .command(
      'password <name>',
      'Change the password of a user',
      (own) => withPassword(own),
      (argv) => inSession(argv, (session) => change(session, argv)),
    )
    .command(
      'remove <name...>',
      'Remove users; their open connections are not closed',
      (own) => own.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Users' }),
      (argv) => inSession(argv, (session) => remove(session, argv.name)),
    )
    .demandCommand(1, 'Missing subcommand, for example: pyralog user list') as Argv;
}

const withPassword = <T>(command: Argv<T>) =>
  command
    .positional('name', { type: 'string', demandOption: true, describe: 'User' })
    .option('password-file', {
      type: 'string',
      describe: 'Read the password from this file; - is standard input',
      defaultDescription: 'a prompt',
    })
    .option('password', {
      type: 'string',
      describe: 'The password (visible to other users of this machine in the process list)',
    })
    .conflicts('password', 'password-file');

const known = async (cluster: Cluster, name: string): Promise<UserCredentials | null> =>
  (await describeCredentials(cluster, [])).find(({ user }) => user === name) ?? null;

async function existing(cluster: Cluster, name: string): Promise<UserCredentials> {
  const user = await known(cluster, name);
  if (user === null) throw new ArgumentError(`User ${name} has no password`);
  return user;
}

async function list({ cluster, show, table }: Session): Promise<void> {
  const users = (await describeCredentials(cluster, []))
    .map(({ credentials, user }) => ({
      user,
      mechanisms: credentials.map(({ mechanism }) => mechanismOf(mechanism)),
    }))
    .sort((left, right) => (left.user < right.user ? -1 : 1));
  await show(users, () =>
    table(
      ['USER', 'MECHANISMS'],
      users.map(({ mechanisms, user }) => [user, mechanisms.join(',')]),
    ),
  );
}

async function add(
  session: Session,
  argv: OfUser & { readonly mechanism: typeof passwordMechanisms | undefined },
): Promise<void> {
  const { cluster } = session;
  if ((await known(cluster, argv.name)) !== null)
    throw new ArgumentError(
      `User ${argv.name} already exists; change its password with pyralog user password ${argv.name}`,
    );
  await setPassword(cluster, argv.name, await newPassword(argv), argv.mechanism ?? passwordMechanisms);
  await tellResult(session, [argv.name], 'added');
}

async function change(session: Session, argv: OfUser): Promise<void> {
  const { credentials } = await existing(session.cluster, argv.name);
  const mechanisms = passwordMechanisms.filter((name) =>
    credentials.some(({ mechanism }) => mechanismOf(mechanism) === name),
  );
  await setPassword(session.cluster, argv.name, await newPassword(argv), mechanisms);
  await tellResult(session, [argv.name], 'changed');
}

async function remove(session: Session, names: readonly string[]): Promise<void> {
  const removed: string[] = [];
  for (const name of names) {
    try {
      const { credentials } = await existing(session.cluster, name);
      await removePasswords(
        session.cluster,
        name,
        credentials.map(({ mechanism }) => mechanism),
      );
      removed.push(name);
    } catch (error) {
      session.failed(error);
    }
  }
  await tellResult(session, removed, 'removed');
}

async function tellResult(session: Session, users: readonly string[], result: string): Promise<void> {
  await session.show(
    users.map((user) => ({ user, result })),
    async () => {
      for (const user of users) await session.line(`${user} ${result}`);
    },
  );
}

/** @throws ArgumentError */
async function newPassword({ name, password, passwordFile }: OfUser): Promise<string> {
  if (password === '') throw new ArgumentError('--password: the password is empty');
  if (password !== undefined) return password;
  if (passwordFile !== undefined) return passwordIn('--password-file', passwordFile);
  if (process.stdin.isTTY !== true) return passwordIn('--password-file', '-');
  const typed = await typedPassword(`New password of ${name}: `, process.stdin);
  if ((await typedPassword('Repeat the password: ', process.stdin)) !== typed)
    throw new ArgumentError('The passwords do not match');
  return typed;
}
