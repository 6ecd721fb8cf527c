import { buildBatch, buildEndMarker, emptyBatch } from '../../../../protocol/batch';
import { TransactionTracker } from '../../../../src/migration/common/transaction-tracker';

function batchOf(word: string, baseOffset: number): Buffer {
  const producer = { baseOffset, producerId: 1, producerEpoch: 0 };
  if (word === 'filler') return buildBatch({ baseOffset, lastOffsetDelta: 0, records: [] });
  if (word === 'emptied') return emptyBatch(batchOf('commit', baseOffset));
  if (word === 'commit')
    return buildEndMarker({ ...producer, isCommit: true, coordinatorEpoch: 0, timestampMs: 0 });
  const records = [{ timestamp: 0, key: null, value: null }];
  return buildBatch({ ...producer, baseSequence: 0, isTransactional: true, records });
}

test.each([
  ['data data commit', false, false],
  ['data hole data commit', false, true],
  ['data filler commit', false, true],
  ['data emptied data commit', true, true],
  ['data commit hole filler data commit', false, false],
])('the last transaction of "%s" spans a gap: %s, and during compaction: %s', (log, ...expected) => {
  const spansGap = (method: 'add' | 'addCompacted') => {
    const tracker = new TransactionTracker();
    const reports = log
      .split(' ')
      .map((word, offset) => (word === 'hole' ? null : tracker[method](batchOf(word, offset))));
    expect(tracker.open).toEqual([]);
    return reports.at(-1)!.spansGap;
  };
  expect([spansGap('add'), spansGap('addCompacted')]).toEqual(expected);
});
