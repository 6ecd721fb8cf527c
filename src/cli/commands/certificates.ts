/** `pyralog certificates`: a test authority, and certificates of a broker and its clients. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { hostname } from 'node:os';
import { join, resolve } from 'node:path';
import type { Argv } from 'yargs';
import { type Certified, makeAuthority, sign } from '../../security/tls/authority';
import { ArgumentError, errorText, tell, write } from './output';

interface CertificatesArguments {
  readonly directory: string;
  readonly host: readonly string[] | undefined;
  readonly client: readonly string[] | undefined;
  readonly days: number;
}

const DAYS_MAX = 36_500;

export function certificatesCommand(command: Argv): Argv {
  return command
    .positional('directory', {
      type: 'string',
      describe: 'Where the files are written',
      default: 'certificates',
    })
    .option('host', {
      type: 'string',
      array: true,
      describe: 'Name or address at which clients reach the broker',
      defaultDescription: 'localhost and the name of this machine',
    })
    .option('client', { type: 'string', array: true, describe: 'Also a certificate for this user' })
    .option('days', {
      type: 'number',
      default: 825,
      describe: 'How long the certificates are valid',
    }) as Argv;
}

export async function runCertificates(argv: CertificatesArguments): Promise<void> {
  try {
    await write(makeCertificates(argv));
  } catch (error) {
    tell(errorText(error));
    process.exitCode = 1;
  }
}

/** Returns what to do with the files. A directory that has an authority keeps it. */
function makeCertificates({ directory, host, client = [], days }: CertificatesArguments): string {
  if (!(Number.isInteger(days) && days > 0 && days <= DAYS_MAX))
    throw new ArgumentError(`--days ${days}: expected a whole number from 1 to ${DAYS_MAX}`);
  for (const name of client) {
    if (!/^[\w.@-]+$/.test(name))
      throw new ArgumentError(`--client ${name}: the name of a user is a file name here`);
  }
  const validity = { from: new Date(), days };
  const at = (name: string): string => join(resolve(directory), name);
  mkdirSync(directory, { recursive: true });
  const authority =
    // Authorities with the same name are taken for each other.
    readAuthority(at) ??
    makeAuthority(`Pyralog test authority ${validity.from.toISOString()}`, { ...validity, days: DAYS_MAX });
  writeFileSync(at('ca.pem'), authority.certificate);
  writeSecret(at('ca.key'), authority.key);
  const hosts = host ?? [...new Set(['localhost', hostname(), '127.0.0.1', '::1'])];
  writeStore(at('broker.pem'), sign(authority, { commonName: hosts[0]!, hosts }, validity));
  for (const name of client)
    writeStore(at(`${name}.pem`), sign(authority, { commonName: name, hosts: [] }, validity));
  return [
    `# for the broker (${hosts.join(', ')})`,
    'listeners=SSL://:9093',
    `ssl.keystore.location=${at('broker.pem')}`,
    ...(client.length === 0 ? [] : ['ssl.client.auth=required', `ssl.truststore.location=${at('ca.pem')}`]),
    '',
    '# for clients',
    'security.protocol=SSL',
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${at('ca.pem')}`,
    ...client.flatMap((name) => [
      '',
      `# for ${name}, whom ACLs call User:CN=${name}`,
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${at(`${name}.pem`)}`,
    ]),
    '',
  ].join('\n');
}

function readAuthority(at: (name: string) => string): Certified | null {
  if (!existsSync(at('ca.key'))) return null;
  return { certificate: readFileSync(at('ca.pem'), 'utf8'), key: readFileSync(at('ca.key'), 'utf8') };
}

/** Key and certificate in one file, as Kafka reads them. */
function writeStore(path: string, { certificate, key }: Certified): void {
  writeSecret(path, key + certificate);
}

function writeSecret(path: string, text: string): void {
  writeFileSync(path, text, { mode: 0o600 });
}
