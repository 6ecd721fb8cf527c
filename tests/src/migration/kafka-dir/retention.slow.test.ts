// The retention on its way through starts, restores, exports, imports and copies.
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { buildBatch } from '../../../../protocol/batch';
import { mirrorCommand } from '../../../../src/cli/commands/mirror';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { logRanges } from '../../../../src/client/admin/offsets';
import { createTopic, deleteTopics, describeTopicConfig } from '../../../../src/client/admin/topics';
import { checkCluster } from '../../../../src/client/checks/check-cluster';
import { maybeKeepOldRecord } from '../../../../src/client/produce/old-records';
import { exportKafka, importKafka } from '../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { SeededRandom } from '../../../sim/random';
import { runCommand } from '../../../support/admin-broker';
import { DAY_MS } from '../../../support/aged-records';
import { useSites } from '../../../support/backup-sites';
import { AGES_DAYS, drawConfiguration, RetentionModel, topicLine } from '../../../support/retention-model';
import { waitUntil } from '../../../support/wait';
import { kraftNode, partition, topicRecords, writeFiles } from './support/kafka-files';

const { path, run, start } = useSites();
type Site = Awaited<ReturnType<typeof start>>;
type Values = Readonly<Record<string, string>>;

const DEFAULT = '604800000 delete';
const reporter = { warn() {}, progress() {} };

const create = ({ cluster }: Site, name: string, own: Values = {}) =>
  createTopic(cluster, { name, partitions: 1, replicationFactor: 1, configs: Object.entries(own) }, false);

async function writeAged(site: Site, topic: string, ageDays: number): Promise<void> {
  await create(site, topic);
  const kafka = new Kafka({ brokers: [site.address], logLevel: logLevel.NOTHING });
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner });
  await producer.connect();
  const timestamp = String(Date.now() - ageDays * DAY_MS);
  await producer.send({ topic, messages: [{ key: 'a', value: 'a', timestamp }] });
  await producer.disconnect();
}

/** The retention and the policy. */
async function settingsOf({ cluster }: Site, topic = 't'): Promise<string> {
  const settings = await describeTopicConfig(cluster, topic);
  return ['retention.ms', 'cleanup.policy']
    .map((name) => settings.find(({ key }) => key === name)!.value)
    .join(' ');
}

async function settingsAfter(name: string, config: Values = {}): Promise<string> {
  const site = await start(name, { config });
  return settingsOf(site).finally(site.stop);
}

test.each([1, 2, 3, 4, 5, 6])(
  'with seed %d, starts, restores and imports keep and delete what the model does',
  async (seed) => {
    const random = new SeededRandom(seed);
    const model = new RetentionModel();
    let [directory, nodeId] = ['first', 1];
    for (let round = 0; round < 6; round++) {
      const { settings, written } = drawConfiguration(random);
      const site = await start(directory, { config: { ...settings, 'node.id': nodeId } });
      model.start(written);
      await site.broker.test.applyRetention();
      const lines = [];
      for (const topic of model.topics.keys()) {
        const [time, policy] = (await settingsOf(site, topic)).split(' ');
        const [range] = await logRanges(site.cluster, [{ topic, partition: 0 }]);
        lines.push(topicLine(topic, time!, policy!, range!.startOffset === 0));
      }
      expect([round, lines]).toEqual([round, model.expire()]);
      // Its record meets the retention only after the next start.
      const ageDays = random.pick(AGES_DAYS);
      await writeAged(site, `t${round}`, ageDays);
      model.create(`t${round}`, ageDays);
      const [way, next] = [random.pick(['start', 'restore', 'import']), `copy${round}`];
      if (way === 'restore') await run(`backup @backup${round} -b ${site.address}`);
      await site.stop();
      if (way === 'restore') await run(`restore @backup${round} @${next} --node-ids ${++nodeId}`);
      if (way === 'import') {
        const exporting = { directories: [path(directory)], to: path(`kafka${round}`) };
        const oldRecords = model.isExportAsking ? random.pick(['keep', 'expire'] as const) : undefined;
        if (oldRecords)
          await expect(exportKafka(exporting, reporter)).rejects.toThrow(`--old-records ${oldRecords}`);
        await exportKafka({ ...exporting, oldRecords }, reporter);
        const options = { directories: [path(`kafka${round}`)], dataDirectory: path(next), nodeId };
        await importKafka(options, reporter);
        model.exportAndImport(oldRecords === 'keep');
      }
      if (way !== 'start') directory = next;
    }
  },
  120_000,
);

