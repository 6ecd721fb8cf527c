import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { baseOffsetOf } from '../../../../protocol/batch';
import { aclCommand } from '../../../../src/cli/commands/acl';
import { alterConfigs } from '../../../../src/client/admin/configs';
import { commitOffsets, committedOffsets } from '../../../../src/client/admin/groups';
import { setPassword } from '../../../../src/client/admin/passwords';
import { requestReport } from '../../../../src/client/admin/reports';
import { deleteRecords, deleteTopics } from '../../../../src/client/admin/topics';
import { requestProducerId } from '../../../../src/client/produce/send-batch';
import { TransactionSession } from '../../../../src/client/produce/transaction-session';
import { ResourceType } from '../../../../src/config/config-entry';
import { withoutCompaction } from '../../../../src/migration/backup/hold';
import { metadataOf, readBackupManifest } from '../../../../src/migration/backup/manifest';
import { intactBatches } from '../../../../src/migration/backup/salvage';
import { runCommand } from '../../../support/admin-broker';
import { damageLargest, useSites } from '../../../support/backup-sites';
import { SequencedProducer } from '../../../support/surviving-clients';
import { waitUntil } from '../../../support/wait';

const { path, run, start } = useSites();

test('backup and restore count a single log in the singular', async () => {
  const { address, create } = await start('data');
  await create('t', 1);
  expect(await run(`backup @one -b ${address}`)).toBe('1 log with 0 bytes is copied and verified\n');
  expect(await run('restore @one @new')).toContain('verified: 1 log with 0 bytes\n');
  await create('u', 1);
  expect(await run(`backup @two -b ${address}`)).toBe('2 logs with 0 bytes are copied and verified\n');
});

test('nodes that are restored one at a time form a cluster with equal replicas', async () => {
  const { address, cluster, create, write } = await start('data');
  await create('t', 2);
  await write('t', ['a']);
  await commitOffsets(cluster, 'g', [{ topic: 't', partition: 0, offset: 1 }]);
  const session = await TransactionSession.open(cluster, 'open', 60_000);
  await session.include({ topic: 't', partition: 0 });
  await new SequencedProducer(session).send(cluster, { topic: 't', partition: 0 }, 'key', 'aborted');
  await run(`backup @backup -b ${address}`);
  const restore = (to: string, options: string) => run(`restore @backup @${to} --nodes 4 ${options}`);
  for (const id of [0, 1, 2, 3])
    await restore(`new/${id}`, `--replication-factor 2 --only-node ${id} --restore-id x`);
  const site = await start('new', { nodes: 4 });
  expect(await site.read('t')).toEqual(['a']);
  expect(await committedOffsets(site.cluster, 'g')).toMatchObject([{ offset: 1 }]);
  expect(await run(`verify -b ${site.address}`)).toMatch(
    /^\d+ partitions with equal replicas\n\d+ bytes verified\n$/,
  );

  // A node with another incarnation belongs to another cluster.
  await restore('same', '--replication-factor 2 --only-node 0 --restore-id x');
  await restore('other-id', '--replication-factor 2 --only-node 0 --restore-id y');
  await restore('other-layout', '--only-node 0 --restore-id x');
  const isSameNode = (name: string) =>
    readFileSync(path(`${name}/identity`)).equals(readFileSync(path('new/0/identity')));
  expect(['same', 'other-id', 'other-layout'].filter(isSameNode)).toEqual(['same']);
  expect(await restore('none', '--only-node 4 --restore-id x')).toContain('no node 4, only 0, 1, 2, 3');
  expect(await restore('none', '--only-node 0')).toContain('need each other');
});

