import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { check } from '../../../src/client/errors';
import { producerIdExchange, requestProducerId } from '../../../src/client/produce/send-batch';
import { TransactionSession } from '../../../src/client/produce/transaction-session';
import { readRewindMark, saveIdFloors } from '../../../src/data-dir/rewind';
import { NO_FLOORS } from '../../../src/host/id-floors';
import { useSites } from '../../support/backup-sites';
import { Clients } from '../../support/surviving-clients';
import { Members } from '../../support/surviving-members';

const { path, run, start } = useSites();
const at = { topic: 't', partition: 0 };

test('copies of one backup issue nothing twice, and no transaction spans a restore', async () => {
  const clients = new Clients();
  let site = await start('data');
  const { port } = site.broker;
  await site.create('t');
  const session = await TransactionSession.open(site.cluster, 'id', 600_000);
  const producer = clients.producerWith(session);
  await session.include(at);
  await producer.send(site.cluster, at, 'key', 'first half');
  expect(await run('backup @data @backup')).toMatch(/copied and verified\n$/);
  await producer.send(site.cluster, at, 'key', 'second half');
  for (const name of ['one', 'two']) {
    await site.stop();
    cpSync(path('backup'), path(name), { recursive: true });
    site = await start(name, { port });
    expect(readdirSync(path(`${name}/states`))).toEqual(['.id-floors.json']);
    await clients.refreshMetadata(site.cluster, [at], true);
    clients.producerWith(await requestProducerId(site.cluster));
    await expect(session.commit()).rejects.toMatchObject({ code: 'INVALID_PRODUCER_ID_MAPPING' });
    clients.producerWith(await TransactionSession.open(site.cluster, 'id', 600_000));
    expect(await site.read('t')).toEqual([]);
  }
});

test('one node on its backup rejoins its cluster, and a recovery from that backup issues nothing twice', async () => {
  const clients = new Clients();
  const site = await start('data', { nodes: 3 });
  const all = ['t2', 't3'].flatMap((topic) => [0, 1, 2].map((partition) => ({ topic, partition })));
  const writeAll = async (value: string): Promise<void> => {
    for (const { partition, topic } of all) await site.write(topic, [value], partition);
  };
  for (const replicas of [2, 3]) await site.create(`t${replicas}`, 3, replicas);
  await writeAll('before');
  await run('backup @data/2 @backup');
  await writeAll('between');
  await site.broker.nodes[2]!.stop();
  rmSync(path('data/2'), { recursive: true });
  await run('restore @backup @data/2');
  await site.broker.nodes[2]!.start();
  await writeAll('after');
  for (const { partition, topic } of all)
    expect(await site.read(topic, partition)).toEqual(['before', 'between', 'after']);
  await site.stop();
  for (const name of ['one', 'two']) {
    await run(`restore @backup @${name}`);
    expect(await run(`recover @${name} --lost 0,1 --yes`)).toContain('Recovered');
    const alone = await start(name, { config: { 'node.id': 2 } });
    await clients.refreshMetadata(alone.cluster, all.slice(3), true);
    clients.producerWith(await requestProducerId(alone.cluster));
    await alone.stop();
  }
});

test('a broker issues no producer id below its floor, although that of the controller is lower', async () => {
  const { broker, cluster, create } = await start('data', { nodes: 3 });
  await broker.nodes[2]!.stop();
  // This waits until another node is the controller.
  await create('t', 1, 2);
  await saveIdFloors(path('data/2'), { ...NO_FLOORS, producerId: 1e9 });
  await broker.nodes[2]!.start();
  const request = { transactionalId: null, transactionTimeoutMs: 60_000 };
  const issued = await cluster.retrying(async () => {
    await cluster.describe([]);
    const { errorCode, producerId } = await (await cluster.broker(2)).send(producerIdExchange, request);
    check(errorCode, 'InitProducerId');
    return producerId;
  });
  expect(issued).toBeGreaterThanOrEqual(1e9);
});

test('no member survives the restore of a volume snapshot, even of restored data, but all survive a restart', async () => {
  const members = new Members();
  let site = await start('0');
  for (const count of [1, 2]) {
    await members.join(site.cluster);
    await site.stop();
    site = await start(`${count - 1}`);
    await members.expect(site.cluster, 'NONE');
    await site.stop();
    await run(`restore @${count - 1} @${count}`);
    site = await start(`${count}`);
    await members.expect(site.cluster, 'UNKNOWN_MEMBER_ID');
  }
});

test('the advice for an unreadable mark begins with the harmless remedy, and says what deleting it risks', () => {
  mkdirSync(path('store/states'), { recursive: true });
  writeFileSync(path('store/states/rewound.json'), '{');
  expect(() => readRewindMark(path('store'))).toThrow(/intact copy.*delete it.*ids that they still use/);
});
