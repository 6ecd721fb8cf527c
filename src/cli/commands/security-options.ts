/** Options for connecting to a broker that requires TLS or authentication. */
import { readFileSync } from 'node:fs';
import type { Argv } from 'yargs';
import type { Address } from '../../client/connection';
import type { ClientSecurity } from '../../client/security';
import { unappliedSettings, unappliedWarning } from '../../client/unapplied-settings';
import type { BrokerAccess } from './broker-settings';
import { ArgumentError, tell } from './output';
import { passwordIn, typedPassword } from './passwords';

export interface SecurityArguments {
  readonly commandConfig: string | undefined;
  readonly tls: boolean | undefined;
  readonly ca: string | undefined;
  readonly cert: string | undefined;
  readonly sasl: string | undefined;
  readonly saslMechanism: string | undefined;
  readonly saslPasswordFile: string | undefined;
}

/** A properties file for commands without `--command-config`. */
const CONFIG_VARIABLE = 'PYRALOG_COMMAND_CONFIG';
/** A broker's properties file, for commands that connect to that broker and have no file of their own. */
const BROKER_VARIABLE = 'PYRALOG_BROKER_CONFIG';
/** The password of the user of `--sasl`. */
const PASSWORD_VARIABLE = 'PYRALOG_PASSWORD';

const STRONGEST = 'SCRAM-SHA-512';

export const commandConfigOption = {
  type: 'string',
  describe: "Client properties file, as for Kafka's tools",
  defaultDescription: `$${CONFIG_VARIABLE}`,
} as const;

export function withSecurityOptions<T>(command: Argv<T>): Argv<T & SecurityArguments> {
  return command
    .option('command-config', commandConfigOption)
    .option('tls', { type: 'boolean', describe: 'Connect with TLS' })
    .option('ca', {
      type: 'string',
      describe: 'Connect with TLS and trust this CA: a PEM, PKCS12 or JKS file',
    })
    .option('cert', {
      type: 'string',
      describe: 'Connect with TLS and present this client key and certificate: a PEM file',
    })
    .option('sasl', { type: 'string', describe: 'Authenticate with SASL as this user' })
    .option('sasl-mechanism', {
      choices: ['PLAIN', 'SCRAM-SHA-256', STRONGEST],
      describe: 'SASL mechanism',
      defaultDescription: STRONGEST,
    })
    .option('sasl-password-file', {
      type: 'string',
      describe: 'Read the SASL password from this file',
      defaultDescription: `$${PASSWORD_VARIABLE}, or a prompt`,
    }) as Argv<unknown> as Argv<T & SecurityArguments>;
}

/**
 * @param isAppliedElsewhere  The command reads that setting itself, so no warning names it.
 * @throws ArgumentError, ClientSecurityError
 */
export async function protectionOf(
  argv: SecurityArguments & { readonly bootstrap?: string | undefined },
  addresses: readonly Address[],
  isAppliedElsewhere: (key: string) => boolean = () => false,
): Promise<ClientSecurity> {
  const broker = await brokerAccessOf(argv, addresses);
  const settings = new Map(broker?.settings ?? (await commandSettings(argv)));
  const protocol = settings.get('security.protocol') ?? 'PLAINTEXT';
  const { ca, cert, sasl: user, saslMechanism: mechanism, saslPasswordFile: file } = argv;
  if (user === undefined && (mechanism ?? file) !== undefined)
    throw new ArgumentError(
      `--sasl-${mechanism === undefined ? 'password-file' : 'mechanism'} needs --sasl USER`,
    );
  const hasTls = argv.tls ?? (ca !== undefined || cert !== undefined || /SSL$/i.test(protocol));
  const logsIn = user !== undefined || /^SASL/i.test(protocol);
  // An invalid protocol is kept, so that the error names it.
  if (/^(?:SASL_)?(?:PLAINTEXT|SSL)$/i.test(protocol))
    settings.set('security.protocol', `${logsIn ? 'SASL_' : ''}${hasTls ? 'SSL' : 'PLAINTEXT'}`);
  if (ca !== undefined) settings.set('ssl.truststore.location', ca);
  if (cert !== undefined) settings.set('ssl.keystore.location', cert);
  if (user !== undefined) settings.set('sasl.mechanism', mechanism ?? STRONGEST);
  // The address comes from the options, so another one in the file has no effect.
  const unapplied = unappliedSettings(
    settings,
    [...settings.keys()].filter((key) =>
      key === 'bootstrap.servers' ? settings.get(key) === argv.bootstrap : isAppliedElsewhere(key),
    ),
  );
  if (unapplied.length > 0) tell(`pyralog: warning: ${unappliedWarning(unapplied)}\n`);
  const { clientSecurity } = await import('../../client/security');
  return clientSecurity(
    settings,
    null,
    user === undefined ? broker?.account : { user, password: await passwordOf(user, file) },
  );
}

/** What the broker's own settings add to the options; null if they do not apply. @throws ArgumentError */
async function brokerAccessOf(
  argv: SecurityArguments,
  addresses: readonly Address[],
): Promise<BrokerAccess | null> {
  const path = process.env[BROKER_VARIABLE];
  if (!path || (argv.commandConfig ?? process.env[CONFIG_VARIABLE])) return null;
  const { brokerAccess } = await import('./broker-settings');
  try {
    const access = brokerAccess(path, addresses);
    if (access === null) return null;
    if (access.settings.get('security.protocol')!.startsWith('SASL') && !access.account && !argv.sasl)
      throw new Error(
        'the listener needs a login, but its JAAS line has no username and password. Use --sasl',
      );
    const isReplaced = (key: string): boolean =>
      (argv.ca !== undefined && key.startsWith('ssl.truststore.')) ||
      (argv.cert !== undefined && key.startsWith('ssl.key'));
    return { ...access, settings: new Map([...access.settings].filter(([key]) => !isReplaced(key))) };
  } catch (error) {
    throw new ArgumentError(`${BROKER_VARIABLE}=${path}: ${(error as Error).message}`);
  }
}

/** The settings in the properties file, if there is one. @throws ArgumentError */
export async function commandSettings(
  argv: Pick<SecurityArguments, 'commandConfig'>,
): Promise<ReadonlyMap<string, string>> {
  const path = argv.commandConfig ?? process.env[CONFIG_VARIABLE];
  if (!path) return new Map();
  const { readClientProperties } = await import('../../config/client-properties');
  try {
    return readClientProperties(readFileSync(path), readFileSync);
  } catch (error) {
    throw new ArgumentError(`--command-config ${path}: ${(error as Error).message}`);
  }
}

async function passwordOf(user: string, file: string | undefined): Promise<string> {
  if (file !== undefined) return passwordIn('--sasl-password-file', file);
  const password = process.env[PASSWORD_VARIABLE];
  if (password) return password;
  if (process.stdin.isTTY === true) return typedPassword(`Password of ${user}: `, process.stdin);
  throw new ArgumentError(
    `--sasl ${user} needs a password: in --sasl-password-file or $${PASSWORD_VARIABLE}`,
  );
}
