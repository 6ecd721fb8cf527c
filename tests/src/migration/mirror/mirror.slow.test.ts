import { pbkdf2Sync } from 'node:crypto';
import { mkdtempSync, readdirSync, readFileSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describeFeatures } from '../../../../src/client/admin/features';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { alterCredentials } from '../../../../src/client/admin/quotas';
import {
  alterTopic,
  createPartitions,
  createTopics,
  deleteRecords,
  deleteTopics,
  describeTopicConfig,
} from '../../../../src/client/admin/topics';
import { requestProducerId } from '../../../../src/client/produce/send-batch';
import { TransactionSession } from '../../../../src/client/produce/transaction-session';
import { clientSecurity } from '../../../../src/client/security';
import { saveClone } from '../../../../src/migration/clone/save';
import { PartitionReader } from '../../../../src/migration/common/partition-reader';
import { exportKafka, importKafka } from '../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { recordDifference } from '../../../../src/migration/mirror/admin/control';
import { openTransaction } from '../../../support/admin-broker';
import { certificatePath } from '../../../support/certificates';
import { freePort } from '../../../support/ports';
import { securedListener } from '../../../support/secured-listener';
import { SequencedProducer } from '../../../support/surviving-clients';
import { waitUntil } from '../../../support/wait';
import { producerOf, read, type Site, Sites, write } from './clusters';

const sites = new Sites();
let directory: string;

beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), 'pyralog-mirror-'));
});
afterEach(async () => {
  await sites.stop();
  rmSync(directory, { recursive: true });
});

const eventually = (what: string, check: () => Promise<void>) =>
  waitUntil(what, () => check().then(() => true), { intervalMs: 50 });
const settingOf = async ({ client }: Site, topic: string, key: string) =>
  (await describeTopicConfig(client, topic)).find((one) => one.key === key)?.value;
const create = ({ client }: Site, name: string, configs: Record<string, string> = {}) =>
  createTopics(client, [{ name, partitions: 1, replicationFactor: 1, configs: Object.entries(configs) }]);

/** `orders` starts inside a batch, and ends with an aborted and an open transaction. `users` has compaction holes. */
async function fill(source: Site) {
  const { broker, client } = source;
  await create(source, 'orders', { 'retention.ms': '86400000' });
  await write(source, 'orders', 'a=1', 'b=2', 'c=3');
  await deleteRecords(client, await client.topic('orders'), new Map([[0, 1]]));
  await openTransaction(client, 'first', 'orders');
  // A new producer with its id aborts it.
  await TransactionSession.open(client, 'first', 60_000);
  await eventually('the marker', async () => expect(await read(source, 'orders')).toBe('1..5 1:b=2 2:c=3'));
  await create(source, 'users', { 'cleanup.policy': 'compact' });
  for (const record of ['x=1', 'y=1', 'x=2', 'x=3']) await write(source, 'users', record);
  await broker.test.compact('users');
  await commitOffsets(client, 'shop', [{ topic: 'orders', partition: 0, offset: 2, metadata: 'note' }]);
  return openTransaction(client, 'second', 'orders');
}

const SHOP = [{ topic: 'orders', partition: 0, offset: 2, metadata: 'note', leaderEpoch: -1 }];