test('a backup of three busy brokers has whole transactions, and no group offset beyond its log', async () => {
  const { address, broker, cluster, create, stop } = await start('data', { nodes: 3 });
  await create('t', 3);
  await commitOffsets(cluster, 'g', [{ topic: 't', partition: 0, offset: 1e9 }]);
  const committed: string[] = [];
  let isOver = false;
  const writers = ['a', 'b'].map(async (id) => {
    const session = await TransactionSession.open(cluster, id, 60_000);
    const producer = new SequencedProducer(session);
    for (let count = 0; !isOver; count++) {
      for (const partition of [0, 1, 2]) {
        await session.include({ topic: 't', partition });
        await producer.send(cluster, { topic: 't', partition }, 'key', id + count);
      }
      await session.commit();
      committed.push(id + count);
    }
  });
  await waitUntil('some commits', () => committed.length > 4);
  const before = [...committed];
  // Whole transactions would fit between the reports of the brokers.
  broker.test.fault({ api: 'DescribeCluster', node: 1, delay: 150 });
  const output = await run(`backup @backup -b ${address}`);
  isOver = true;
  await Promise.all(writers);
  await stop();
  expect(output).toMatch(/copied and verified\n$/);
  expect(await run('restore @backup @new --nodes 2 --replication-factor 2')).toContain(
    'Group g had committed offset 1000000000',
  );
  const site = await start('new', { nodes: 2 });
  const values = (await site.read('t')).sort();
  expect(values).toEqual(expect.arrayContaining(before));
  for (const partition of [1, 2]) expect((await site.read('t', partition)).sort()).toEqual(values);
  expect((await committedOffsets(site.cluster, 'g'))[0]!.offset).toBeLessThanOrEqual(2 * values.length + 2);
  expect(site.broker.clusterId).toBe(broker.clusterId);
});

test('compaction, retention and the deletion of a topic during a backup leave it correct', async () => {
  const { address, broker, cluster, create, read, write } = await start('data');
  await create('table', 1, 1, 'compact');
  for (const topic of ['table', 'trimmed', 'replaced']) {
    if (topic !== 'table') await create(topic);
    await write(topic, ['1', '2']);
  }
  const fault = broker.test.fault({ api: 'Fetch', topic: 'table', error: 'NOT_LEADER_OR_FOLLOWER' });
  const output = run(`backup @backup -b ${address} --timeout 30000`);
  await broker.test.waitForFault(fault);
  await write('table', ['3']);
  await broker.test.compact('table');
  await deleteRecords(cluster, await cluster.topic('trimmed'), new Map([[0, 1]]));
  await deleteTopics(cluster, ['replaced']);
  await create('replaced');
  await write('replaced', ['x', 'y']);
  broker.test.removeFault();
  expect(await output).toMatch(/replaced was deleted during the backup.*\n.*verified\n$/);
  await broker.test.compact('table');
  expect(await read('table')).toEqual(['3']);
  await run('restore @backup @new');
  const site = await start('new');
  expect([await site.read('table'), await site.read('trimmed')]).toEqual([['1', '2'], ['2']]);
  expect((await site.cluster.describe(null)).topics).toHaveLength(2);
  const [node] = broker.nodes;
  await expect(withoutCompaction(cluster, () => node!.stop().then(() => node!.start()))).rejects.toThrow(
    'Run the backup again',
  );
});

test('a backup is incomplete if records that a group needs are deleted before they are copied', async () => {
  const { address, broker, cluster, create, write } = await start('data');
  const topics = ['queue', 'app-repartition'];
  const trim = async (topic: string, offset: number) =>
    deleteRecords(cluster, await cluster.topic(topic), new Map([[0, offset]]));
  for (const topic of topics) {
    await create(topic);
    await write(topic, ['0', '1', '2', '3']);
    await trim(topic, 1);
    for (const [group, offset] of Object.entries({ abandoned: 0, reading: 1, finished: 3 }))
      await commitOffsets(cluster, group, [{ topic, partition: 0, offset }]);
  }
  const fault = broker.test.fault({
    api: 'Fetch',
    topic: '__consumer_offsets',
    error: 'NOT_LEADER_OR_FOLLOWER',
  });
  const output = run(`backup @backup -b ${address} --timeout 30000`);
  await broker.test.waitForFault(fault);
  for (const topic of topics) await trim(topic, 3);
  broker.test.removeFault();
  expect(await output).toMatch(/The oldest records of queue-0 were deleted.*exit 1\n$/s);
  expect((await readBackupManifest(path('backup'))).problems).toEqual([
    expect.stringContaining('queue-0 lacks offsets 1 to 2, which group reading had yet to read'),
  ]);
});