describe('an import', () => {
  function importAged(days: number) {
    const records = [{ timestamp: Math.round(Date.now() - days * DAY_MS), key: null, value: null }];
    const batch = buildBatch({ baseOffset: 0, leaderEpoch: 0, records });
    writeFiles(path('kafka'), { ...kraftNode(topicRecords('t')), ...partition('t', 0, { 0: [batch] }) });
    const options = { directories: [path('kafka')], dataDirectory: path('data') };
    return importKafka(options, reporter);
  }

  test('does not protect a record that has expired during the move', async () => {
    await importAged(7.5);
    expect(await settingsAfter('data')).toBe(DEFAULT);
  });

  test('of an older record protects only that topic, which explain says, until a retention is written', async () => {
    await importAged(9);
    const site = await start('data');
    await create(site, 'later');
    expect([await settingsOf(site), await settingsOf(site, 'later')]).toEqual(['-1 delete', DEFAULT]);
    const { notes } = await checkCluster(site.cluster, { known: new Map(), nowMs: Date.now() });
    expect(notes).toMatchObject([
      { code: 'retention-kept', cause: expect.stringContaining('records of t are kept') },
    ]);
    await site.stop();
    expect([
      await settingsAfter('data', { 'log.retention.hours': '1' }),
      await settingsAfter('data'),
    ]).toEqual(['3600000 delete', DEFAULT]);
  });
});

test.each<[live: Values, own: Values, restored: string, withoutThem: string]>([
  [{ 'log.retention.hours': '24' }, {}, '86400000 delete', '3600000 delete'],
  [{ 'log.retention.hours': '-1', 'log.cleanup.policy': 'compact' }, {}, '-1 compact', '3600000 compact'],
  [
    { 'log.cleanup.policy': 'compact,delete' },
    { 'retention.ms': '5000' },
    '5000 compact,delete',
    '5000 compact,delete',
  ],
  [{ 'log.retention.hours': '240' }, {}, '864000000 delete', '3600000 delete'],
])(
  'a topic that is restored into brokers with %j keeps %j and its policy, and inherits the rest',
  async (config, own, restored, later) => {
    const live = await start('live', { config });
    await create(live, 't', own);
    await run(`backup @backup -b ${live.address}`);
    await deleteTopics(live.cluster, ['t']);
    await run('restore @backup @spare --nodes 1');
    const policy = config['log.cleanup.policy'] ?? 'delete';
    const spare = await start('spare', { config: { 'log.cleanup.policy': policy } });
    const mirror = (line: string) => runCommand(mirrorCommand, `${line} -b ${live.address}`.split(' '));
    await mirror(`start back --source ${spare.address} --topics t`);
    await waitUntil('the topic exists', () =>
      settingsOf(live).then(
        () => true,
        () => false,
      ),
    );
    const needed = Array.from((await mirror('status back')).matchAll(/--set ([\w.]+)=(\S*)/g));
    const topic = (line: string) => runCommand(topicCommand, `${line} -b ${live.address}`.split(' '));
    for (const [setting] of needed) await topic(`alter t ${setting}`);
    expect(await mirror('promote back')).toContain('Mirror back is promoted');
    for (const [, key] of needed) await topic(`alter t --delete ${key}`);
    expect(await topic('describe t')).not.toMatch(/max\.message\.bytes|message\.timestamp\.type/);
    expect(await settingsOf(live)).toBe(restored);
    await live.stop();
    expect(await settingsAfter('live', { 'log.retention.hours': '1', 'log.cleanup.policy': 'delete' })).toBe(
      later,
    );
  },
  60_000,
);

test('an old record that is loaded into a new topic is kept until a retention is written', async () => {
  const site = await start('data');
  await create(site, 't');
  await maybeKeepOldRecord(
    site.cluster,
    { topic: 't', ageMs: 20 * DAY_MS, isTopicNew: async () => true },
    () => {},
  );
  expect(await settingsOf(site)).toBe('-1 delete');
  await site.stop();
  expect(await settingsAfter('data', { 'log.retention.hours': '1' })).toBe('3600000 delete');
});
