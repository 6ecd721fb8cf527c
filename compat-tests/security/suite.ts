import assert from 'node:assert/strict';
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { startKafka, startOurs } from '../../tests/differential/peer';
import { jwkOf } from '../../tests/support/jwt';
import { freePort } from '../../tests/support/ports';
import { buildCode } from '../build-code';
import { goSuite } from '../go';
import { fetchJars } from '../jvm';
import { runOk } from '../process';
import { prepareEnvironment } from '../python';
import type { Report } from '../report';
import type { Suite } from '../suite';
import type { Attempt } from './attempt';
import { clients } from './clients';
import {
  admitAlice,
  bearerSettings,
  CLAIMS,
  PASSWORD,
  type Ports,
  protectedSettings,
} from './protected-broker';

/**
 * Seven clients at a broker with TLS, SASL and an authorizer. Only alice has rights, so a record that comes back shows
 * that the broker took the client for her. AGAINST=kafka runs Apache Kafka with the same settings instead.
 */
export const securitySuite: Suite = {
  name: 'security',
  expectedProblems: {
    'sasl-authentication-failed': 'clients try wrong passwords',
    'topic-authorization-failed': 'bob tries the topics of alice',
  },
  programs: ['go', 'java', 'mvn', 'python3'],
  broker: null,
  ...(process.env.AGAINST === 'kafka' && { ignoresProblems: 'Kafka reports none' }),
  timeoutMs: 600_000,
  prepare: async () => {
    await buildCode();
    await goSuite('security/go', 0).prepare();
    await prepareEnvironment('security');
    await fetchJars('java');
  },
  run: async ({ report }) => {
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-security-'));
    try {
      await runIn(folder, report);
    } finally {
      rmSync(folder, { recursive: true, force: true });
    }
  },
};

interface Case extends Pick<Attempt, 'protocol'>, Partial<Omit<Attempt, 'protocol'>> {
  readonly name: string;
  /** The reason, in the words of any of the clients. Left out: the client is served. */
  readonly refusal?: RegExp;
}

function casesWith(key: KeyObject, certificates: string): readonly Case[] {
  const noLogin = /authentication ?failed|invalid_token/i;
  const noRight = /topic.?authorization|not authorized to access/i;
  const overTls = (mechanism: string) => ({ protocol: 'SASL_SSL', mechanism }) as const;
  const bearer = overTls('OAUTHBEARER');
  return [
    { name: 'TLS with a certificate', protocol: 'SSL', certificate: join(certificates, 'alice.pem') },
    {
      name: 'a certificate without rights',
      protocol: 'SSL',
      certificate: join(certificates, 'bob.pem'),
      refusal: noRight,
    },
    ...['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512'].flatMap((mechanism): Case[] => [
      { name: `${mechanism} over TLS`, ...overTls(mechanism) },
      { name: `${mechanism} without TLS`, protocol: 'SASL_PLAINTEXT', mechanism },
      {
        name: `${mechanism} with a wrong password`,
        ...overTls(mechanism),
        secret: 'wrong',
        refusal: noLogin,
      },
    ]),
    { name: 'a user without rights', ...overTls('PLAIN'), user: 'bob', refusal: noRight },
    { name: 'OAUTHBEARER with a signed token', ...bearer, secret: tokenOf('alice', key) },
    { name: 'a token without rights', ...bearer, secret: tokenOf('bob', key), refusal: noRight },
  ];
}

function tokenOf(user: string, key: KeyObject): string {
  const nowSeconds = Math.floor(Date.now() / 1000);
  const signed = [
    { alg: 'RS256', kid: 'one' },
    { ...CLAIMS, sub: user, iat: nowSeconds, exp: nowSeconds + 3_600 },
  ]
    .map((part) => Buffer.from(JSON.stringify(part)).toString('base64url'))
    .join('.');
  return `${signed}.${sign('sha256', Buffer.from(signed), key).toString('base64url')}`;
}

async function runIn(folder: string, report: Report): Promise<void> {
  // Python rejects the certificates of tests/support, which have no authority key identifier.
  const certificates = join(folder, 'certificates');
  const names = ['--host', '127.0.0.1', '--client', 'alice', '--client', 'bob'];
  await runOk(process.execPath, ['dist/pyralog.js', 'certificates', certificates, ...names]);
  const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const keys = pathToFileURL(join(folder, 'keys.json'));
  writeFileSync(keys, JSON.stringify({ keys: [{ ...jwkOf(publicKey), kid: 'one' }] }));
  const [ssl, saslSsl, saslPlaintext] = await Promise.all([freePort(), freePort(), freePort()]);
  const ports = { SSL: ssl, SASL_SSL: saslSsl, SASL_PLAINTEXT: saslPlaintext };
  const settings = [
    ...protectedSettings('BROKER_PORT', 'CONTROLLER_PORT', ports, certificates),
    ...bearerSettings(keys),
    'group.initial.rebalance.delay.ms=0',
  ];
  const isKafka = process.env.AGAINST === 'kafka';
  if (isKafka) process.env.JDK_JAVA_OPTIONS = `-Dorg.apache.kafka.sasl.oauthbearer.allowed.urls=${keys}`;
  const broker = await (isKafka
    ? startKafka(folder, settings, 1)
    : startOurs(folder, settings, 1, 'dist/pyralog.js'));
  try {
    const open = `127.0.0.1:${broker.addresses[0]!.port}`;
    await tryClients(open, ports, join(certificates, 'ca.pem'), casesWith(privateKey, certificates), report);
  } finally {
    await report.case('the broker stops in order', async () => assert.equal(await broker.stop(), null));
  }
}

async function tryClients(
  open: string,
  ports: Ports,
  authority: string,
  cases: readonly Case[],
  report: Report,
): Promise<void> {
  const plans = clients().map((client) => ({
    client,
    attempts: cases
      .map((one, at) => ({
        bootstrap: `127.0.0.1:${ports[one.protocol]}`,
        authority,
        certificate: '',
        mechanism: '',
        user: 'alice',
        secret: PASSWORD,
        topic: `alice-${client.name}-${at}`,
        ...one,
      }))
      .filter(({ mechanism }) => mechanism !== client.lacks),
  }));
  await admitAlice(
    open,
    plans.flatMap(({ attempts }) => attempts.map(({ topic }) => topic)),
  );
  for (const { attempts, client } of plans) {
    const outcomes = await client.make(attempts);
    for (const [at, { name, refusal, topic }] of attempts.entries()) {
      const outcome = outcomes[at] ?? 'no outcome';
      if (refusal?.test(outcome) ?? outcome === `read ${topic}`) report.pass(`${client.name}: ${name}`);
      else report.fail(`${client.name}: ${name}`, outcome);
    }
  }
}
