import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { requestProducerId } from '../../../../src/client/produce/send-batch';
import { startBrokerProcess } from '../../../support/broker-process';
import { SequencedProducer } from '../../../support/surviving-clients';
import { Members } from '../../../support/surviving-members';
import { waitUntil } from '../../../support/wait';
import { create } from '../kafka-dir/support/work';
import { read, type Site, Sites } from '../mirror/clusters';

const sites = new Sites();
const at = { topic: 'first', partition: 0 };
const seed = join(create(), 'clone');
let source: Site;
/** What the source has issued since the clone. */
let issued: Awaited<ReturnType<typeof requestProducerId>>;
let schemaId: number;

async function register({ broker }: Site, type: string): Promise<number> {
  const response = await fetch(`${broker.registryUrl}/subjects/${type}/versions`, {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ schema: `"${type}"` }),
  });
  return ((await response.json()) as { id: number }).id;
}

beforeAll(async () => {
  source = await sites.start({
    registry: true,
    seed: [
      { subject: 'typed', id: 2 ** 26, schema: '"string"' },
      { topic: 'first', key: 'a', value: '1' },
      { topic: 'typed', value: Buffer.from([0, 4, 0, 0, 0, 0]) },
    ],
  });
  await source.run(`clone first typed --to ${seed} -r ${source.broker.registryUrl}`);
  issued = await requestProducerId(source.client);
  schemaId = await register(source, 'int');
});
afterAll(() => sites.stop());

test.each(['in memory', 'after a reset', 'after a restart without the clone'])(
  'a broker that has loaded a clone issues no id of its source %s',
  async (when) => {
    const storage = when.includes('restart') ? { directory: create() } : 'memory';
    let here = await sites.start({ registry: true, seed, storage });
    if (when.includes('reset')) await here.broker.test.reset();
    if (storage !== 'memory') {
      await here.broker.stop();
      here = await sites.start({ registry: true, storage });
    }
    await new SequencedProducer(issued).send(here.client, at, 'b', 'old');
    await new SequencedProducer(await requestProducerId(here.client)).send(here.client, at, 'c', 'new');
    expect(await read(here, 'first')).toBe('0..3 0:a=1 1:b=old 2:c=new');
    expect(await register(here, 'long')).toBeGreaterThan(schemaId);
  },
);

test('the members of the source get no fatal error from a clone, and join again', async () => {
  const members = new Members();
  await members.join(source.client);
  const { client } = await sites.start({ registry: true, seed });
  await members.expect(client, 'UNKNOWN_MEMBER_ID');
  await members.join(client);
  await members.expect(client, 'NONE');
});

test('a reset for live clients appends the clone again to a topic in use', async () => {
  const here = await sites.start({ registry: true, seed, liveClients: true });
  const producer = new SequencedProducer(await requestProducerId(here.client));
  await producer.send(here.client, at, 'b', 'before');
  await here.broker.test.reset();
  await producer.send(here.client, at, 'c', 'after');
  expect(await read(here, 'first')).toBe('2..4 2:a=1 3:c=after');
});

test('a second reset for live clients keeps an unchanged topic of the clone', async () => {
  const { broker, client } = await sites.start({ registry: true, seed, liveClients: true });
  const topicId = async () => (await client.describe(['typed'])).topics[0]!.id;
  await broker.test.reset();
  const before = await topicId();
  await broker.test.reset();
  expect(await topicId()).toEqual(before);
});

test('start --seed issues no producer id of the source', async () => {
  const ports = ['--port', '0', '--admin-port', '0', '--registry-port', '0'];
  const broker = await startBrokerProcess({ args: [...ports, '--data-dir', create(), '--seed', seed] });
  const client = new Cluster({
    bootstrap: parseBootstrap(broker.address)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  try {
    expect((await requestProducerId(client)).producerId).toBeGreaterThan(issued.producerId);
  } finally {
    client.destroy();
    await broker.stop();
  }
});

test('Ctrl-C during a clone leaves nothing behind', async () => {
  const folder = create();
  source.broker.test.fault({ api: 'Fetch', topic: 'typed', error: 'NOT_LEADER_OR_FOLLOWER' });
  const options = ['--to', join(folder, 'clone'), '-b', source.broker.bootstrapServers, '--timeout', '60000'];
  const child = spawn(process.execPath, ['dist/pyralog.js', 'clone', 'first', 'typed', ...options]);
  const exit = once(child, 'exit');
  await waitUntil('a segment', () =>
    readdirSync(folder, { recursive: true }).join().includes('.log'),
  ).finally(() => child.kill('SIGINT'));
  expect([await exit, readdirSync(folder)]).toEqual([[null, 'SIGINT'], []]);
});
