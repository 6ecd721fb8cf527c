import { ErrorCode } from '../../../../protocol';
import { baseOffsetOf, buildBatch } from '../../../../protocol/batch';
import { intactBatches, UnsafeJoinError } from '../../../../src/migration/backup/salvage';
import { withReportingCluster } from '../../../support/reporting-cluster';
import { logOf, logText } from '../common/source';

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

// Each word is an entry: `!` is damaged, and `-` was removed by compaction.
test.each([
  ['0:a/1 ! 2:b/1 3:COMMIT/1', '- - 2:b/1 3:COMMIT/1', '2:b/1 3:COMMIT/1', []],
  ['! - 2:b/1 3:COMMIT/1', '0:a/1 1:ABORT/1 2:b/1 3:COMMIT/1', '0:a/1 1:ABORT/1 2:b/1 3:COMMIT/1', []],
  ['0:a ! 3:c', '- 1:_b 3:c', '1:_b 3:c', []],
  ['0:a ! 2:c 3:d', '0:a 1:b ! 3:d', '0:a 1:b 2:c 3:d', []],
  ['0:a ! 2:c 3:d', '- - 2:c !', '0:a 2:c 3:d', ['1 to 1']],
])('the compacted replicas "%s" and "%s" are saved as "%s"', async (one, other, log, lost) => {
  const saved = await withReportingCluster(
    (nodeId, { fromIndex = 0 }) => {
      const entries = [one, other][nodeId]!.split(' ');
      const index = entries.findIndex((entry, at) => at >= fromIndex && entry !== '-');
      if (index < 0) return null;
      const batches = logOf(entries[index]!).map((batch) => batch.toString('base64'));
      return { batches: batches.length > 0 ? batches : null, nextIndex: index + 1 };
    },
    (cluster) => {
      const save = async (usesOneReplica: boolean) => {
        const [all, problems]: [Buffer[], string[]] = [[], []];
        const [at, range] = [
          { topic: 't', partition: 0 },
          { startOffset: 0, endOffset: 4 },
        ];
        const options = { isCompacted: true, usesOneReplica };
        for await (const batches of intactBatches(cluster, at, range, (text) => problems.push(text), options))
          all.push(...batches);
        return [logText(all), problems];
      };
      return save(false).catch((error) => (error instanceof UnsafeJoinError ? save(true) : error));
    },
    [{ name: 't', errorCode: ErrorCode.UNKNOWN_SERVER_ERROR, partitions: [] }],
  );
  expect(saved).toEqual([log, lost.map((range) => expect.stringContaining(`lacks offsets ${range}:`))]);
});
