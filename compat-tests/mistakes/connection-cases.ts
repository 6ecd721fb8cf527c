/** Mistakes with addresses, TLS, SASL and ACLs. */
import { certificatePath } from '../../tests/support/certificates';
import { type Mistake, onTopic } from './case';
import { PASSWORD } from './stage';

export const WRONG_PASSWORD = 'battery-staple';

const ALICE = {
  'security.protocol': 'SASL_PLAINTEXT',
  'sasl.mechanism': 'PLAIN',
  user: 'alice',
  password: PASSWORD,
};
const TLS = { 'security.protocol': 'SSL', 'ssl.truststore.location': certificatePath('ca') };

const wrongAddresses = (
  [
    ['java', 'carts', 'produce'],
    ['librdkafka', 'searches', 'produce'],
    ['kafkajs', 'comments', 'produce'],
    ['franz-go', 'uploads', 'consume'],
  ] as const
).map(
  ([library, topic, action]): Mistake => ({
    name: 'the advertised address is wrong',
    library,
    topic,
    listener: 'DOCKER',
    isSlow: true,
    // A producer that only gets the metadata sends the same requests as a health check.
    ...(action === 'produce' && { isNote: true }),
    make: onTopic(action, { restarts: true }),
    cause: /127\.0\.0\.1:\d+/,
    fix: /advertised\.listeners/,
  }),
);

export const connectionMistakes: readonly Mistake[] = [
  ...wrongAddresses,
  {
    name: 'a client uses the port of the controller',
    library: 'java',
    topic: 'contracts',
    listener: 'CONTROLLER',
    make: onTopic('produce'),
    cause: /controller/i,
    fix: /bootstrap/,
  },
  {
    name: 'a client speaks TLS to a plaintext port',
    library: 'librdkafka',
    topic: 'badges',
    listener: 'OFFICE',
    isAnonymous: true,
    make: onTopic('produce', TLS),
    cause: /TLS/,
    fix: /security\.protocol/,
  },
  {
    name: 'a client speaks plaintext to a TLS port',
    library: 'java',
    topic: 'offers',
    listener: 'PARTNERS',
    isAnonymous: true,
    make: onTopic('produce'),
    cause: /TLS/,
    fix: /security\.protocol/,
  },
  {
    name: "a client does not trust the broker's certificate",
    library: 'franz-go',
    topic: 'weather',
    listener: 'PUBLIC',
    isAnonymous: true,
    make: onTopic('produce', { 'security.protocol': 'SSL' }),
    cause: /certificate/,
    fix: /trust|\bCA\b/,
  },
  {
    name: 'a client has no certificate',
    library: 'kafkajs',
    topic: 'telemetry',
    listener: 'DEVICES',
    isAnonymous: true,
    make: onTopic('produce', TLS),
    cause: /certificate/,
    fix: /keystore|ssl\.client\.auth/,
  },
  {
    name: 'a program speaks HTTP to the Kafka port',
    library: null,
    topic: 'subjects',
    listener: 'LOCAL',
    isAnonymous: true,
    make: ({ address }) => fetch(`http://${address}/subjects`).catch(() => null),
    cause: /HTTP/,
    fix: /port/,
  },
  {
    name: 'a client does not authenticate',
    library: 'franz-go',
    topic: 'salaries',
    listener: 'APPS',
    make: onTopic('produce'),
    cause: /SASL|authenticat/,
    fix: /security\.protocol/,
  },
  {
    name: 'a client authenticates at a port without SASL',
    library: 'kafkajs',
    topic: 'wishlists',
    make: onTopic('produce', ALICE),
    cause: /SASL/,
    fix: /security\.protocol/,
  },
  {
    name: 'the password is wrong',
    library: 'java',
    topic: 'accounts',
    listener: 'APPS',
    make: onTopic('produce', { ...ALICE, password: WRONG_PASSWORD }),
    cause: /password|credentials/,
    fix: /password/,
  },
  {
    name: 'the SASL mechanism is not enabled',
    library: 'librdkafka',
    topic: 'licences',
    listener: 'APPS',
    make: onTopic('produce', { ...ALICE, 'sasl.mechanism': 'SCRAM-SHA-512' }),
    cause: /SCRAM-SHA-512/,
    fix: /sasl\.mechanism/,
  },
  {
    name: 'no ACL allows the topic',
    library: 'librdkafka',
    topic: 'patients',
    listener: 'APPS',
    make: onTopic('produce', ALICE),
    cause: /ACL|permission/,
    fix: /acl add.*alice.*patients/,
  },
  {
    name: 'no ACL allows the group',
    library: 'java',
    topic: 'claims',
    listener: 'APPS',
    make: onTopic('consume', ALICE),
    cause: /ACL|permission/,
    fix: /acl add.*alice.*claims-group/,
  },
  {
    name: 'no ACL allows the transactional id',
    library: 'franz-go',
    topic: 'trades',
    listener: 'APPS',
    make: onTopic('transact', ALICE),
    cause: /ACL|permission/,
    fix: /acl add.*alice.*trades-tx/,
  },
];
