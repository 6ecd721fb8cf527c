/**
 * `npm run differential -- tls`: gives Apache Kafka and Pyralog the same key stores, truststores, principal rules and
 * altered settings, and compares what clients observe.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { buildCode } from '../../../compat-tests/build-code';
import {
  CreateDelegationTokenRequest,
  CreateDelegationTokenResponse,
  DescribeConfigsRequest,
  DescribeConfigsResponse,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
} from '../../../protocol';
import { certificatePath, certificateText } from '../../support/certificates';
import { canConnect, freePorts } from '../../support/ports';
import { waitUntil } from '../../support/wait';
import { type Broker, startKafka, startOurs } from '../peer';
import { sendOnce, servedCertificate } from './client';

type Settings = Readonly<Record<string, string>>;
type Observe = (subject: string, result: unknown) => void;

const BROKER = 4;
const APPLY_WITHIN_MS = 20_000;

const storePath = (name: string): string => resolve('tests/src/security/tls/testdata', name);
const keystore = (type: string, name: string): Settings => ({
  'keystore.type': type,
  'keystore.location': storePath(name),
  [type === 'PEM' ? 'key.password' : 'keystore.password']: 'secret',
});
const pemKeystore: Settings = { 'keystore.type': 'PEM', 'keystore.location': certificatePath('broker') };
const trusting = (name: string): Settings => ({
  ...pemKeystore,
  'client.auth': 'required',
  'truststore.type': 'PEM',
  'truststore.location': certificatePath(name),
});
const mapping = (rules: string): Settings => ({
  ...trusting('chain/issuing'),
  'principal.mapping.rules': rules,
});

/** The `ssl.*` settings of each listener. */
const listeners: Readonly<Record<string, Settings>> = {
  jks: keystore('JKS', 'rsa.jks'),
  ed25519: keystore('JKS', 'ed25519.jks'),
  jceks: keystore('JCEKS', 'ec.jceks'),
  legacy: keystore('PKCS12', 'rsa-legacy.p12'),
  pss: keystore('PKCS12', 'pss.p12'),
  secretkey: keystore('PKCS12', 'with-secret-key.p12'),
  des: keystore('PEM', 'md5-des.pem'),
  issuing: trusting('chain/issuing'),
  pinned: trusting('chain/carol'),
  named: mapping('RULE:(?i)^cn=(?<user>\\p{Alpha}++)$/$' + '{user}/U'),
  quoted: mapping('RULE:\\QCN=\\E([a-z&&[^d]])(.*)/$2$1$3/,DEFAULT'),
  altered: {
    ...keystore('PKCS12', 'ec-openssl.p12'),
    'client.auth': 'requested',
    'truststore.type': 'PEM',
    'truststore.location': certificatePath('ca'),
  },
};

function configOf(ports: ReadonlyMap<string, number>): readonly string[] {
  const addresses = [...ports].map(([name, port]) => `,${name.toUpperCase()}://127.0.0.1:${port}`).join('');
  const protocols = [...ports.keys()].map((name) => `,${name.toUpperCase()}:SSL`).join('');
  return [
    `listeners=PLAINTEXT://127.0.0.1:BROKER_PORT,CONTROLLER://127.0.0.1:CONTROLLER_PORT${addresses}`,
    `advertised.listeners=PLAINTEXT://127.0.0.1:BROKER_PORT${addresses}`,
    `listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT${protocols}`,
    'num.network.threads=1',
    // The owner of a new token shows the principal of a connection.
    'delegation.token.secret.key=secret',
    // Pyralog always allows these changes.
    'ssl.allow.dn.changes=true',
    'ssl.allow.san.changes=true',
    'config.providers=file',
    'config.providers.file.class=org.apache.kafka.common.config.provider.FileConfigProvider',
    ...Object.entries(listeners).flatMap(([name, settings]) =>
      Object.entries(settings).map(
        ([key, value]) => `listener.name.${name}.ssl.${key}=${value.replaceAll('\\', '\\\\')}`,
      ),
    ),
  ];
}

/** Kafka opens its listeners one after the other. */
const untilListening = (port: number) => waitUntil(`port ${port} to open`, () => canConnect(port));

async function principalAt(port: number, client: string): Promise<string> {
  const own = certificateText(client);
  const response = await sendOnce(
    { port, tls: { key: own, cert: own } },
    CreateDelegationTokenRequest,
    CreateDelegationTokenResponse,
    1,
    {
      renewers: [],
      maxLifetimeMs: -1,
    },
  );
  return response === null ? 'rejected' : `${response.principalName} (${response.errorCode})`;
}

