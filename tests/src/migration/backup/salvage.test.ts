import { ErrorCode } from '../../../../protocol';
import { baseOffsetOf, buildBatch } from '../../../../protocol/batch';
import { intactBatches } from '../../../../src/migration/backup/salvage';
import { withReportingCluster } from '../../../support/reporting-cluster';

const batchAt = (baseOffset: number): string =>
  buildBatch({ baseOffset, records: [{ key: null, value: null, timestamp: 0 }] }).toString('base64');

// An entry is the offset of a batch, or null if it is damaged.
test.each([
  ['a damaged batch', [0, null, 2], ['1 to 1']],
  ['a damaged entry without records', [0, null, 1], []],
  ['a gap from compaction', [0, 5], []],
  ['such a gap after damage', [null, 2, 5], ['0 to 1']],
])('only lost offsets are reported: %s', async (_name, entries, lost) => {
  const [offsets, problems]: [number[], string[]] = [[], []];
  await withReportingCluster(
    (_nodeId, { fromIndex = 0 }) => ({
      batches: entries[fromIndex] === null ? null : [batchAt(entries[fromIndex]!)],
      nextIndex: fromIndex + 1,
    }),
    async (cluster) => {
      const range = { startOffset: 0, endOffset: entries.at(-1)! + 1 };
      for await (const batches of intactBatches(cluster, { topic: 't', partition: 0 }, range, (text) =>
        problems.push(text),
      ))
        offsets.push(...batches.map((batch) => baseOffsetOf(batch, 0)));
    },
    // Any error that is not retried makes the reader turn to the reports.
    [{ name: 't', errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, partitions: [] }],
  );
  expect(offsets).toEqual(entries.filter((entry) => entry !== null));
  expect(problems).toEqual(lost.map((range) => expect.stringContaining(`t-0 lacks offsets ${range}:`)));
});
