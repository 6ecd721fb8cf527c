import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zeroUuid } from '../../../../protocol';
import { NO_FLOORS } from '../../../../src/host/id-floors';
import { encodeMetadataRecord, type MetadataRecord } from '../../../../src/metadata/records';
import { attemptCut, newestMetadata } from '../../../../src/migration/backup/cut';
import { backUpCluster } from '../../../../src/migration/backup/save';
import type { CommitsReport } from '../../../../src/telemetry/reports';
import { withReportingCluster } from '../../../support/reporting-cluster';

/** @param topics  The number of partitions of each. */
function metadataWith(topics: Readonly<Record<string, number>>) {
  const records = Object.entries(topics).flatMap(([name, length], at): MetadataRecord[] => {
    const topicId = `${at + 1}${zeroUuid.slice(1)}`;
    const partitions = Array.from(
      { length },
      (_, index): MetadataRecord => ({
        kind: 'partition',
        topicId,
        index,
        replicas: [0],
        directories: [zeroUuid],
      }),
    );
    return [{ kind: 'topic', name, topicId }, ...partitions];
  });
  return {
    clusterId: 'id',
    endOffset: 1,
    omittedSettings: [],
    records: records.map((one) => encodeMetadataRecord(one).toString('base64')),
  };
}

const idle = (partition: number): CommitsReport => ({
  partition,
  leaderEpoch: 1,
  commitCount: 0,
  isCommitting: false,
});
const IDLE = [idle(0), idle(1)];
const COMMITTING = [idle(0), { ...idle(1), isCommitting: true }];

afterEach(() => jest.restoreAllMocks());

// The last of the successive reports repeats.
test.each([
  ['nothing commits', true, [IDLE]],
  ['the coordinators report in another order', true, [[idle(1), idle(0)]]],
  ['a commit ends during the wait', true, [COMMITTING, IDLE]],
  ['a commit does not end', false, [COMMITTING]],
  ['a commit is decided during the pause', false, [IDLE, [idle(0), { ...idle(1), commitCount: 1 }]]],
  ['a coordinator is missing', false, [[idle(0)]]],
  ['one coordinator is missing, and another reports twice', false, [[idle(0), idle(0)]]],
])('if %s, hasWholeTransactions is %s', async (_name, expected, reports) => {
  let count = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => count * 200);
  const cut = await withReportingCluster((nodeId, { name }) => {
    if (name === 'backup-metadata') return metadataWith({ __transaction_state: 2 });
    return name === 'backup-commits' && nodeId === 0 ? (reports[count++] ?? reports.at(-1)) : [];
  }, attemptCut);
  expect(cut.hasWholeTransactions).toBe(expected);
});

test.each([0, 1])(
  'groups, share states, records and schemas end in that order, as broker %d leads them',
  async (leaderId) => {
    const topics = {
      _schemas: 1,
      t: 2,
      __share_group_state: 1,
      __consumer_offsets: 1,
      __transaction_state: 1,
    };
    let highWatermark = 10;
    const { partitions } = await withReportingCluster((nodeId, { name }) => {
      if (name === 'backup-metadata') return metadataWith(topics);
      if (name !== 'partitions') return [];
      // The other broker does not know yet that it has lost the leadership.
      const range = nodeId === leaderId ? [2, ++highWatermark] : [3, 5];
      return Object.keys(topics).map((topic) => [topic, 0, ...range]);
    }, attemptCut);
    expect(
      Object.fromEntries(partitions.map(({ partition, range, topic }) => [`${topic}-${partition}`, range])),
    ).toEqual({
      '__transaction_state-0': { startOffset: 0, endOffset: 0 },
      '__consumer_offsets-0': { startOffset: 2, endOffset: 11 },
      '__share_group_state-0': { startOffset: 2, endOffset: 12 },
      't-0': { startOffset: 2, endOffset: 13 },
      't-1': null,
      '_schemas-0': { startOffset: 2, endOffset: 14 },
    });
  },
);

test.each([
  [[5, 9], 9],
  [[9, 5], 9],
  [[null, 5], 5],
  [[null, null], 'No broker has reported the metadata of the cluster'],
])('the newest of the metadata logs that end at %j', async (ends, expected) => {
  const newest = withReportingCluster(
    (nodeId) => ends[nodeId] && { endOffset: ends[nodeId] },
    newestMetadata,
  );
  expect(
    await newest.then(
      ({ endOffset }) => endOffset,
      ({ message }) => message,
    ),
  ).toBe(expected);
});

test('a backup names what its cut still lacks after the timeout', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-cut-'));
  let nowMs = 0;
  jest.spyOn(performance, 'now').mockImplementation(() => nowMs);
  const { problems } = await withReportingCluster(
    (_nodeId, { action, name }) => {
      if (action === 'resume') nowMs += 60_000;
      if (name === 'backup-hold') return { isHeld: true, compactedTopics: [], floors: NO_FLOORS };
      return name === 'backup-metadata' ? metadataWith({ t: 1, __transaction_state: 1 }) : [];
    },
    (cluster) => backUpCluster(cluster, join(folder, 'backup'), () => {}),
  ).finally(() => rmSync(folder, { recursive: true }));
  expect(problems).toEqual([
    expect.stringContaining('t-0 is missing'),
    expect.stringContaining('Transactions may be incomplete'),
  ]);
});