describe('mirror', () => {
  test("a local transaction ends although the source has an open one with its producer's id", async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    await create(source, 'orders');
    await create(here, 'local');
    const open = await openTransaction(source.client, 'old', 'orders');
    const mistaken = await TransactionSession.open(here.client, 'new', 60_000);
    expect(mistaken.producerId).toBe(open.producerId);
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    const copied = () => read(here, 'orders', 'read_uncommitted');
    await eventually('the copy', async () => expect(await copied()).toBe('0..1 0:=v'));
    await mistaken.include({ topic: 'orders', partition: 0 });

    // The next producer with this id aborts that transaction.
    await (await openTransaction(here.client, 'new', 'local')).commit();
    expect(await copied()).toBe('0..1 0:=v');
    await open.commit();
    await eventually('the commit', async () => expect(await read(here, 'orders')).toBe('0..2 0:=v'));
  });

  test('a failed start of a running mirror says that its settings were replaced', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    const [right, wrong] = [source.broker.bootstrapServers, `127.0.0.1:${await freePort()}`];
    const start = (servers: string) => here.run(`mirror start old --source ${servers}`);
    expect(await start(right)).toContain('copies 0 partitions');
    expect(await start(wrong)).toContain(
      `It had no topics, and is removed; the previous source was ${right}`,
    );
    await create(source, 'orders');
    expect(await start(right)).toContain('copies 1 partition');
    const printed = await start(wrong);
    expect(printed).toMatch(/Mirror old keeps trying: Cannot reach .*\nexit 1/);
    expect(printed).toContain(`The new settings are stored; the previous source was ${right}.`);
    expect(await here.run('mirror status old')).toContain(`source ${wrong}`);
    expect(await start(wrong)).toContain('The new settings are stored. ');
    expect(await start(right)).toContain('is started, and copies 1 partition');
  }, 60_000);

  test('follows a source with TLS and SASL, rejects writes, and is promoted once the source stands still', async () => {
    const settings = new Map(
      Object.entries({
        'security.protocol': 'SASL_SSL',
        'sasl.mechanism': 'PLAIN',
        'ssl.truststore.location': certificatePath('ca'),
      }),
    );
    const source = await sites.start(
      { config: securedListener },
      await clientSecurity(settings, null, { user: 'alice', password: 'secret' }),
    );
    const here = await sites.start();
    here.broker.test.record();
    const open = await fill(source);
    const options = `--source ${source.broker.bootstrapServers} --source-ca ${certificatePath('ca')} --source-sasl alice --source-sasl-mechanism PLAIN --source-password-file ${directory}/password`;
    writeFileSync(`${directory}/password`, 'wrong-secret');
    expect(await here.run(`mirror start old ${options}`)).toMatch(
      /Mirror old was not started: .*Authentication failed.*\nexit 1/,
    );
    const anonymous = options.split(' --source-sasl ')[0];
    expect(await here.run(`mirror start old ${anonymous}`)).toContain('or --source-sasl USER');
    expect(await here.run('mirror status')).toBe('There are no mirrors\n');
    writeFileSync(`${directory}/password`, 'secret');
    expect(await here.run(`mirror start old ${options}`)).toContain(
      'Mirror old is started, and copies 2 partitions',
    );
    expect(await here.run(`mirror verify old ${options}`)).toContain(
      'No difference in 2 partitions and 1 group',
    );
    expect(await here.run(`mirror verify old ${anonymous}`)).toContain('SASL_SSL (--source-sasl USER)');
    expect(await read(here, 'orders')).toBe('1..5 1:b=2 2:c=3');
    expect(await read(here, 'orders', 'read_uncommitted')).toBe('1..6 1:b=2 2:c=3 3:=v 5:=v');
    expect(await read(here, 'users')).toBe('0..4 1:y=1 3:x=3');
    expect(await committedOffsets(here.client, 'shop')).toEqual(SHOP);
    expect(
      `${await here.run('mirror status --json')} ${here.log} ${JSON.stringify(here.broker.test.recorded())}`,
    ).not.toContain('secret');

    await expect(write(here, 'orders', 'd=4')).rejects.toThrow(
      /read-only while mirror old copies it.*POLICY_VIOLATION/,
    );
    await expect(
      alterTopic(here.client, 'orders', [{ operation: 'set', key: 'retention.ms', value: '1' }]),
    ).rejects.toThrow('change it there');
    await expect(
      alterTopic(here.client, 'orders', [{ operation: 'delete', key: 'mirror.name', value: null }]),
    ).rejects.toThrow('Only pyralog mirror');
    await expect(createPartitions(here.client, 'orders', 5)).rejects.toThrow('add them there');
    expect((await create(here, 'stolen', { 'mirror.name': 'old' }))[0]!.error?.message).toContain(
      'Only pyralog mirror',
    );
    expect(await here.run('transaction hanging --idle 0 --abort')).not.toMatch(/orders|exit/);
    expect(await here.run('mirror promote old --wait-ms 0')).toMatch(
      /not promoted after 0 ms: orders-0 has an open transaction.*\nexit 1/,
    );

    await open.commit();
    await createPartitions(source.client, 'orders', 2);
    await alterTopic(source.client, 'orders', [{ operation: 'set', key: 'retention.ms', value: '-1' }]);
    await commitOffsets(source.client, 'shop', [{ topic: 'orders', partition: 0, offset: 1 }]);
    await eventually('the marker', async () => expect(await read(source, 'orders')).toMatch(/^1\.\.7 /));
    expect(await here.run('mirror promote old --quiet-ms 0')).toContain(
      'clients can write to its 3 partitions',
    );
    expect([
      await settingOf(here, 'orders', 'retention.ms'),
      await settingOf(here, 'orders', 'mirror.name'),
    ]).toEqual(['-1', undefined]);
    expect(await committedOffsets(here.client, 'shop')).toMatchObject([{ offset: 1 }]);
    await write(here, 'orders', 'd=4', 'e=5', 'f=6');
    expect(await read(here, 'orders')).toBe('1..10 1:b=2 2:c=3 5:=v 7:d=4 8:e=5 9:f=6');
    await write(source, 'users', 'z=1');
    expect(await here.run(`mirror verify old ${options}`)).toMatch(
      /users-0: the source ends at offset 5, after the copy \(4\)\n1 difference in 3 partitions.*\nexit 1/,
    );
  });

  test('is not promoted with a known difference, and verify names what has changed since the promotion', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    const at = { topic: 'orders', partition: 0 };
    await create(source, 'orders');
    await write(source, 'orders', 'a=1', 'b=2');
    await commitOffsets(source.client, 'shop', [{ ...at, offset: 1 }]);
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    await recordDifference(here.client, 'old', at, 'a batch differs');
    expect(await here.run('mirror promote old --quiet-ms 0')).toMatch(/orders-0: a batch differs.*\nexit 1/);
    expect(await here.run('mirror verify old')).not.toMatch(/higher here|exit 1/);
    expect(await here.run('mirror promote old --quiet-ms 0')).toContain('Mirror old is promoted');
    await commitOffsets(here.client, 'shop', [{ ...at, offset: 2 }]);
    await createPartitions(source.client, 'orders', 2);
    await create(source, 'later');
    const output = await here.run('mirror verify old');
    expect(output).toContain('Not compared: the offsets of shop, which are higher here');
    expect(output).toContain('orders: the source has 2 partitions, and the copy 1');
    expect(output).toMatch(/later: the source has 1 partition, and the copy 0.*exit 1/s);
  });

  test('authenticates with SCRAM and a client certificate, and names a missing certificate', async () => {
    const config = {
      ...securedListener,
      'ssl.truststore.location': certificatePath('ca'),
      'listener.name.sasl_ssl.ssl.client.auth': 'required',
    };
    const settings = new Map(
      Object.entries({
        'security.protocol': 'SASL_SSL',
        'sasl.mechanism': 'PLAIN',
        'ssl.truststore.location': certificatePath('ca'),
        'ssl.keystore.location': certificatePath('alice'),
      }),
    );
    const source = await sites.start(
      { config },
      await clientSecurity(settings, null, { user: 'alice', password: 'secret' }),
    );
    const salt = Buffer.from('salt');
    const bob = {
      name: 'bob',
      mechanism: 2,
      iterations: 4096,
      salt,
      saltedPassword: pbkdf2Sync('hidden', salt, 4096, 64, 'sha512'),
    };
    await alterCredentials(source.client, { deletions: [], upsertions: [bob] });
    await create(source, 'orders');
    await write(source, 'orders', 'a=1');
    const here = await sites.start();
    writeFileSync(`${directory}/password`, 'hidden');
    const start = `mirror start old --source ${source.broker.bootstrapServers} --source-ca ${certificatePath('ca')} --source-sasl bob --source-password-file ${directory}/password`;
    expect(await here.run(start)).toMatch(
      /Mirror old was not started: \S+ TLS failed: .*certificate required\nexit 1/,
    );
    expect(await here.run(`${start} --source-cert ${certificatePath('bob')}`)).toContain(
      'copies 1 partition',
    );
    await eventually('the copy', async () => expect(await read(here, 'orders')).toBe('0..1 0:a=1'));
    expect(await here.run('mirror status --json')).not.toMatch(/hidden|PRIVATE KEY/);
    const { features } = await describeFeatures(await here.client.any());
    expect(features).toContainEqual({
      name: 'pyralog.mirror.version',
      minVersion: 0,
      maxVersion: 1,
      level: 1,
    });
  });

  test('after an export, the first batch of a running producer is no duplicate of a copied one', async () => {
    const [dataDirectory, exported, imported] = ['data', 'exported', 'imported'].map((name) =>
      join(directory, name),
    ) as [string, string, string];
    const [source, here] = [
      await sites.start(),
      await sites.start({ storage: { directory: dataDirectory } }),
    ];
    await create(source, 'orders');
    for (const record of ['a=1', 'b=2']) await write(source, 'orders', record);
    // The broker now holds a block of low ids.
    await requestProducerId(here.client);
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    expect(await here.run('mirror promote old --quiet-ms=100')).toContain('is promoted');
    const producer = new SequencedProducer(await requestProducerId(here.client));
    await sites.stop();
    const reporter = { warn: () => {}, progress: () => {} };
    await exportKafka({ directories: [dataDirectory], to: exported }, reporter);
    await importKafka({ directories: [exported], dataDirectory: imported }, reporter);
    const back = await sites.start({ storage: { directory: imported } });
    await producer.send(back.client, { topic: 'orders', partition: 0 }, 'c', '3');
    expect(await read(back, 'orders')).toBe('0..3 0:a=1 1:b=2 2:c=3');
  });

  test('lets the registry serve a copied _schemas read-only, and continue its ids after the promotion', async () => {
    const [source, here] = [await sites.start({ registry: true }), await sites.start({ registry: true })];
    const register = async ({ broker }: Site, subject: string, type: string) => {
      const [headers, body] = [
        { 'content-type': 'application/json' },
        JSON.stringify({ schema: `"${type}"` }),
      ];
      return (
        await fetch(`${broker.registryUrl}/subjects/${subject}/versions`, { method: 'POST', headers, body })
      ).json();
    };
    const serves = (...subjects: string[]) =>
      eventually('the schemas', async () =>
        expect(await (await fetch(`${here.broker.registryUrl}/subjects`)).json()).toEqual(subjects),
      );
    await register(source, 'erased', 'int');
    await register(source, 'first', 'string');
    for (const query of ['', '?permanent=true'])
      await fetch(`${source.broker.registryUrl}/subjects/erased${query}`, { method: 'DELETE' });
    await source.broker.test.compact('_schemas');
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    await serves('first');
    expect(await register(here, 'first', 'string')).toMatchObject({ id: 2 });
    expect(await register(here, 'own', 'long')).toEqual({
      error_code: 42205,
      message: expect.stringContaining('read-only while mirror old copies _schemas'),
    });
    expect((await deleteTopics(here.client, ['_schemas']))[0]!.error?.message).toContain('cannot be deleted');
    await register(source, 'second', 'float');
    await serves('first', 'second');
    expect(await here.run('mirror promote old --quiet-ms 0')).toContain('is promoted');
    expect(await register(here, 'own', 'long')).toMatchObject({ id: 4 });
    expect((await deleteTopics(here.client, ['_schemas']))[0]!.error?.message).toContain('cannot be deleted');
  });

  test('stops partitions whose source was truncated or created again, and a forced promotion aborts transactions', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    await fill(source);
    await source.broker.test.snapshot('before');
    await write(source, 'users', 'z=1');
    await here.run(`mirror start old --source ${source.broker.bootstrapServers} --groups=`);
    await eventually('the copy', async () =>
      expect(await read(here, 'users')).toBe('0..5 1:y=1 3:x=3 4:z=1'),
    );
    const shows = (pattern: RegExp) =>
      eventually(String(pattern), async () => expect(await here.run('mirror status old')).toMatch(pattern));
    await source.broker.test.restore('before');
    await shows(/users-0: the source was truncated: it ends at offset 4, and the copy at 5\n.*exit 1/s);
    await write(source, 'users', 'z=other');
    await deleteTopics(source.client, ['orders']);
    await create(source, 'orders');
    await shows(
      /orders-0: the topic was created again.*users-0: the source was truncated and written again/s,
    );
    expect(await here.run(`mirror verify old --timeout 30000`)).toContain(
      'users-0: the batch at offset 4 differs',
    );
    await deleteTopics(here.client, ['users']);
    await eventually('a new copy', async () =>
      expect(await read(here, 'users')).toBe('0..5 1:y=1 3:x=3 4:z=other'),
    );
    await eventually('the transaction', async () =>
      expect(await read(here, 'orders', 'read_uncommitted')).toMatch(/5:=v$/),
    );
    expect(await here.run('mirror promote old --force')).toContain('Open transactions were aborted');
    expect(await read(here, 'orders')).toBe('1..7 1:b=2 2:c=3');
  });

  test('stops a compacted partition whose source was compacted during a pause beyond delete.retention.ms', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    await create(source, 'users', { 'cleanup.policy': 'compact' });
    await write(source, 'users', 'x=1');
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    await eventually('the copy', async () => expect(await read(here, 'users')).toBe('0..1 0:x=1'));
    const shows = (text: string) =>
      eventually(text, async () => expect(await here.run('mirror status old')).toContain(text));
    source.broker.test.fault({ api: 'Fetch', error: 'NOT_LEADER_OR_FOLLOWER' });
    await shows('waiting');
    for (const record of ['y=1', 'y=2']) await write(source, 'users', record);
    await source.broker.test.compact('users');
    await here.broker.test.advance(25 * 3_600_000);
    source.broker.test.removeFault();
    await shows('deletions may be missing');
    expect(await read(here, 'users')).toBe('0..1 0:x=1');
  });

  test('starts without a failure if a problem of the first round passes', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    await create(source, 'orders');
    source.broker.test.fault({ api: 'DescribeConfigs', error: 'UNKNOWN_TOPIC_OR_PARTITION', times: 2 });
    expect(await here.run(`mirror start old --source ${source.broker.bootstrapServers} --groups=`)).toMatch(
      /^! Waiting: Settings of topic orders.*\nMirror old is started, and copies 1 partition.*\n$/,
    );
  });

  test('names groups that the source hides, and copies the others', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    await fill(source);
    await commitOffsets(source.client, 'foreign', [{ topic: 'orders', partition: 0, offset: 1 }]);
    source.broker.test.fault({ api: 'OffsetFetch', group: 'foreign', error: 'GROUP_AUTHORIZATION_FAILED' });
    const start = `mirror start old --source ${source.broker.bootstrapServers} --groups`;
    expect(await here.run(`${start} none-*`)).toContain('No group of the source has offsets');
    expect(await here.run(`${start} *,typo`)).toMatch(
      /Group foreign: the source does not allow.*Group typo: the source has no such group.*exit 1/s,
    );
    await eventually('the offsets', async () =>
      expect(await committedOffsets(here.client, 'shop')).toEqual(SHOP),
    );
    expect(await here.run('mirror promote old --wait-ms 0')).toContain(
      'not promoted after 0 ms: Group foreign',
    );
  });

  test('moves in stages, does not promote a pattern without a match, and can be removed', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    for (const topic of ['first', 'second']) await create(source, topic);
    const start = (name: string, topics: string) =>
      here.run(`mirror start ${name} --source ${source.broker.bootstrapServers} --topics ${topics}`);
    expect(await start('one', 'fir.*')).toContain('Patterns that match no topic (only * is special): fir.*');
    expect(await here.run('mirror promote one --wait-ms 0')).toContain('it selects no topic');
    expect(await here.run('mirror verify one')).toMatch(/has no topics.*exit 1/s);
    await start('one', 'first');
    expect(await here.run('mirror remove one')).toContain('promote it first');
    await here.run('mirror promote one --force');
    expect(await start('one', '*')).toContain('Mirror one is promoted: choose another name');
    expect(await start('rest', '*')).toContain('is started, and copies 1 partition.');
    expect(await here.run('mirror remove one')).toBe('Mirror one is removed\n');
    expect(await start('rest', '*')).toMatch(/started with problems.*first already exists here.*exit 1/s);
  });

  test('waits while the disk is full, is not promoted meanwhile, and continues', async () => {
    const [source, here] = [await sites.start(), await sites.start()];
    await create(source, 'orders');
    await write(source, 'orders', 'a=1');
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    await eventually('the copy', async () => expect(await read(here, 'orders')).toBe('0..1 0:a=1'));
    here.broker.test.fault({ disk: 'full' });
    await write(source, 'orders', 'b=2');
    await eventually('the problem', async () =>
      expect(await here.run('mirror promote old --wait-ms 0')).toMatch(
        /orders-0: cannot write here: .*(?:full|space)/,
      ),
    );
    here.broker.test.removeFault();
    await eventually('the rest', async () => expect(await read(here, 'orders')).toBe('0..2 0:a=1 1:b=2'));
  });

  test('counts a producer once against max.producer.memory.bytes, however many batches it has', async () => {
    const [source, here] = [
      await sites.start(),
      await sites.start({ config: { 'max.producer.memory.bytes': 10_000 } }),
    ];
    await create(source, 'orders');
    const producer = await producerOf(source, 'orders');
    for (let count = 0; count < 20; count++)
      await producer.write([{ timestamp: Date.now(), key: null, value: null }]);
    await here.run(`mirror start old --source ${source.broker.bootstrapServers}`);
    await eventually('the copy', async () => expect(await read(here, 'orders')).toMatch(/^0\.\.20 /));
  });
});

