// A data directory that commit 69c7f60 has written: before there were users, rules and later kinds of records. The
// file holds its files by their names, in base64.
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { CreateAclsRequest, CreateAclsResponse } from '../../../protocol';
import { committedOffsets } from '../../../src/client/admin/groups';
import { latestTimestamp, listOffsets } from '../../../src/client/admin/offsets';
import { passwordMechanisms, setPassword } from '../../../src/client/admin/passwords';
import { describeTopicConfig } from '../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { type Account, clientSecurity } from '../../../src/client/security';
import { Broker } from '../../../src/embedded';
import { ruleOf } from '../../support/acls';
import { certificatePath } from '../../support/certificates';

const directory = mkdtempSync(join(tmpdir(), 'pyralog-earlier-'));
afterAll(() => rmSync(directory, { recursive: true }));

function unpack(): void {
  const packed = readFileSync(join(__dirname, 'testdata', 'directory-of-69c7f60.json.gz'));
  const files = JSON.parse(gunzipSync(packed).toString()) as Readonly<Record<string, string>>;
  for (const [name, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory, name)), { recursive: true });
    writeFileSync(join(directory, name), text, 'base64');
  }
}

async function connected(broker: Broker, account: Account | null): Promise<Cluster> {
  const settings = new Map([
    ['security.protocol', account === null ? 'PLAINTEXT' : 'SASL_SSL'],
    ['ssl.truststore.location', certificatePath('ca')],
    ['sasl.mechanism', 'SCRAM-SHA-512'],
  ]);
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  const security = await clientSecurity(settings, null, account);
  return new Cluster({ ...security, bootstrap, clientId: 'test', timeoutMs: 60_000 });
}

/** What a client finds of the topics, records and positions. */
async function contentsOf(cluster: Cluster): Promise<object> {
  const topic = await cluster.topic('orders');
  const ends = await listOffsets(cluster, topic, latestTimestamp, [0, 1]);
  const positions = [0, 1].map((partition) => ({
    topic: 'orders',
    partition,
    offset: 0,
    endOffset: ends.get(partition)!,
  }));
  const reader = new Reader(cluster, positions, { isolation: 'read_committed', waitMs: 100 });
  const values: string[] = [];
  while (!reader.isAtEnd) for (const { value } of await reader.poll()) values.push(String(value));
  const settings = await describeTopicConfig(cluster, 'prices');
  return {
    topics: (await cluster.describe(null)).topics.map(({ name }) => name).sort(),
    settings: settings.filter(({ isSet }) => isSet).map(({ key, value }) => `${key}=${value}`),
    values: values.sort(),
    positions: [await committedOffsets(cluster, 'readers'), await committedOffsets(cluster, 'shipping')].map(
      (some) => some.map(({ offset, partition }) => `${partition}: ${offset}`).join(),
    ),
  };
}

const contents = {
  topics: ['__consumer_offsets', '__transaction_state', 'orders', 'prices'],
  settings: ['cleanup.policy=compact', 'min.cleanable.dirty.ratio=0.2'],
  values: ['committed', ...Array.from({ length: 20 }, (_, at) => `order ${at}`)].sort(),
  positions: ['0: 3', '1: 7'],
};

test('it opens whole, gets users and rules, and opens whole again', async () => {
  unpack();
  const storage = { directory };
  const alice = { user: 'alice', password: 'secret' };
  let broker = await Broker.start({ storage });
  let cluster = await connected(broker, null);
  expect(await contentsOf(cluster)).toEqual(contents);
  await setPassword(cluster, alice.user, alice.password, passwordMechanisms);
  const rules = ['topic *', 'group *', 'cluster kafka-cluster'].map((what) =>
    ruleOf(`allow alice all ${what}`),
  );
  const creating = { request: CreateAclsRequest, response: CreateAclsResponse };
  await cluster.close();
  await broker.stop();
  const config = {
    listeners: 'SASL_SSL://127.0.0.1:0',
    'ssl.keystore.location': certificatePath('broker'),
    'sasl.enabled.mechanisms': 'SCRAM-SHA-512',
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:alice',
  };
  broker = await Broker.start({ storage, config });
  cluster = await connected(broker, alice);
  const { results } = await (await cluster.any()).send(creating, { creations: rules });
  expect(results.map(({ errorCode }) => errorCode)).toEqual([0, 0, 0]);
  await cluster.close();
  await broker.stop();
  broker = await Broker.start({ storage, config: { ...config, 'super.users': '' } });
  cluster = await connected(broker, alice);
  expect(await contentsOf(cluster)).toEqual(contents);
  await cluster.close();
  await broker.stop();
});
