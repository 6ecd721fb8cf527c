// Imports of damaged replicas and of deleted batches, observed through an export.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { withDirectory } from '../../../../../src/data-dir/directory';
import { verifyReport } from '../../../../../src/data-dir/verify';
import { checkedBatches } from '../../../../../src/migration/common/batches';
import { exportKafka, importKafka } from '../../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { readLogDirectory } from '../../../../../src/migration/kafka-dir/log-directory';
import { segmentName } from '../../../../../src/migration/kafka-dir/segments';
import { logText } from '../../common/source';
import {
  batch,
  checkpoint,
  committed,
  type Files,
  kraftNode,
  partition,
  recordBatch,
  topicRecords,
  zooKeeperNode,
} from '../support/kafka-files';
import { create, warn, warnings } from '../support/work';

const reporter = { warn, progress() {} };
const damaged = (bytes: Buffer): Buffer => Buffer.from(bytes).fill(0x55, 64, 66);
const t = (segments: Record<number, Buffer[]>): Files => partition('t', 0, segments);
const startAt = (offset: number): Files => ({ 'log-start-offset-checkpoint': checkpoint(`t 0 ${offset}`) });
const commit = recordBatch(0, [committed('g', 't', 2)]);
const LOGS = {
  ...t({ 0: [batch([0])], 1: [batch([1])], 2: [batch([2]), batch([3])] }),
  ...partition('__consumer_offsets', 0, { 0: [commit], 1: [] }),
  'replication-offset-checkpoint': checkpoint('t 0 4'),
};
const CLOSED = { '.kafka_cleanshutdown': '', 'recovery-point-offset-checkpoint': checkpoint('t 0 4') };
const BAD_METADATA = {
  [`__cluster_metadata-0/${segmentName(0)}`]: Buffer.concat([damaged(batch([0])), batch([1])]),
};
const kraft = (nodeId: number): Files => ({
  ...kraftNode(
    ['t', '__consumer_offsets'].flatMap((name) => topicRecords(name, {}, [1, 2])),
    nodeId,
  ),
  ...LOGS,
});

/** The records of `t`, and the group offsets. */
async function imported(...nodes: Files[]): Promise<string> {
  const [dataDirectory, to] = [create(), create()];
  await importKafka({ directories: nodes.map((files) => create(files)), dataDirectory }, reporter);
  expect((await withDirectory(dataDirectory, verifyReport)).isWhole).toBe(true);
  await exportKafka({ directories: [dataDirectory], to }, reporter);
  const { segments } = (await readLogDirectory(to)).partitions.at(-1)!;
  const batches = segments.flatMap(({ path }) => checkedBatches(readFileSync(path)));
  return `${logText(batches)} ${readFileSync(join(to, 'group-offsets.csv'))}`.trim();
}

test.each<[string, Files, RegExp]>([
  [
    'a damaged batch',
    { ...CLOSED, ...t({ 1: [damaged(batch([1]))] }) },
    /checksum\. Imported DIR.t-0 instead/,
  ],
  [
    'a damaged last segment after a crash',
    t({ 2: [damaged(batch([2])), batch([3])] }),
    /follow it\. Imported/,
  ],
  ['a truncated log', { ...CLOSED, ...t({ 2: [batch([2])] }) }, /synced it up to offset 4\. Imported/],
  ['a lost segment', t({ 1: [] }), /lacks 1 offset between its records\. Imported/],
  ['a damaged checkpoint', { 't-0/leader-epoch-checkpoint': 'x' }, /Skipping that replica/],
  [
    'damaged group offsets',
    partition('__consumer_offsets', 0, { 0: [damaged(commit)] }),
    /offsets-0 instead/,
  ],
  ['a damaged metadata log', BAD_METADATA, /Using the metadata log of another node/],
])('a replica with %s is replaced by another', async (_title, damage, warning) => {
  expect(await imported({ ...kraft(1), ...damage }, kraft(2))).toBe('0:0 1:1 2:2 3:3 g,t,0,2');
  expect(warnings).toEqual([expect.stringMatching(warning)]);
});

test('with ZooKeeper too, and the records that the damaged replica had deleted stay deleted', async () => {
  const first = { ...zooKeeperNode(1), ...LOGS, ...t({ 1: [damaged(batch([1]))] }), ...startAt(1) };
  expect(await imported(first, { ...zooKeeperNode(2), ...LOGS })).toBe('1:1 2:2 3:3 g,t,0,2');
});

test.each<[Files, Files, RegExp]>([
  [t({ 1: [damaged(batch([1]))] }), t({ 0: [damaged(batch([0]))] }), /offset 1\) fails .*offset 0\) fails/],
  [t({ 1: [damaged(batch([1]))] }), t({ 2: [batch([2])] }), /checksum\. .*had committed records up to 4$/],
  [{ 't-0/partition.metadata': 'x' }, { 't-0/partition.metadata': 'x' }, /partition.metadata is damaged/],
  [BAD_METADATA, { '__cluster_metadata-0/quorum-state': '{"voterId":1}' }, /__cluster_metadata-0: the batch/],
])('an import fails if no other replica has everything: case %#', async (first, second, message) => {
  await expect(imported({ ...kraft(1), ...first }, { ...kraft(2), ...second })).rejects.toThrow(message);
});

describe('below the start of the log', () => {
  /** A message from before Kafka 0.11. A compressed one has the offset of its last record. */
  function message(offset: number, sizeBytes = 37): Buffer {
    const bytes = Buffer.alloc(sizeBytes).fill(1, 16, 17);
    bytes.writeBigInt64BE(BigInt(offset));
    bytes.writeInt32BE(sizeBytes - 12, 8);
    return bytes;
  }
  const from = (offset: number, ...batches: Buffer[]) =>
    imported({ ...zooKeeperNode(1), ...t({ 0: batches }), ...startAt(offset) });

  test('old formats and damaged batches are skipped', async () => {
    expect(await from(5, message(0), message(2, 2 << 20), damaged(batch([3])), batch([4, 5]))).toBe('4:_5');
    expect(await from(2, message(0), message(1))).toBe('');
  });

  test('a batch that also has later records is not skipped', async () => {
    await expect(from(1, message(0), message(1))).rejects.toThrow('from before Kafka 0.11');
    await expect(from(1, batch([0, 1]).fill(1, 16, 17), batch([2]))).rejects.toThrow('format version 1');
    await expect(from(1, damaged(batch([0, 1])), batch([2]))).rejects.toThrow('fails its checksum');
  });
});

test('gaps of billions of offsets are imported', async () => {
  const segments = { 0: [], 9e9: [batch([9e9])], 2e10: [batch([2e10])] };
  expect(await imported({ ...zooKeeperNode(1), ...t(segments) })).toBe(`${9e9}:${9e9} ${2e10}:${2e10}`);
});
