import { Kafka, logLevel } from 'kafkajs';
import { Broker } from '../../../src/embedded';
import { certificatePath, certificateText } from '../../support/certificates';
import { PLAIN } from '../../support/secured-listener';

const brokers: Broker[] = [];
afterEach(async () => {
  await Promise.all(brokers.splice(0).map((broker) => broker.stop()));
});

test('brokers with TLS alone find each other, and serve clients that have a certificate', async () => {
  const broker = await Broker.start({
    nodes: 3,
    config: {
      'listener.security.protocol.map': 'PLAINTEXT:SSL',
      'ssl.keystore.location': certificatePath('broker'),
      'ssl.truststore.location': certificatePath('ca'),
      'ssl.client.auth': 'required',
    },
  });
  brokers.push(broker);
  const alice = certificateText('alice');
  const kafka = new Kafka({
    brokers: broker.bootstrapServers.split(','),
    ssl: { ca: certificateText('ca'), key: alice, cert: alice },
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
  });
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic: 't', numPartitions: 3, replicationFactor: 3 }] });
  const { topics } = await admin.fetchTopicMetadata({ topics: ['t'] });
  expect(topics[0]!.partitions.map(({ isr }) => isr.length)).toEqual([3, 3, 3]);
  await admin.disconnect();
});

/** Both are users of the listener; only `broker` may be one. */
const users = 'user_broker="of brokers" user_alice="secret"';

const withLogins = (own: string) => ({
  'listener.security.protocol.map': 'PLAINTEXT:SASL_SSL',
  'ssl.keystore.location': certificatePath('broker'),
  'ssl.truststore.location': certificatePath('ca'),
  'sasl.enabled.mechanisms': 'PLAIN',
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'listener.name.plaintext.plain.sasl.jaas.config': `${PLAIN} ${own} ${users};`,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:broker',
});

test('brokers log in to each other, and clients beside them', async () => {
  const broker = await Broker.start({
    nodes: 3,
    config: withLogins('username="broker" password="of brokers"'),
  });
  brokers.push(broker);
  const kafka = new Kafka({
    brokers: broker.bootstrapServers.split(','),
    ssl: { ca: certificateText('ca') },
    sasl: { mechanism: 'plain', username: 'broker', password: 'of brokers' },
    logLevel: logLevel.NOTHING,
    connectionTimeout: 60_000,
  });
  const admin = kafka.admin();
  await admin.connect();
  await admin.createTopics({ topics: [{ topic: 't', numPartitions: 3, replicationFactor: 3 }] });
  const { topics } = await admin.fetchTopicMetadata({ topics: ['t'] });
  expect(topics[0]!.partitions.map(({ isr }) => isr.length)).toEqual([3, 3, 3]);
  await admin.disconnect();
});
