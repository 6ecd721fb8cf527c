// The brokers of a cluster change from plain links to TLS and back, one broker after the other.
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { latestTimestamp, listOffsets } from '../../../src/client/admin/offsets';
import { createTopics } from '../../../src/client/admin/topics';
import { Cluster } from '../../../src/client/cluster';
import { Producer } from '../../../src/client/produce/producer';
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { type DirectoryBroker, startInDirectory } from '../../../src/launch/directory-broker';
import { certificatePath } from '../../support/certificates';
import { lineLogger, replicasPerTurn } from '../../support/fixtures';
import { freePorts } from '../../support/ports';
import { waitUntil } from '../../support/wait';

const folder = mkdtempSync(join(tmpdir(), 'pyralog-rolling-'));
const lines: string[] = [];
const nodes = [0, 1, 2];
const running: DirectoryBroker[] = [];
afterAll(async () => {
  await Promise.all(running.map((broker) => broker.stop()));
  rmSync(folder, { recursive: true });
});

interface Links {
  readonly protocol: 'PLAINTEXT' | 'SSL';
  readonly isOptional: boolean;
}

/** The order in which docs/operate/security/securing-a-running-cluster.md describes the change. */
const steps: readonly Links[] = [
  { protocol: 'PLAINTEXT', isOptional: true },
  { protocol: 'SSL', isOptional: true },
  { protocol: 'SSL', isOptional: false },
  { protocol: 'SSL', isOptional: true },
  { protocol: 'PLAINTEXT', isOptional: true },
];

test('no write fails while brokers restart with other links', async () => {
  const ports = await freePorts(6);
  const start = async (node: number, { isOptional, protocol }: Links): Promise<void> => {
    running[node] = await startInDirectory({
      directory: join(folder, String(node)),
      config: defaultBrokerConfig({
        'node.id': String(node),
        'controller.quorum.voters': nodes.map((id) => `${id}@127.0.0.1:${ports[id]}`).join(),
        listeners: `PLAINTEXT://127.0.0.1:${ports[3 + node]},CONTROLLER://127.0.0.1:${ports[node]}`,
        'controller.listener.names': 'CONTROLLER',
        'listener.security.protocol.map': `PLAINTEXT:PLAINTEXT,CONTROLLER:${protocol}`,
        'cluster.tls.optional': String(isOptional),
        'ssl.keystore.location': certificatePath('broker'),
        'ssl.truststore.location': certificatePath('ca'),
        'ssl.client.auth': isOptional || protocol === 'SSL' ? 'required' : 'none',
        'journal.file.bytes': '1048576',
      }),
      logger: lineLogger(lines),
      replicasPerTurn,
    });
  };
  await Promise.all(nodes.map((node) => start(node, { protocol: 'PLAINTEXT', isOptional: false })));
  const bootstrap = ports.slice(3).map((port) => ({ host: '127.0.0.1', port }));
  const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 60_000 });
  const topic = { name: 't', partitions: 1, replicationFactor: 3, configs: [] };
  expect((await createTopics(cluster, [topic]))[0]!.error).toBeNull();
  const producer = new Producer(cluster, {
    topic: 't',
    acks: -1,
    compression: 0,
    partition: 0,
    allowAutoTopicCreation: false,
  });
  await producer.start();
  let count = 0;
  const write = async (): Promise<void> => {
    const value = Buffer.from(String(count++));
    await producer.write([{ key: null, value, headers: [], timestamp: Date.now(), partition: null }]);
  };
  let isChanging = true;
  const writing = (async () => {
    while (isChanging) await write();
  })();
  for (const links of steps) {
    for (const node of nodes) {
      await running[node]!.stop();
      await start(node, links);
      await waitUntil(
        `node ${node} to be in sync again`,
        async () => (await cluster.describe(['t'])).topics[0]!.partitions[0]!.inSyncReplicas.length === 3,
        { state: () => lines.slice(-40).join('\n') },
      );
    }
  }
  isChanging = false;
  await writing;
  expect(count).toBeGreaterThan(steps.length);
  const ends = await listOffsets(cluster, await cluster.topic('t'), latestTimestamp, [0]);
  expect(ends.get(0)).toBe(count);
  await cluster.close();
}, 300_000);