async function observeAltering(
  broker: Broker,
  port: number,
  secrets: string,
  observe: Observe,
): Promise<void> {
  const plain = { port: broker.addresses[0]!.port };
  const key = (name: string): string => `listener.name.altered.ssl.${name}`;
  const alter = async (values: Settings, validateOnly = false): Promise<number> => {
    const configs = Object.entries(values).map(([name, value]) => ({
      name: key(name),
      configOperation: 0,
      value,
    }));
    const response = await sendOnce(
      plain,
      IncrementalAlterConfigsRequest,
      IncrementalAlterConfigsResponse,
      1,
      {
        resources: [{ resourceType: BROKER, resourceName: '1', configs }],
        validateOnly,
      },
    );
    return response!.responses[0]!.errorCode;
  };
  const invalid: Readonly<Record<string, Settings>> = {
    'missing keystore': { 'keystore.location': '/nowhere' },
    'missing truststore': { 'truststore.location': '/nowhere' },
    'wrong password': { 'keystore.password': 'wrong' },
    'not a store': { 'keystore.location': secrets },
    'unknown variable': { 'keystore.password': `\${file:${secrets}:unknown}` },
  };
  for (const [name, values] of Object.entries(invalid))
    observe(`altering: ${name}`, [await alter(values, true), await alter(values)]);
  const valid = {
    'keystore.location': storePath('rsa-keytool.p12'),
    'keystore.password': `\${file:${secrets}:password}`,
    'truststore.location': certificatePath('other/ca'),
  };
  const first = await servedCertificate(port);
  const observeState = async (when: string): Promise<void> => {
    const described = await sendOnce(plain, DescribeConfigsRequest, DescribeConfigsResponse, 4, {
      resources: [
        { resourceType: BROKER, resourceName: '1', configurationKeys: Object.keys(valid).map(key) },
      ],
    });
    const values = described!.results[0]!.configs.map(
      ({ configSource, name, value }) => `${name}=${value} (${configSource})`,
    );
    observe(`${when}: settings`, values.sort());
    observe(`${when}: certificate`, await servedCertificate(port));
    observe(`${when}: clients`, [await principalAt(port, 'alice'), await principalAt(port, 'other/alice')]);
  };
  observe('altering: validateOnly', await alter(valid, true));
  await observeState('before altering');
  observe('altering', await alter(valid));
  // Kafka applies the change after its response. A timeout shows as a difference.
  const deadlineMs = Date.now() + APPLY_WITHIN_MS;
  while ((await servedCertificate(port)) === first && Date.now() < deadlineMs);
  await observeState('after altering');
  await broker.restart();
  await untilListening(port);
  await observeState('after a restart');
}

async function observeBroker(
  start: (config: readonly string[]) => Promise<Broker>,
  secrets: string,
): Promise<ReadonlyMap<string, string>> {
  const names = Object.keys(listeners);
  const ports = new Map((await freePorts(names.length)).map((port, at) => [names[at]!, port]));
  const observed = new Map<string, string>();
  const observe: Observe = (subject, result) => observed.set(subject, JSON.stringify(result));
  const broker = await start(configOf(ports));
  try {
    for (const [name, port] of ports) {
      await untilListening(port);
      if (listeners[name]!['client.auth'] !== 'required')
        observe(`certificate of ${name}`, await servedCertificate(port));
      else {
        for (const client of ['carol', 'dave', 'of-root', 'expired', 'server-only'])
          observe(`${client} at ${name}`, await principalAt(port, `chain/${client}`));
      }
    }
    await observeAltering(broker, ports.get('altered')!, secrets, observe);
  } catch (error) {
    console.log(broker.logTail());
    throw error;
  } finally {
    await broker.stop();
  }
  return observed;
}

export async function compareTls(args: readonly string[]): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-differential-tls-'));
  const secrets = join(folder, 'secrets');
  writeFileSync(secrets, 'password=secret\n');
  try {
    await buildCode();
    const ours = await observeBroker((config) => startOurs(folder, config, 1, 'dist/pyralog.js'), secrets);
    const kafka = await observeBroker((config) => startKafka(folder, config, 1), secrets);
    let differenceCount = 0;
    for (const [subject, expected] of kafka) {
      if (ours.get(subject) !== expected) {
        differenceCount++;
        console.log(`DIFFERENT ${subject}\n  Kafka:   ${expected}\n  Pyralog: ${ours.get(subject)}`);
      } else if (args.includes('--show')) console.log(`${subject}: ${expected}`);
    }
    console.log(`${kafka.size} observations compared; ${differenceCount} differ`);
    return differenceCount === 0 ? 0 : 1;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
