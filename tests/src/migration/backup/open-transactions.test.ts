import { buildBatch, buildEndMarker, emptyBatch } from '../../../../protocol/batch';
import { OpenTransactions } from '../../../../src/migration/backup/open-transactions';

/** `plain1` and `data1` are batches of producer 1 outside and inside a transaction; `commit1` and `abort1` are its markers. */
function batchOf(word: string, baseOffset: number): Buffer {
  const kind = word.slice(0, -1);
  const common = { baseOffset, leaderEpoch: 3, producerId: Number(word.at(-1)), producerEpoch: 4 };
  if (kind === 'emptied') return emptyBatch(batchOf(`commit${common.producerId}`, baseOffset));
  if (kind === 'commit' || kind === 'abort')
    return buildEndMarker({ ...common, isCommit: kind === 'commit', coordinatorEpoch: 5, timestampMs: 6 });
  return buildBatch({
    ...common,
    baseSequence: 0,
    isTransactional: kind === 'data',
    records: [{ timestamp: 6, key: null, value: null }],
  });
}

test.each([
  ['data1 commit1', 'data1 commit1', []],
  ['data1 lost data1 commit1', 'data1 lost data1 abort1', ['1 at offsets 0 to 2']],
  ['data1 lost abort1', 'data1 lost abort1', []],
  ['emptied1 lost data1 commit1', 'emptied1 lost data1 commit1', []],
  ['plain1 lost data1 commit1', 'plain1 lost data1 commit1', []],
  ['data1 commit1 lost data1 commit1', 'data1 commit1 lost data1 commit1', []],
  ['data1 lost data2 commit2 commit1', 'data1 lost data2 commit2 abort1', ['1 at offsets 0 to 3']],
  [
    'plain1 data2 lost commit2 data2 commit2',
    'plain1 data2 lost abort2 data2 commit2',
    ['2 at offsets 1 to 2'],
  ],
])('%s is saved as %s', (log, saved, ranges) => {
  const problems: string[] = [];
  const transactions = new OpenTransactions((problem) => problems.push(problem));
  for (const [offset, word] of log.split(' ').entries()) {
    if (word === 'lost') transactions.noteLoss();
    else expect(transactions.add(batchOf(word, offset))).toEqual(batchOf(saved.split(' ')[offset]!, offset));
  }
  expect(problems).toEqual(
    ranges.map((range) => expect.stringContaining(`producer ${range} are saved as aborted`)),
  );
});
