/** The settings of brokers and clients with TLS, SASL and ACLs, after those of librdkafka's own test cluster. */
import { createPrivateKey, createPublicKey, X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { certificatePath, certificateText } from '../../../tests/support/certificates';
import { runOk } from '../../process';
import { CLAIMS, SCOPE, startIdentityProvider } from './identity-provider';

export interface Setup {
  readonly broker?: readonly string[];
  readonly client?: readonly string[];
  /** Environment variables of the tests. */
  readonly env?: Readonly<Record<string, string>>;
  /** Stretches the time limits of the tests. */
  readonly timeoutMultiplier?: number;
  /** The number of brokers. */
  readonly nodes?: number;
  /** How many tests run at once. */
  readonly parallel?: number;
  close?(): void;
}

const MODULES = 'org.apache.kafka.common.security';
const PASSWORD = 'secret';
const OAUTH_LISTENER = 'listener.name.sasl_ssl.oauthbearer';
const oauthModule = `${OAUTH_LISTENER}.sasl.jaas.config=${MODULES}.oauthbearer.OAuthBearerLoginModule required`;

export const authorizer = [
  'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'allow.everyone.if.no.acl.found=true',
  'super.users=User:admin',
];

/** Writes alice's key and certificate into `folder`, in the formats that test 0097 reads. */
export async function tls(
  folder: string,
  protocol: 'SSL' | 'SASL_SSL' = 'SSL',
): Promise<Required<Pick<Setup, 'broker' | 'client' | 'env'>>> {
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const certificate = new X509Certificate(certificateText('alice'));
  const key = createPrivateKey(certificateText('alice'));
  const encrypted = { cipher: 'aes-256-cbc', passphrase: PASSWORD };
  const env = {
    SSL_password: PASSWORD,
    SSL_pkcs: join(folder, 'alice.p12'),
    SSL_pub_pem: write('alice.pem', certificate.toString()),
    SSL_pub_der: write('alice.der', certificate.raw),
    SSL_priv_pem: write('key.pem', key.export({ type: 'pkcs8', format: 'pem', ...encrypted })),
    SSL_priv_der: write('key.der', key.export({ type: 'pkcs8', format: 'der' })),
    SSL_all_cas_pem: certificatePath('ca'),
    SSL_ca_der: write('ca.der', new X509Certificate(certificateText('ca')).raw),
  };
  const inputs = ['-in', certificatePath('alice'), '-certfile', certificatePath('ca')];
  await runOk('openssl', [
    'pkcs12',
    '-export',
    ...inputs,
    '-out',
    env.SSL_pkcs,
    '-passout',
    `pass:${PASSWORD}`,
  ]);
  return {
    broker: [
      `listeners=${protocol}://127.0.0.1:9092`,
      `security.inter.broker.protocol=${protocol}`,
      'ssl.keystore.type=PEM',
      `ssl.keystore.location=${certificatePath('broker')}`,
      'ssl.truststore.type=PEM',
      `ssl.truststore.location=${certificatePath('ca')}`,
      'ssl.client.auth=required',
      // As upstream. Test 0097 accepts only the alerts that Java sends with this version.
      ...(protocol === 'SSL' ? ['ssl.enabled.protocols=TLSv1.2'] : []),
    ],
    client: [
      `security.protocol=${protocol}`,
      `ssl.ca.location=${certificatePath('ca')}`,
      `ssl.certificate.location=${env.SSL_pub_pem}`,
      `ssl.key.location=${env.SSL_priv_pem}`,
      `ssl.key.password=${PASSWORD}`,
    ],
    env,
  };
}

/** SASL over TLS, with an authorizer and re-authentication. The brokers log in to each other as admin. */
async function sasl(folder: string, mechanism: string, own: Setup): Promise<Setup> {
  const base = await tls(folder, 'SASL_SSL');
  const users = `username="admin" password="${PASSWORD}" user_admin="${PASSWORD}" user_alice="${PASSWORD}"`;
  return {
    ...own,
    broker: [
      ...base.broker,
      ...authorizer,
      `sasl.enabled.mechanisms=${[...new Set(['PLAIN', mechanism])].join()}`,
      'sasl.mechanism.inter.broker.protocol=PLAIN',
      `listener.name.sasl_ssl.plain.sasl.jaas.config=${MODULES}.plain.PlainLoginModule required ${users};`,
      'connections.max.reauth.ms=10000',
      // With the default of 100 ms, 0142 fails every second time, also against Kafka. See FINDINGS.md.
      'connection.failed.authentication.delay.ms=0',
      ...(own.broker ?? []),
    ],
    client: [...base.client, `sasl.mechanism=${mechanism}`, ...(own.client ?? [])],
    env: { ...base.env, ...own.env },
  };
}

const alice = ['sasl.username=alice', `sasl.password=${PASSWORD}`];

export const plain = (folder: string): Promise<Setup> => sasl(folder, 'PLAIN', { client: alice });

export const scram = (folder: string): Promise<Setup> =>
  sasl(folder, 'SCRAM-SHA-512', {
    broker: [`initial.scram.users=SCRAM-SHA-512=[name=alice,password=${PASSWORD}]`],
    client: alice,
  });

export const unsecuredTokens = (folder: string): Promise<Setup> =>
  sasl(folder, 'OAUTHBEARER', {
    broker: [
      `${oauthModule} unsecuredValidatorRequiredScope="requiredScope";`,
      `${OAUTH_LISTENER}.sasl.server.callback.handler.class=${MODULES}.oauthbearer.internals.unsecured.OAuthBearerUnsecuredValidatorCallbackHandler`,
      // Tokens last half as long. With 5 s the client often refreshes too late, and re-authenticates twice in a second.
      'connections.max.reauth.ms=30000',
    ],
    client: [
      'enable.sasl.oauthbearer.unsecure.jwt=true',
      'sasl.oauthbearer.config=scope=requiredScope principal=admin',
    ],
  });

export async function oidc(folder: string): Promise<Setup> {
  const provider = await startIdentityProvider(createPublicKey(certificateText('alice')));
  const keyFile = join(folder, 'assertion-key.pem');
  writeFileSync(keyFile, createPrivateKey(certificateText('alice')).export({ type: 'pkcs8', format: 'pem' }));
  return sasl(folder, 'OAUTHBEARER', {
    broker: [
      `${oauthModule};`,
      `${OAUTH_LISTENER}.sasl.server.callback.handler.class=${MODULES}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
      `sasl.oauthbearer.jwks.endpoint.url=${provider.url}/keys`,
      `sasl.oauthbearer.expected.issuer=${CLAIMS.iss}`,
      `sasl.oauthbearer.expected.audience=${CLAIMS.aud}`,
    ],
    client: [
      'sasl.oauthbearer.method=oidc',
      // Without it, the Azure cases of test 0126 would contact the metadata service of the machine.
      `sasl.oauthbearer.token.endpoint.url=${provider.url}/token`,
      'sasl.oauthbearer.client.id=alice',
      `sasl.oauthbearer.client.secret=${PASSWORD}`,
      `sasl.oauthbearer.scope=${SCOPE}`,
      'sasl.oauthbearer.extensions=cluster=tests',
    ],
    env: {
      VALID_OIDC_URL: `${provider.url}/token`,
      INVALID_OIDC_URL: `${provider.url}/corrupt`,
      EXPIRED_TOKEN_OIDC_URL: `${provider.url}/expired`,
      OAUTHBEARER_CLIENT_PRIVATE_KEY: keyFile,
      OAUTHBEARER_CLIENT_PRIVATE_KEY_ENCRYPTED: join(folder, 'key.pem'),
      OAUTHBEARER_CLIENT_PRIVATE_KEY_PASSWORD: PASSWORD,
    },
    close: provider.close,
  });
}
