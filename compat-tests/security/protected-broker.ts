/** A broker with a listener of each protocol and an authorizer, in settings that Apache Kafka takes too. */
import { join } from 'node:path';
import {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  Kafka,
  logLevel,
  ResourcePatternTypes,
} from 'kafkajs';
import { PLAIN } from '../../tests/support/secured-listener';
import { waitUntil } from '../../tests/support/wait';
import { runOk } from '../process';
import type { Attempt } from './attempt';

export type Ports = Readonly<Record<Attempt['protocol'], number>>;

/** Of alice and of bob. */
export const PASSWORD = 'secret';
export const CLAIMS = { iss: 'tests', aud: 'brokers' };

const MODULES = 'org.apache.kafka.common.security';
const SCRAM = ['SCRAM-SHA-256', 'SCRAM-SHA-512'];

/**
 * @param openPort  Its clients are super users.
 * @param certificates  The folder that `pyralog certificates` has written.
 */
export function protectedSettings(
  openPort: string,
  controllerPort: string,
  ports: Ports,
  certificates: string,
): readonly string[] {
  const all = Object.entries({ PLAINTEXT: openPort, ...ports });
  const listeners = all.map(([name, port]) => `${name}://127.0.0.1:${port}`).join();
  return [
    `listeners=${listeners},CONTROLLER://127.0.0.1:${controllerPort}`,
    `advertised.listeners=${listeners}`,
    `listener.security.protocol.map=CONTROLLER:PLAINTEXT,${all.map(([name]) => `${name}:${name}`).join()}`,
    'ssl.keystore.type=PEM',
    `ssl.keystore.location=${join(certificates, 'broker.pem')}`,
    'ssl.truststore.type=PEM',
    `ssl.truststore.location=${join(certificates, 'ca.pem')}`,
    'listener.name.ssl.ssl.client.auth=required',
    'ssl.principal.mapping.rules=RULE:^CN=(.*)$/$1/',
    `sasl.enabled.mechanisms=PLAIN,${SCRAM.join()}`,
    ...['listener.name.sasl_ssl', 'listener.name.sasl_plaintext'].flatMap((listener) => [
      `${listener}.plain.sasl.jaas.config=${PLAIN} user_alice="${PASSWORD}" user_bob="${PASSWORD}";`,
      ...SCRAM.map(
        (name) =>
          `${listener}.${name.toLowerCase()}.sasl.jaas.config=${MODULES}.scram.ScramLoginModule required;`,
      ),
    ]),
    'authorizer.class.name=org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users=User:ANONYMOUS',
  ];
}

/** Adds OAUTHBEARER over TLS, for tokens with `CLAIMS`. */
export const bearerSettings = (keys: URL): readonly string[] => [
  `listener.name.sasl_ssl.sasl.enabled.mechanisms=PLAIN,${SCRAM.join()},OAUTHBEARER`,
  `listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=${MODULES}.oauthbearer.OAuthBearerLoginModule required;`,
  `listener.name.sasl_ssl.oauthbearer.sasl.server.callback.handler.class=${MODULES}.oauthbearer.OAuthBearerValidatorCallbackHandler`,
  `sasl.oauthbearer.jwks.endpoint.url=${keys}`,
  `sasl.oauthbearer.expected.issuer=${CLAIMS.iss}`,
  `sasl.oauthbearer.expected.audience=${CLAIMS.aud}`,
];

/** Creates the topics. Gives alice passwords for SCRAM, and the topics and groups that begin with `alice-`. */
export async function admitAlice(open: string, topics: readonly string[]): Promise<void> {
  const admin = new Kafka({ brokers: [open], connectionTimeout: 30_000, logLevel: logLevel.NOTHING }).admin();
  await admin.connect();
  try {
    await admin.createAcls({
      acl: [AclResourceTypes.TOPIC, AclResourceTypes.GROUP].map((resourceType) => ({
        resourceType,
        resourceName: 'alice-',
        resourcePatternType: ResourcePatternTypes.PREFIXED,
        principal: 'User:alice',
        host: '*',
        operation: AclOperationTypes.ALL,
        permissionType: AclPermissionTypes.ALLOW,
      })),
    });
    await admin.createTopics({
      topics: topics.map((topic) => ({ topic })),
      timeout: 60_000,
      waitForLeaders: false,
    });
    const args = ['dist/pyralog.js', 'user', 'add', 'alice', '-b', open];
    await runOk(process.execPath, args, { input: `${PASSWORD}\n` });
    for (const topic of topics)
      await waitUntil(`a leader of ${topic}`, () => admin.fetchTopicOffsets(topic), { intervalMs: 50 });
  } finally {
    await admin.disconnect();
  }
}
