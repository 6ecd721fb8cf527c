/** Options for connecting to a schema registry. */
import type { Argv } from 'yargs';
import { RegistryClient, RegistryError } from '../../client/registry/registry-client';
import { RegistrySchemas } from '../../client/registry/registry-schemas';
import { registryOptions } from '../../client/registry/registry-settings';
import { BACKGROUND_STEPS, Budget } from '../../schema/budget';
import { ArgumentError } from './output';
import { passwordIn, typedPassword } from './passwords';
import { commandSettings } from './security-options';

export interface RegistryArguments {
  readonly registry: string | undefined;
  readonly registryUser: string | undefined;
  readonly registryPasswordFile: string | undefined;
  readonly registryTokenFile: string | undefined;
  readonly registryCa: string | undefined;
  readonly registryCert: string | undefined;
  readonly commandConfig: string | undefined;
  readonly timeout: number;
}

const URL_VARIABLE = 'PYRALOG_REGISTRY_URL';
const PASSWORD_VARIABLE = 'PYRALOG_REGISTRY_PASSWORD';
const TOKEN_VARIABLE = 'PYRALOG_REGISTRY_TOKEN';
const DEFAULT_URL = 'http://localhost:8081';

/** A command has its process to itself, so only runaway work is stopped. */
export const commandBudget = (work: string): Budget => new Budget(BACKGROUND_STEPS, work);

export function withRegistryOptions<T>(command: Argv<T>): Argv<T & RegistryArguments> {
  return command
    .option('registry', {
      alias: 'r',
      type: 'string',
      describe: 'Schema registry: URLs, separated by commas',
      defaultDescription: `$${URL_VARIABLE}, or ${DEFAULT_URL}`,
    })
    .option('registry-user', { type: 'string', describe: 'Authenticate to the registry as this user' })
    .option('registry-password-file', {
      type: 'string',
      describe: "Read that user's password from this file",
      defaultDescription: `$${PASSWORD_VARIABLE}, or a prompt`,
    })
    .option('registry-token-file', {
      type: 'string',
      describe: 'Read a bearer token for the registry from this file',
      defaultDescription: `$${TOKEN_VARIABLE}`,
    })
    .conflicts('registry-user', 'registry-token-file')
    .option('registry-ca', {
      type: 'string',
      describe: 'Trust this CA for the registry: a PEM, PKCS12 or JKS file',
    })
    .option('registry-cert', {
      type: 'string',
      describe: 'Present this client key and certificate to the registry: a PEM file',
    }) as Argv<unknown> as Argv<T & RegistryArguments>;
}

/** Whether an option for the registry is on the command line. */
export const hasRegistryOption = (argv: RegistryArguments): boolean =>
  (argv.registry ??
    argv.registryUser ??
    argv.registryPasswordFile ??
    argv.registryTokenFile ??
    argv.registryCa ??
    argv.registryCert) !== undefined;

/** A properties file does not count: many have `schema.registry.url` for the sake of other programs. */
export const namesRegistry = (argv: RegistryArguments): boolean =>
  hasRegistryOption(argv) || Boolean(process.env[URL_VARIABLE]);

/** Runs `work` with a client. Options override variables, which override the properties file. */
export async function withRegistry<T>(
  argv: RegistryArguments,
  work: (schemas: RegistrySchemas) => Promise<T>,
): Promise<T> {
  const settings = new Map(await commandSettings(argv));
  const replace = (prefix: RegExp, key: string, value: string | undefined): void => {
    if (value === undefined) return;
    for (const old of settings.keys()) if (prefix.test(old)) settings.delete(old);
    settings.set(`schema.registry.${key}`, value);
  };
  const url =
    argv.registry ?? (process.env[URL_VARIABLE] || settings.get('schema.registry.url') || DEFAULT_URL);
  settings.set('schema.registry.url', url);
  const credentials = /^(?:schema\.registry\.)?(?:basic|bearer)\.auth\./;
  const { registryTokenFile: tokenFile } = argv;
  const token =
    tokenFile === undefined ? process.env[TOKEN_VARIABLE] : passwordIn('--registry-token-file', tokenFile);
  replace(credentials, 'bearer.auth.token', token || undefined);
  replace(credentials, 'basic.auth.user.info', await userInfoOf(argv));
  replace(/^schema\.registry\.ssl\.truststore\.certificates$/, 'ssl.truststore.location', argv.registryCa);
  replace(
    /^schema\.registry\.ssl\.keystore\.(?:key|certificate\.chain)$/,
    'ssl.keystore.location',
    argv.registryCert,
  );
  const options = await registryOptions(settings, argv.timeout);
  if (
    (argv.registryCa ?? argv.registryCert) !== undefined &&
    options.urls.some(({ protocol }) => protocol === 'http:')
  )
    throw new ArgumentError(
      '--registry-ca and --registry-cert need a registry URL that begins with https://',
    );
  const hasCredentials = [...settings.keys()].some((key) => credentials.test(key));
  const client = new RegistryClient(options);
  try {
    return await work(new RegistrySchemas(client, BACKGROUND_STEPS));
  } catch (error) {
    if (error instanceof RegistryError && error.status === 401 && !hasCredentials)
      error.message += '; use --registry-user or --registry-token-file';
    if (error instanceof RegistryError && error.status === 0) error.message += tlsAdviceOn(error.message);
    throw error;
  } finally {
    client.close();
  }
}

function tlsAdviceOn(failure: string): string {
  if (/(?:self.signed|issuer|verify the first) certificate/.test(failure))
    return '; set --registry-ca to the CA certificate of the registry';
  return /http:\S+ (?:socket hang up|read ECONNRESET)/.test(failure)
    ? '; if the registry uses TLS, begin its URL with https://'
    : '';
}

async function userInfoOf({
  registryPasswordFile: file,
  registryUser: user,
}: RegistryArguments): Promise<string | undefined> {
  if (user === undefined) {
    if (file === undefined) return undefined;
    throw new ArgumentError('--registry-password-file needs --registry-user');
  }
  if (user.includes(':'))
    throw new ArgumentError(`--registry-user takes only the name; put the password in $${PASSWORD_VARIABLE}`);
  let password =
    file === undefined ? process.env[PASSWORD_VARIABLE] : passwordIn('--registry-password-file', file);
  if (!password && process.stdin.isTTY === true)
    password = await typedPassword(`Registry password of ${user}: `, process.stdin);
  if (password) return `${user}:${password}`;
  throw new ArgumentError(
    `--registry-user ${user} needs a password: in --registry-password-file or $${PASSWORD_VARIABLE}`,
  );
}

/** @throws ArgumentError */
export function parseVersion(what: string, text: string): number | 'latest' {
  if (text === 'latest') return text;
  if (/^[1-9]\d{0,9}$/.test(text)) return Number(text);
  throw new ArgumentError(`${what} ${text}: expected a number from 1, or latest`);
}
