/** The options that name the source of a mirror, and the settings that they become. */
import { readFileSync } from 'node:fs';
import type { Argv } from 'yargs';
import { Cluster, parseBootstrap } from '../../client/cluster';
import { ArgumentError } from './output';
import { passwordIn, typedPassword } from './passwords';

export interface SourceArguments {
  readonly source: string | undefined;
  readonly sourceConfig: string | undefined;
  readonly sourceTls: boolean | undefined;
  readonly sourceCa: string | undefined;
  readonly sourceCert: string | undefined;
  readonly sourceSasl: string | undefined;
  readonly sourceSaslMechanism: string | undefined;
  readonly sourcePasswordFile: string | undefined;
}

const PASSWORD_VARIABLE = 'PYRALOG_SOURCE_PASSWORD';
const VALUE_SIZE_BYTES_MAX = 32_767;

export const withSourceOptions = <T>(command: Argv<T>) =>
  command
    .option('source', {
      type: 'string',
      describe: 'Bootstrap servers of the source: host:port, separated by commas',
    })
    .option('source-config', {
      type: 'string',
      describe: "Client properties file for the source, as for Kafka's tools",
    })
    .option('source-tls', { type: 'boolean', describe: 'Connect to the source with TLS' })
    .option('source-ca', {
      type: 'string',
      describe: 'Trust this CA for the source: a PEM, PKCS12 or JKS file',
    })
    .option('source-cert', {
      type: 'string',
      describe: 'Present this client key and certificate to the source: a PEM file',
    })
    .option('source-sasl', { type: 'string', describe: 'Authenticate to the source as this user' })
    .option('source-sasl-mechanism', {
      choices: ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'],
      describe: 'SASL mechanism for the source',
      defaultDescription: 'SCRAM-SHA-512',
    })
    .option('source-password-file', {
      type: 'string',
      describe: "Read that user's password from this file",
      defaultDescription: `$${PASSWORD_VARIABLE}, or a prompt`,
    }) as Argv<unknown> as Argv<T & SourceArguments>;

/** Client settings, and the user if the options name one. */
async function sourceOf(argv: SourceArguments, defaultServers?: string | null) {
  const { sourceCa: ca, sourceCert: cert, sourceConfig: path, sourceSasl: user } = argv;
  const settings = new Map(path === undefined ? [] : await propertiesIn(path));
  const servers = argv.source ?? settings.get('bootstrap.servers') ?? defaultServers;
  if (!servers) throw new ArgumentError('Name the source with --source host:port');
  const bootstrap = parseBootstrap(servers);
  if (bootstrap === null) throw new ArgumentError('--source: expected host:port, separated by commas');
  if (user === undefined && (argv.sourceSaslMechanism ?? argv.sourcePasswordFile) !== undefined)
    throw new ArgumentError('--source-sasl-mechanism and --source-password-file need --source-sasl USER');
  const protocol = (settings.get('security.protocol') ?? 'PLAINTEXT').toUpperCase();
  if (!/^(?:SASL_)?(?:PLAINTEXT|SSL)$/.test(protocol))
    throw new ArgumentError(
      `security.protocol=${protocol}: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL`,
    );
  const hasTls = argv.sourceTls ?? (ca !== undefined || cert !== undefined || protocol.endsWith('SSL'));
  const logsIn = user !== undefined || protocol.startsWith('SASL');
  settings.set('security.protocol', `${logsIn ? 'SASL_' : ''}${hasTls ? 'SSL' : 'PLAINTEXT'}`);
  if (ca !== undefined) settings.set('ssl.truststore.location', ca);
  if (cert !== undefined) settings.set('ssl.keystore.location', cert);
  if (user !== undefined) settings.set('sasl.mechanism', argv.sourceSaslMechanism ?? 'SCRAM-SHA-512');
  const account =
    user === undefined ? null : { user, password: await passwordOf(user, argv.sourcePasswordFile) };
  return { account, bootstrap, hasTls, logsIn, servers, settings };
}

async function propertiesIn(path: string): Promise<ReadonlyMap<string, string>> {
  const { readClientProperties } = await import('../../config/client-properties');
  try {
    return readClientProperties(readFileSync(path), readFileSync);
  } catch (error) {
    throw new ArgumentError(`--source-config ${path}: ${(error as Error).message}`);
  }
}

async function passwordOf(user: string, file: string | undefined): Promise<string> {
  if (file !== undefined) return passwordIn('--source-password-file', file);
  const password = process.env[PASSWORD_VARIABLE];
  if (password) return password;
  if (process.stdin.isTTY === true)
    return typedPassword(`Password of ${user} in the source: `, process.stdin);
  throw new ArgumentError(
    `--source-sasl ${user} needs a password: in --source-password-file or $${PASSWORD_VARIABLE}`,
  );
}

/** Rewrites the client's advice, which names the options of `-b`, for those of the source. */
export function sourceProblem(message: string, { sourceSasl, sourceSaslMechanism }: SourceArguments): string {
  const text = message.replace(/--(?=(?:sasl|tls|ca)\b)/g, '--source-');
  if (message.includes('closed the connection'))
    return `${text}. It may require --source-tls, --source-cert or --source-sasl USER`;
  if (
    message.includes('Authentication failed') &&
    sourceSasl !== undefined &&
    sourceSaslMechanism === undefined
  )
    return `${text}. --source-sasl uses SCRAM-SHA-512; the user may need --source-sasl-mechanism PLAIN`;
  return text;
}

/** A client of this command's own. The caller closes it. */
export async function connectToSource(
  argv: SourceArguments,
  defaultServers: string | null,
  timeoutMs: number,
): Promise<Cluster> {
  const { account, bootstrap, settings } = await sourceOf(argv, defaultServers);
  const { clientSecurity } = await import('../../client/security');
  return new Cluster({
    ...(await clientSecurity(settings, null, account)),
    bootstrap,
    clientId: 'pyralog-cli',
    timeoutMs,
  });
}

/** The settings for the brokers. They hold the contents of key and trust stores, since the brokers lack the files. */
export async function sourceSettings(argv: SourceArguments): Promise<Map<string, string>> {
  const { account, hasTls, logsIn, servers, settings } = await sourceOf(argv);
  const { saslOf, tlsOf } = await import('../../client/security');
  const tls = hasTls ? await tlsOf(settings) : null;
  const sasl = logsIn ? saslOf(settings, null, account) : null;
  const values = {
    'bootstrap.servers': servers,
    'security.protocol': settings.get('security.protocol'),
    'sasl.mechanism': sasl?.mechanism,
    'sasl.username': sasl?.user,
    'sasl.password': sasl?.password,
    'sasl.token': sasl?.isToken === true ? 'true' : undefined,
    'ssl.truststore.certificates': tls?.trusted,
    'ssl.keystore.key': tls?.own?.key,
    'ssl.keystore.certificate.chain': tls?.own?.certificates,
    'ssl.enabled.protocols': tls?.versions.join(),
    'ssl.cipher.suites': tls?.ciphers?.join(),
    'ssl.endpoint.identification.algorithm': tls?.checksHostName === false ? '' : undefined,
  };
  const entries = Object.entries(values).filter(
    (entry): entry is [string, string] => typeof entry[1] === 'string',
  );
  const [large] = entries.find(([, value]) => Buffer.byteLength(value) > VALUE_SIZE_BYTES_MAX) ?? [];
  if (large !== undefined)
    throw new ArgumentError(
      `${large} exceeds ${VALUE_SIZE_BYTES_MAX} bytes: name only the certificates that the source needs`,
    );
  return new Map(entries);
}