test('a damaged batch does not keep the other topics from being saved and restored', async () => {
  const first = await start('data');
  for (const topic of ['logs', 'orders']) await first.create(topic);
  await first.write('orders', ['precious']);
  await first.write('logs', Array(3).fill('x'.repeat(150_000)));
  await first.stop();
  damageLargest(path('data'), '.data', 200_000);
  const { address } = await start('data');
  for (const [name, line] of [
    ['node', 'backup @data @node'],
    ['all', `backup @all -b ${address} --timeout 1500`],
  ] as const) {
    for (const command of [line, `backups verify @${name}`, `restore @${name} @new-${name}`])
      expect(await run(command)).toMatch(/logs-0.*exit 1\n$/s);
    expect(await (await start(`new-${name}`)).read('orders')).toEqual(['precious']);
  }
});

const large = (letters: string): string[] => [...letters].map((letter) => letter.repeat(150_000));
const initials = (values: readonly (string | null)[]): string => values.map((value) => value![0]).join('');

test('a backup continues after damaged batches and names their offsets, also after a restart', async () => {
  const first = await start('data');
  await first.create('t');
  await first.write('t', large('abcdefg'));
  await first.stop();
  for (const offset of [1, 3, 4, 6]) damageLargest(path('data'), '.data', offset * 150_000 + 50_000);
  for (const name of ['found', 'known']) {
    const { address, stop } = await start('data');
    expect(await run(`backup @${name} -b ${address} --timeout 1500`)).toMatch(
      /t-0 lacks offsets 1 to 1:.*offsets 3 to 4:.*offsets 6 to 6:.*exit 1\n$/s,
    );
    await stop();
    await run(`restore @${name} @new-${name}`);
    expect(initials(await (await start(`new-${name}`)).read('t'))).toBe('acf');
  }
});

test('the loss of an abort marker does not commit its records', async () => {
  const first = await start('data');
  const at = { topic: 't', partition: 0 };
  await first.create('t');
  for (const value of large('abc')) {
    const session = await TransactionSession.open(first.cluster, 'id', 60_000);
    await session.include(at);
    await new SequencedProducer(session).send(first.cluster, at, 'key', value);
    // The next session aborts the first transaction.
    if (value[0] !== 'a') await session.commit();
  }
  await waitUntil('the markers', async () => initials(await first.read('t')) === 'bc');
  await first.stop();
  damageLargest(path('data'), '.data', 150_145);
  expect(await run(`backup @backup -b ${(await start('data')).address} --timeout 1500`)).toMatch(
    /lacks offsets 1 to 1:.*offsets 0 to 2 are saved as aborted.*exit 1\n$/s,
  );
  await run('restore @backup @new');
  expect(initials(await (await start('new')).read('t'))).toBe('c');
});

test('a backup takes a damaged batch from another replica', async () => {
  const first = await start('data', { nodes: 2 });
  await first.create('t', 1, 2);
  await first.write('t', large('abc'));
  await first.stop();
  const { address, broker, cluster, write } = await start('data', { nodes: 2 });
  await write('t', ['d']);
  damageLargest(path(`data/${(await cluster.topic('t')).partitions[0]!.leaderId}`), '.data', 200_000);
  // Otherwise a new leader might serve the batch.
  broker.test.fault({ api: 'Fetch', topic: 't', error: 'KAFKA_STORAGE_ERROR' });
  expect(await run(`backup @backup -b ${address} --timeout 2000`)).toMatch(/copied and verified\n$/);
  await run('restore @backup @new --nodes 1');
  expect(initials(await (await start('new')).read('t'))).toBe('abcd');
});

