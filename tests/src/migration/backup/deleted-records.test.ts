import { createHash } from 'node:crypto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { zeroUuid } from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { offsetRecord } from '../../../../src/coordinator/group/offset-records';
import { problemsOfDeletions } from '../../../../src/migration/backup/deleted-records';
import { partitionFolder, type SavedPartition } from '../../../../src/migration/backup/manifest';
import { SegmentWriter } from '../../../../src/migration/kafka-dir/segment-writer';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-deleted-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

/** Saves a partition of `__consumer_offsets` with one offset of the group `g`. */
async function saveOffset(topic: string, offset: number, isPending: boolean): Promise<SavedPartition> {
  const committed = {
    topicId: zeroUuid,
    offset,
    leaderEpoch: -1,
    metadata: '',
    commitTimestampMs: 0,
    expireTimestampMs: -1,
  };
  const records = [{ ...offsetRecord('g', topic, 0, committed), timestamp: 0 }];
  const batch = buildBatch({
    records,
    producerId: 1,
    producerEpoch: 0,
    baseSequence: 0,
    isTransactional: isPending,
  });
  const at = { topic: '__consumer_offsets', topicId: 'offsets', partition: 0 };
  const writer = new SegmentWriter(partitionFolder(folder, at), 0);
  await writer.add(batch, true);
  await writer.close();
  return {
    ...at,
    startOffset: 0,
    endOffset: 1,
    sizeBytes: batch.length,
    sha256: createHash('sha256').update(batch).digest('hex'),
  };
}

test.each<{ startOffset: number; offset: number; topic?: string; isPending?: boolean; lacks?: string }>([
  { startOffset: 10, offset: 10 },
  { startOffset: 20, offset: 9 },
  { startOffset: 20, offset: 10, lacks: '10 to 19' },
  { startOffset: 20, offset: 19, lacks: '19 to 19' },
  { startOffset: 20, offset: 20 },
  { startOffset: 20, offset: 15, topic: 'other' },
  { startOffset: 20, offset: 15, isPending: true },
])(
  'a log that began at offset 10 when the backup started: %j',
  async ({ isPending = false, lacks, offset, startOffset, topic = 't' }) => {
    const offsets = await saveOffset(topic, offset, isPending);
    const log = { ...offsets, topic: 't', topicId: 'id', startOffset, endOffset: 30 };
    const chosen = [
      { ...offsets, range: offsets },
      { ...log, range: { startOffset: 10, endOffset: 30 } },
    ];
    const warnings: string[] = [];
    const problems = await problemsOfDeletions(folder, chosen, [offsets, log], (text) => warnings.push(text));
    expect(problems).toEqual(
      lacks ? [expect.stringContaining(`t-0 lacks offsets ${lacks}, which group g`)] : [],
    );
    expect(warnings).toEqual(startOffset > 10 ? [expect.stringContaining('oldest records of t-0 were')] : []);
  },
);
