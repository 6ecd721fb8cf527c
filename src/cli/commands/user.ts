/** `pyralog user …`: users with a password, which the cluster keeps for SCRAM. */
import type { Argv } from 'yargs';
import type { Cluster } from '../../client/cluster';
import { mechanismOf, passwordMechanisms, removePasswords, setPassword } from '../../client/passwords';
import { describeCredentials, type UserCredentials } from '../../client/quotas';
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
      'Users with a password',
      (own) => own,
      (argv) => inSession(argv, list),
    )
    .command(
      'add <name>',
      'Add a user, who can log in from now on',
      (own) =>
        withPassword(own).option('mechanism', {
          choices: passwordMechanisms,
          array: true,
          nargs: 1,
          describe: 'How the user may log in; may be repeated',
          defaultDescription: passwordMechanisms.join(' and '),
        }),
      (argv) => inSession(argv, (session) => add(session, argv)),
    )
    .command(
      'password <name>',
      'Give a user another password',
      (own) => withPassword(own),
      (argv) => inSession(argv, (session) => change(session, argv)),
    )
    .command(
      'remove <name...>',
      'Remove users; open connections stay',
      (own) => own.positional('name', { type: 'string', array: true, demandOption: true, describe: 'Users' }),
      (argv) => inSession(argv, (session) => remove(session, argv.name)),
    )
    .demandCommand(1, 'Name what to do, for instance: pyralog user list') as Argv;
}

const withPassword = <T>(command: Argv<T>) =>
  command
    .positional('name', { type: 'string', demandOption: true, describe: 'User' })
    .option('password-file', {
      type: 'string',
      describe: 'File with the password, - for standard input',
      defaultDescription: 'you are asked',
    })
    .option('password', {
      type: 'string',
      describe: 'The password itself, which all users of this machine see',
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
      `User ${argv.name} exists: pyralog user password ${argv.name} gives another password`,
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
  if (password === '') throw new ArgumentError('--password: there is no password in it');
  if (password !== undefined) return password;
  if (passwordFile !== undefined) return passwordIn('--password-file', passwordFile);
  if (process.stdin.isTTY !== true) return passwordIn('--password-file', '-');
  const typed = await typedPassword(`New password of ${name}: `, process.stdin);
  if ((await typedPassword('The same again: ', process.stdin)) !== typed)
    throw new ArgumentError('The passwords differ');
  return typed;
}
