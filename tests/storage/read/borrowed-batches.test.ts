import type { ReadResult } from '../../../storage/types';
import { batchEntry, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../store-fixture';

// Followers can commit a batch before the leader's disk has it, and the response to a slow consumer outlasts the write.
test.each([1_000, 200_000])(
  'a read of %i bytes that are not stored yet outlives their memory',
  (valueSizeBytes) => {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    const log = store.create({ topicId: TOPIC, partition: 0 }, LOG_CONFIG);
    const entry = batchEntry(log, { valueSizeBytes });
    const expected = Buffer.from(entry.bytes);
    log.append([entry]);
    const results: ReadResult[] = [];
    log.read({ offset: 0, endOffset: 1, sizeBytesMax: 0, atLeastOne: true }, (_error, result) =>
      results.push(result),
    );
    expect(results).toHaveLength(1);
    store.flush();
    queue.settle();
    entry.bytes.fill(0);
    expect(Buffer.concat(results[0]!.buffers).equals(expected)).toBe(true);
  },
);
