// The retention on its way through restores, exports and imports, to a broker that states none.
import { buildBatch } from '../../../../protocol/batch';
import { createTopic, describeTopicConfig } from '../../../../src/client/admin/topics';
import { exportKafka, importKafka } from '../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { useSites } from '../../../support/backup-sites';
import { kraftNode, partition, topicRecords, writeFiles } from './support/kafka-files';

const { path, run, start } = useSites();
const DEFAULT = '604800000 delete';

let warnings: string[];
const reporter = { warn: (message: string) => void warnings.push(message), progress() {} };
beforeEach(() => {
  warnings = [];
});

/** The retention and the policy of topic `t` after a start with these settings. */
async function settingsAfter(name: string, config: Readonly<Record<string, string>> = {}): Promise<string> {
  const { cluster, stop } = await start(name, { config });
  const settings = await describeTopicConfig(cluster, 't');
  await stop();
  return ['retention.ms', 'cleanup.policy']
    .map((name) => settings.find(({ key }) => key === name)!.value)
    .join(' ');
}

test.each([
  [{ 'log.retention.hours': '-1', 'log.cleanup.policy': 'compact' }, '-1 compact'],
  [{ 'log.retention.hours': '1' }, DEFAULT],
])('after %j, every copy has the settings %s', async (config, expected) => {
  const first = await start('data', { config });
  await createTopic(first.cluster, { name: 't', partitions: 1, replicationFactor: 1, configs: [] }, false);
  await run(`backup @backup -b ${first.address}`);
  await first.stop();
  await run('restore @backup @restored --node-ids 7');
  await exportKafka({ directories: [path('data')], to: path('exported') }, reporter);
  await importKafka({ directories: [path('exported')], dataDirectory: path('imported') }, reporter);
  const copies = [await settingsAfter('restored', { 'node.id': '7' }), await settingsAfter('imported')];
  expect(copies).toEqual([expected, expected]);
  expect(warnings).toEqual(
    expected === DEFAULT
      ? []
      : [expect.stringMatching(/--delete-config log.retention.ms,log.cleanup.policy$/)],
  );
});

test.each([
  [7.01, '-1 delete'],
  [6.99, DEFAULT],
])(
  'an import of a record that is %d days old gives %s until a retention is stated',
  async (days, expected) => {
    const records = [{ timestamp: Math.round(Date.now() - days * 86_400_000), key: null, value: null }];
    const batch = buildBatch({ baseOffset: 0, leaderEpoch: 0, records });
    writeFiles(path('kafka'), { ...kraftNode(topicRecords('t')), ...partition('t', 0, { 0: [batch] }) });
    await importKafka({ directories: [path('kafka')], dataDirectory: path('data') }, reporter);
    expect(warnings.join().includes('keeps all records')).toBe(expected !== DEFAULT);
    const seen = [];
    for (const config of [{}, {}, { 'log.retention.hours': '1' }, {}])
      seen.push(await settingsAfter('data', config));
    expect(seen).toEqual([expected, expected, '3600000 delete', DEFAULT]);
  },
);