test('a damaged, compacted partition is saved again from its intact replica', async () => {
  const first = await start('data', { nodes: 2 });
  await first.create('t', 1, 2, 'compact');
  const producer = new SequencedProducer(await requestProducerId(first.cluster));
  for (const value of large('abcc'))
    await producer.send(first.cluster, { topic: 't', partition: 0 }, value[0]!, value);
  // A follower compacts only what it knows to be committed, which a later write tells it.
  await first.broker.test.compact('t');
  await first.write('t', ['d']);
  await first.broker.test.compact('t');
  await first.stop();
  const { address, broker, cluster, write } = await start('data', { nodes: 2 });
  await write('t', ['e']);
  damageLargest(path(`data/${(await cluster.describe([])).brokers[0]!.id}`), '.data', 200_000);
  broker.test.fault({ api: 'Fetch', topic: 't', error: 'KAFKA_STORAGE_ERROR' });
  expect(await run(`backup @backup -b ${address} --timeout 2000`)).toMatch(/copied and verified\n$/);
  await run('restore @backup @new --nodes 1');
  expect(initials(await (await start('new')).read('t'))).toBe('abcde');
});

test('damage to a backup fails its verification and its restore', async () => {
  const { address, create, write } = await start('data');
  await create('t');
  await write('t', ['1']);
  const manifest = path('backup/pyralog-backup.json');
  const edit = (from: string, to: string) => () =>
    writeFileSync(manifest, readFileSync(manifest, 'utf8').replace(from, to));
  const flip = (position: number) => () => damageLargest(path('backup'), '.log', position);
  for (const [damage, message] of [
    [flip(7), 'damaged or incomplete'],
    [flip(65), 'fails its checksum'],
    [() => rmSync(flip(0)()), 'damaged or incomplete'],
    [edit('"endOffset": 1', '"endOffset": 0'), 'fails its checksum'],
    [edit('{', ''), 'is not JSON'],
    [edit('"version": 1', '"version": 2'), 'this release reads version 1'],
    [() => rmSync(manifest), 'is not a finished backup'],
  ] as const) {
    await run(`backup @backup -b ${address}`);
    expect(await run('backups verify @backup')).toMatch(/: complete\n$/);
    expect(await run('backups list @')).toMatch(/backup .* cluster/);
    damage();
    for (const command of ['backups verify @backup', 'restore @backup @new'])
      expect(await run(command)).toMatch(new RegExp(`${message}\nexit 1\n$`));
    expect(existsSync(path('new'))).toBe(false);
    rmSync(path('backup'), { recursive: true });
  }
});

