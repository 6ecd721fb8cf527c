/** Node's sockets read a batch for longer than the simulator's do, above all with TLS. Jest overwrites released memory. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { connect } from 'node:tls';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { verifyReplicas } from '../../../src/client/admin/verify';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { Broker } from '../../../src/embedded';
import { certificatePath, certificateText } from '../../support/certificates';

const SIZES_BYTES = [100, 3_000, 20_000, 150_000, 900_000];
const PARTITIONS = 3;

test('replicas are equal after batches of all sizes over TLS links, while the brokers restart in turn', async () => {
  const broker = await Broker.start({
    nodes: 3,
    config: {
      'listener.security.protocol.map': 'PLAINTEXT:SSL',
      'ssl.keystore.location': certificatePath('broker'),
      'ssl.truststore.location': certificatePath('ca'),
    },
  });
  const ca = certificateText('ca');
  const brokers = broker.bootstrapServers.split(',');
  const kafka = new Kafka({ brokers, ssl: { ca }, logLevel: logLevel.NOTHING, connectionTimeout: 60_000 });
  const admin = kafka.admin();
  const producer = kafka.producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    retry: { retries: 20 },
  });
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 60_000,
    async dial({ host, port }) {
      const socket = connect({ host, port, ca });
      await once(socket, 'secureConnect');
      return socket;
    },
  });
  let sentBytes = 0;
  const write = async (sizeBytes: number): Promise<void> => {
    const messages = Array.from({ length: PARTITIONS }, (_, partition) => ({
      partition,
      value: randomBytes(sizeBytes),
    }));
    await producer.send({ topic: 't', messages });
    sentBytes += PARTITIONS * sizeBytes;
  };
  const writeAll = async (): Promise<void> => void (await Promise.all(SIZES_BYTES.map(write)));
  try {
    await admin.createTopics({ topics: [{ topic: 't', numPartitions: PARTITIONS, replicationFactor: 3 }] });
    await producer.connect();
    for (const node of broker.nodes) {
      await writeAll();
      await Promise.all([writeAll(), node.stop()]);
      await Promise.all([writeAll(), node.start()]);
    }
    const verified = await verifyReplicas(cluster, ['t']);
    expect(verified).toMatchObject(new Array(PARTITIONS).fill({ replicaCount: 3, findings: [] }));
    expect(verified.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0)).toBeGreaterThan(3 * sentBytes);
  } finally {
    cluster.close();
    await Promise.all([admin.disconnect(), producer.disconnect()]);
    await broker.stop();
  }
}, 240_000);