describe('clone', () => {
  test('fails if its source is truncated, written again or created again meanwhile', async () => {
    const source = await sites.start();
    await create(source, 'orders');
    await source.broker.test.snapshot('empty');
    const rewrite = async (...records: string[]): Promise<void> => {
      await source.broker.test.restore('empty');
      for (const record of records) await write(source, 'orders', record);
    };
    const readAcross = async (...records: string[]) => {
      await rewrite('a=1', 'b=1');
      const responses = new PartitionReader(source.client, { topic: 'orders', partition: 0 }).read(0, 2, {
        sizeBytes: 1,
      });
      await responses.next();
      await rewrite(...records);
      // The test controls reject a client's old position until it has read from a valid one. Kafka would not.
      if (records.length > 0)
        await new PartitionReader(source.client, { topic: 'orders', partition: 0 }).read(0, 2, {}).next();
      return responses.next();
    };
    await expect(readAcross()).rejects.toThrow('orders-0, offset 1: the partition was truncated');
    await expect(readAcross('a=2', 'b=2')).rejects.toThrow('orders-0 was truncated and written again');
    const rangeOf = async (): Promise<null> => {
      await deleteTopics(source.client, ['orders']);
      await create(source, 'orders');
      return null;
    };
    const options = { topics: ['orders'], groups: [], rangeOf, registry: null, warn() {} };
    await expect(saveClone(source.client, join(directory, 'clone'), options)).rejects.toThrow(
      'orders was created again',
    );
    expect(readdirSync(directory)).toEqual([]);
  });

  test('loads with its offsets, settings and groups, also into a cluster, and leaves the source as it was', async () => {
    const source = await sites.start();
    await fill(source);
    source.broker.test.record();
    const seed = join(directory, 'all');
    expect(await source.run(`clone * --to ${seed}`)).toContain(
      'Cloned 2 topics, 5 records, 1 group, 0 schemas',
    );
    const apis = new Set(
      source.broker.test.recorded().flatMap((line) => (line as { api?: string }).api ?? []),
    );
    expect(
      [...apis].filter(
        (api) => !/^(?:ApiVersions|Metadata|List\w+|Describe\w+|\w*Fetch|FindCoordinator)$/.test(api),
      ),
    ).toEqual([]);
    expect(apis).toContain('Fetch');
    for (const nodes of [1, 3]) {
      const here = await sites.start({ seed, nodes });
      expect(await read(here, 'orders', 'read_uncommitted')).toBe('1..5 1:b=2 2:c=3 3:=v');
      expect(await read(here, 'users')).toBe('0..4 1:y=1 3:x=3');
      expect([
        await settingOf(here, 'users', 'cleanup.policy'),
        await settingOf(here, 'orders', 'retention.ms'),
      ]).toEqual(['compact', '-1']);
      expect(await committedOffsets(here.client, 'shop')).toEqual(SHOP);
      // With the id and the sequence of the first producer of the source.
      await write(here, 'orders', 'd=4', 'e=5', 'f=6');
      expect(await read(here, 'orders')).toBe('1..8 1:b=2 2:c=3 5:d=4 6:e=5 7:f=6');
    }
  });

  test('of a time range has the records of that time at their offsets', async () => {
    const source = await sites.start();
    await create(source, 'orders');
    const producer = await producerOf(source, 'orders');
    for (const hours of [5, 3, 1])
      await producer.write([
        { timestamp: Date.now() - hours * 3_600_000, key: null, value: Buffer.from(`${hours}h`) },
      ]);
    const seed = join(directory, 'range');
    await source.run(`clone orders --from @-4h --until @-2h --to ${seed}`);
    expect(await read(await sites.start({ seed }), 'orders')).toBe('1..2 1:=3h');
  });

  test('of a range ends its transactions as the source did, and has the schemas that its records name', async () => {
    const schemas = [7, 8].map((id) => ({ subject: `s${id}`, id, schema: id === 7 ? '"string"' : '"long"' }));
    const framed = { topic: 'typed', offset: 2 ** 30, value: Buffer.from([0, 0, 0, 0, 7, 0]) };
    const source = await sites.start({ registry: true, seed: [...schemas, framed] });
    const open = await fill(source);
    await write(source, 'orders', 'd=4');
    await open.commit();
    await eventually('the marker', async () => expect(await read(source, 'orders')).toMatch(/^1\.\.8 /));
    const [part, typed] = [join(directory, 'part'), join(directory, 'typed')];
    expect(await source.run(`clone orders users --from 3 --until 6 --to ${part}`)).toContain(
      'users is compacted, so it is copied whole',
    );
    const first = await sites.start({ seed: part });
    expect([await read(first, 'orders'), await read(first, 'users')]).toEqual([
      '3..7 5:=v',
      '0..4 1:y=1 3:x=3',
    ]);
    expect(await committedOffsets(first.client, 'shop')).toMatchObject([{ offset: 3 }]);
    expect(await source.run(`clone typed --to ${typed} -r ${source.broker.registryUrl}`)).toContain(
      '1 schema',
    );
    const second = await sites.start({ seed: typed, registry: true });
    expect(await read(second, 'typed')).toMatch(/^1073741824\.\.1073741825 1073741824:/);
    expect(await (await fetch(`${second.broker.registryUrl}/schemas/ids/7/versions`)).json()).toEqual([
      { subject: 's7', version: 1 },
    ]);
  });

  test('names what is wrong with a command or a folder, and keeps records that are already there', async () => {
    const source = await sites.start();
    await fill(source);
    const seed = join(directory, 'clone');
    expect(await source.run(`clone nothing --to ${seed}`)).toContain('The source has no topic nothing');
    expect(await source.run(`clone users,__consumer_offsets --to ${seed}`)).toContain(
      ': __consumer_offsets is an internal topic',
    );
    expect(readdirSync(directory)).toEqual([]);
    await commitOffsets(source.client, 'cache', [{ topic: 'users', partition: 0, offset: 3 }]);
    await source.run(`clone users --to ${seed}`);
    expect(await source.run(`clone users --to ${seed}`)).toContain('already exists');
    const storage = { directory: join(directory, 'data') };
    await sites.start({ storage, seed: [{ topic: 'users', key: 'own', value: '1' }] });
    await sites.stop();
    const here = await sites.start({ storage, seed });
    expect([await read(here, 'users'), here.log.join()]).toEqual([
      '0..1 0:own=1',
      expect.stringContaining('users-0 has other records'),
    ]);
    expect(await committedOffsets(here.client, 'cache')).toEqual([]);
    await expect(sites.start({ seed: directory })).rejects.toThrow('has no clone.json');
    const segment = join(seed, 'users-0', '00000000000000000000.log');
    const intact = readFileSync(segment);
    for (const [position, value, cause] of [
      [intact.length - 2, 0x7f, /users-0.*checksum/],
      [16, 3, /users-0.*(?:format|version) 3/],
    ] as const) {
      writeFileSync(segment, Buffer.from(intact).fill(value, position, position + 1));
      await expect(sites.start({ seed })).rejects.toThrow(cause);
    }
    truncateSync(segment, 70);
    await expect(sites.start({ seed })).rejects.toThrow(
      /users-0: its files have 70 bytes, but \d+ were cloned/,
    );
  });
});
