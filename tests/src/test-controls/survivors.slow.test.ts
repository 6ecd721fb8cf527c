// Real clients that outlive `reset` and `restore`. `npm run sim -- controls` covers random sequences and clusters.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel, type Producer } from 'kafkajs';
import { Broker } from '../../../src/embedded';
import { ID_FLOORS_PATH } from '../../../src/host/id-floors';
import { MovedTime } from '../../../src/test-controls/moved-time';

const seed = [{ topic: 'orders' }];
const config = { 'journal.file.bytes': 1_048_576, 'transaction.state.log.num.partitions': 1 };
let directory: string;
let broker: Broker;
let producers: Producer[];

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-'));
  producers = [];
});
afterEach(async () => {
  await Promise.all(producers.map((producer) => producer.disconnect()));
  await broker.stop();
  rmSync(directory, { recursive: true });
});

async function connect(options: Parameters<Kafka['producer']>[0]): Promise<Producer> {
  const client = { logLevel: logLevel.NOTHING, connectionTimeout: 60_000 };
  const kafka = new Kafka({ brokers: [broker.bootstrapServers], ...client });
  const producer = kafka.producer({ retry: { initialRetryTime: 10, retries: 10 }, ...options });
  producers.push(producer);
  await producer.connect();
  return producer;
}

/** Returns the offset of the record. */
async function send(producer: Pick<Producer, 'send'>): Promise<number> {
  const [result] = await producer.send({ topic: 'orders', messages: [{ value: 'v' }] });
  return Number(result!.baseOffset);
}

describe.each(['memory', 'a directory'])('in %s', (where) => {
  beforeEach(async () => {
    const storage = where === 'memory' ? where : { directory };
    broker = await Broker.start({ storage, config, seed, log: 'silent' });
  });

  test('an idempotent producer continues beside new ones', async () => {
    const survivor = await connect({ idempotent: true });
    await broker.test.reset();
    expect([await send(await connect({ idempotent: true })), await send(survivor)]).toEqual([0, 1]);
    await broker.test.snapshot('two records');
    await send(survivor);
    await broker.test.restore('two records');
    expect([await send(survivor), await send(survivor)]).toEqual([2, 3]);
  });

  test('a transactional producer continues, but cannot commit a transaction that has lost its records', async () => {
    const survivor = await connect({ transactionalId: 'cashier', idempotent: true });
    await broker.test.reset();
    const whole = await survivor.transaction();
    expect(await send(whole)).toBe(0);
    await whole.commit();
    const interrupted = await survivor.transaction();
    await send(interrupted);
    await broker.test.reset();
    await expect(send(interrupted)).rejects.toMatchObject({ type: 'INVALID_PRODUCER_EPOCH' });
    await expect(interrupted.commit()).rejects.toMatchObject({ type: 'INVALID_PRODUCER_EPOCH' });
  });

  test.each([
    ['failing', 'reset'],
    ['full', 'restore'],
  ] as const)('a %s disk rejects the next record, and %s succeeds', async (disk, command) => {
    await broker.test.snapshot('empty');
    const producer = await connect({ retry: { retries: 0 } });
    broker.test.fault({ disk });
    await expect(send(producer)).rejects.toThrow('Disk error');
    await broker.test[command]('empty');
    broker.test.removeFault();
    expect(await send(await connect({}))).toBe(0);
  });

  test.each(['active', 'removed'])(
    'the broker stops after a disk failure whose fault is %s',
    async (state) => {
      const producer = await connect({ retry: { retries: 0 } });
      broker.test.fault({ disk: 'failing' });
      await expect(send(producer)).rejects.toThrow('Disk error');
      if (state === 'removed') broker.test.removeFault();
      await expect(broker.stop()).resolves.toBeUndefined();
    },
  );
});

test('producer ids do not repeat after a reset and a restart, and a damaged record of them is reported', async () => {
  broker = await Broker.start({ storage: { directory }, config, seed });
  const options = { storage: { directory }, config, port: broker.port };
  const survivor = await connect({ idempotent: true });
  await broker.test.reset();
  await broker.stop();
  broker = await Broker.start(options);
  expect([await send(await connect({ idempotent: true })), await send(survivor)]).toEqual([0, 1]);
  await broker.stop();
  writeFileSync(join(directory, ID_FLOORS_PATH), '{}');
  await expect(Broker.start(options)).rejects.toThrow(`cannot read ${ID_FLOORS_PATH}`);
});

test('a year on an idle broker runs a few timers, which delete its records and offsets', async () => {
  const data = [
    ...seed,
    { topic: 'orders', value: 'v' },
    { group: 'shipping', topic: 'orders', partition: 0, offset: 1 },
  ];
  broker = await Broker.start({ seed: data });
  const explainGroup = async (): Promise<string> => (await broker.test.explain({ group: 'shipping' })).join();
  expect(await explainGroup()).toContain('committed 1');
  const timers = jest.spyOn(MovedTime.prototype, 'runNext');
  await broker.test.advance('365d');
  const { length } = timers.mock.calls;
  timers.mockRestore();
  expect(length).toBeLessThan(30);
  expect((await broker.test.explain({ topic: 'orders' })).join()).toContain('offsets 1 to 1');
  expect(await explainGroup()).not.toContain('committed 1');
});
