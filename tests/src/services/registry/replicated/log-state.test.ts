import { buildBatch, stampBatch } from '../../../../../protocol/batch';
import { LogState } from '../../../../../src/services/registry/replicated/log-state';

/** A batch that sets the global mode. */
function batchAt(offset: number, mode: string): Buffer {
  const [key, value] = [{ keytype: 'MODE', magic: 0 }, { mode }].map((json) =>
    Buffer.from(JSON.stringify(json)),
  );
  const batch = buildBatch({ records: [{ timestamp: 0, key: key!, value: value! }] });
  stampBatch(batch, 0, offset, 7);
  return batch;
}

const response = (highWatermark: number, ...batches: Buffer[]) => ({
  highWatermark,
  leaderEpoch: 7,
  cleanedOffset: 0,
  batches: Buffer.concat(batches),
});

test('a response that repeats older batches applies only the new ones', () => {
  const log = new LogState('id');
  log.apply(response(2, batchAt(0, 'IMPORT'), batchAt(1, 'READONLY')));
  expect(log.apply(response(1, batchAt(0, 'IMPORT')))).toBe(true);
  expect([log.offset, log.lastEpoch, log.state.mode(null)]).toEqual([2, 7, 'READONLY']);
});

test.each([
  ['a missing batch', response(6, batchAt(5, 'IMPORT'))],
  ['a missing end', response(6)],
])('%s is skipped during the first read, and requires a new one afterwards', (_name, compacted) => {
  const [loading, loaded] = [new LogState('id'), new LogState('id')];
  loaded.isLoaded = true;
  expect([loading.apply(compacted), loading.offset]).toEqual([true, 6]);
  expect([loaded.apply(compacted), loaded.offset]).toEqual([false, 0]);
});