test('users and ACLs are restored, passwords in settings are not disclosed, and ClusterAction is required', async () => {
  const config = {
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
  };
  const { address, cluster, create, write } = await start('data', { config });
  const acl = (line: string) => runCommand(aclCommand, [...line.split(' '), '-b', address]);
  await setPassword(cluster, 'alice', 'secret', ['SCRAM-SHA-256']);
  await acl('add --allow alice --topic orders --operation read');
  await alterConfigs(cluster, { type: ResourceType.broker, name: '1' }, [
    { operation: 'set', key: 'plugin.password', value: 'secret' },
    { operation: 'set', key: 'log.retention.ms', value: '123456789' },
  ]);
  expect(await run(`backup @backup -b ${address}`)).toContain('not saved: plugin.password of broker 1');
  expect(await run('restore @backup @other --node-ids 5')).toContain('Skipping log.retention.ms of broker 1');
  expect(await run('restore @backup @new')).toContain('Set these security settings again');
  await run(`backup @again -b ${(await start('new', { config })).address}`);
  for (const name of ['backup', 'again']) {
    const { acls, resources, users } = metadataOf(await readBackupManifest(path(name))).image;
    const settings = [...resources.values()].flatMap(({ configs }) => [...configs.keys()]);
    expect([acls.size, [...users.keys()], settings]).toEqual([1, ['alice'], ['node.id', 'log.retention.ms']]);
  }
  const batchesOf = (topic: string) =>
    requestReport(cluster, 1, 'backup-batches', { topic, partition: 0, startOffset: 0, fromIndex: 0 });
  for (const topic of ['public', 'private']) {
    await create(topic);
    await write(topic, ['1']);
  }
  await acl('add --allow ANONYMOUS --topic private --operation describe');
  expect(await batchesOf('public')).not.toBeNull();
  expect(await batchesOf('private')).toBeNull();
  await acl('add --allow ANONYMOUS --cluster --operation describe');
  expect(await batchesOf('public')).toBeNull();
  expect(await run(`backup @denied -b ${address}`)).toContain('needs ClusterAction on the cluster\nexit 1');
  expect(await requestReport(cluster, 1, 'backup-metadata', {})).toBeNull();
  expect(await requestReport(cluster, 1, 'backup-commits', { action: 'pause' })).toBeNull();
});

test('commits continue after a backup that was killed during its pause', async () => {
  const { cluster, create, read } = await start('data');
  const at = { topic: 't', partition: 0 };
  await create('t');
  const session = await TransactionSession.open(cluster, 'id', 60_000);
  await session.include(at);
  await new SequencedProducer(session).send(cluster, at, 'key', '1');
  const before = await requestReport(cluster, 1, 'backup-commits', { action: 'pause' });
  await session.commit();
  expect(await read('t')).toEqual(['1']);
  expect(await requestReport(cluster, 1, 'backup-commits', { action: 'resume' })).not.toEqual(before);
});

test('a copy leaves out the batches from its end offset on', async () => {
  const { cluster, create, write } = await start('data');
  await create('t');
  await write('t', ['a', 'b', 'c', 'd']);
  const offsets: number[] = [];
  const range = { startOffset: 1, endOffset: 3 };
  for await (const batches of intactBatches(cluster, { topic: 't', partition: 0 }, range, () => {}))
    offsets.push(...batches.map((batch) => baseOffsetOf(batch, 0)));
  expect(offsets).toEqual([1, 2]);
});

test('a restore aborts an open transaction, and says so', async () => {
  const { address, cluster, create, write } = await start('data');
  const at = { topic: 't', partition: 0 };
  await create('t');
  const session = await TransactionSession.open(cluster, 'id', 600_000);
  await session.include(at);
  await new SequencedProducer(session).send(cluster, at, 'key', 'open');
  await write('t', ['plain']);
  await run(`backup @backup -b ${address}`);
  expect(await run('restore @backup @new')).toContain('Aborted 1 open transaction\n');
  expect(await (await start('new')).read('t')).toEqual(['plain']);
});

test('the manifest has the highest schema id and leader epoch', async () => {
  const { address, create, write } = await start('data');
  await create('_schemas', 1, 1, 'compact');
  await write('_schemas', ['{"id":41}', '{"id":7}']);
  await create('t');
  await write('t', ['{"id":99}']);
  await run(`backup @backup -b ${address}`);
  expect((await readBackupManifest(path('backup'))).floors).toMatchObject({
    schemaId: 41,
    leaderEpoch: 1,
  });
});

test('a cluster that is restored on other nodes does not know the original ones', async () => {
  await run(`backup @backup -b ${(await start('data', { nodes: 3 })).address}`);
  await run('restore @backup @new --node-ids 5');
  await run(`backup @again -b ${(await start('new', { config: { 'node.id': 5 } })).address}`);
  const manifest = await readBackupManifest(path('again'));
  expect([[...metadataOf(manifest).image.brokers.keys()], manifest.voterIds]).toEqual([[5], [5]]);
});
