import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { requestProducerId } from '../../../../src/client/produce/send-batch';
import { useSites } from '../../../support/backup-sites';
import { SequencedProducer } from '../../../support/surviving-clients';

const { run, start } = useSites();

const config = (properties: object): string => JSON.stringify({ properties });
const SOURCE = config({ 'connector.class': 'io.debezium.connector.postgresql.PostgresConnector' });

const position = (name: string, offset: object | null = { pos: 4 }, server = 'shop') =>
  [JSON.stringify([name, { server }]), offset && JSON.stringify(offset)] as const;

async function startWith(topics: Record<string, readonly (readonly [string, string | null])[]>) {
  const site = await start('data');
  const producer = new SequencedProducer(await requestProducerId(site.cluster));
  for (const [topic, records] of Object.entries(topics)) {
    await site.create(topic, 1, 1, 'compact');
    for (const [key, value] of records)
      await producer.send(site.cluster, { topic, partition: 0 }, key, value);
  }
  return site;
}

test.each([
  ['a cluster', (address: string) => `backup @backup -b ${address}`, ''],
  ['a cluster onto three nodes', (address: string) => `backup @backup -b ${address}`, ' --nodes 3'],
  ['a data directory', () => 'backup @data @backup', ''],
])('the restore of %s names the source connectors and the next step', async (_, backUp, options) => {
  const { address } = await startWith({
    'any-name': [
      ['connector-older', null],
      ['session-key', '{"key":"secret"}'],
      ['connector-shop', SOURCE],
      ['connector-deleted', SOURCE],
      ['connector-sink', config({ 'connector.class': 'JdbcSinkConnector', topics: 'orders' })],
      ['connector-my shop', SOURCE],
      ['connector-deleted', null],
      ['connector-mysql', config({ 'connector.class': 'MySqlConnector' })],
      ['connector-events', config({ 'connector.class': 'Postgres', 'table.include.list': 'public.outbox' })],
      ['connector-other', config({ 'connector.class': 'com.example.Source' })],
    ],
    positions: [position('mysql'), position('events')],
  });
  await run(backUp(address));
  const output = await run(`restore @backup @restored${options}`);
  expect(output).toContain('Each of the connectors my shop, shop:\n  It cannot repeat');
  expect(output).toContain('Connector mysql:\n  It repeats the changes');
  expect(output).toMatch(/Connector events:\n.*\n {2}Take no snapshot/);
  expect(output).toContain('Connector other:\n  It is not known');
  expect(output.match(/pyralog connector .*/g)).toEqual([
    "pyralog connector stop 'my shop'",
    'pyralog connector stop shop',
  ]);
});

test('only a committed position after the first snapshot promises a replay', async () => {
  const mysql = { 'connector.class': 'MySqlConnector', 'topic.prefix': 'shop' };
  const outbox = { 'connector.class': 'Postgres', 'table.include.list': 'public.outbox,public.stock' };
  const names = ['aborted', 'committed', 'deleted', 'ended', 'none', 'open', 'renamed', 'saved', 'snapshot'];
  const { address } = await startWith({
    configs: [
      ...names.map((name) => [`connector-${name}`, config(mysql)] as const),
      ['connector-mixed', config(outbox)],
      ['connector-new-outbox', config(outbox)],
    ],
    positions: [
      position('saved'),
      position('mixed'),
      position('deleted'),
      position('deleted', null),
      position('renamed', { pos: 4 }, 'old'),
      position('snapshot', { snapshot: 'INITIAL', snapshot_completed: false }),
      position('ended', { snapshot: 'INITIAL', snapshot_completed: true }),
    ],
  });
  const kafka = new Kafka({ brokers: [address], logLevel: logLevel.NOTHING });
  const producers = [];
  for (const name of ['aborted', 'committed', 'open']) {
    const producer = kafka.producer({
      transactionalId: name,
      createPartitioner: Partitioners.DefaultPartitioner,
    });
    producers.push(producer);
    await producer.connect();
    const transaction = await producer.transaction();
    const [key, value] = position(name);
    await transaction.send({ topic: 'positions', messages: [{ key, value }] });
    if (name !== 'open') await (name === 'aborted' ? transaction.abort() : transaction.commit());
  }
  await run(`backup @backup -b ${address}`);
  await Promise.all(producers.map((producer) => producer.disconnect()));
  const output = await run('restore @backup @restored');
  expect(output).toContain('connectors committed, ended, saved:\n  It repeats');
  expect(output).toMatch(
    /connectors aborted, deleted, none, open, renamed, snapshot:\n.*no position.*\n.*reads its whole source/,
  );
  expect(output).toMatch(/Connector new-outbox:\n.*no position.*\n.*may skip/);
  expect(output).toMatch(/Connector mixed:\n.*\n.*trust_slot.*\n.*other tables of mixed/);
});

test("a topic that is not Connect's has no connectors", async () => {
  const { address } = await startWith({
    parts: [
      ['screw', '{}'],
      ['connector-usb', SOURCE],
    ],
  });
  await run(`backup @backup -b ${address}`);
  expect(await run('restore @backup @restored')).not.toContain('connector');
});
