import { readSmallFile } from '../../../storage/format/small-file';
import { decodeLogs, decodeManifestFile, MANIFEST_PATH } from '../../../storage/store/manifest';
import type { Store } from '../../../storage/store/store';
import { batchEntry, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../store-fixture';

// Encoding thousands of logs takes many turns of the event loop, and clients write to them meanwhile. The
// journal has these changes too, so they would be applied twice.
test('a manifest has each log as it was when the snapshot began', () => {
  const { disk, queue } = memoryDisk();
  const store = openStore(disk, queue, { snapshotSliceSizeBytes: 1 }).store as Store;
  const logs = Array.from({ length: 6 }, (_, partition) =>
    store.create({ topicId: TOPIC, partition }, LOG_CONFIG),
  );
  for (const log of logs)
    log.append([batchEntry(log), batchEntry({ lastIndex: 1, endOffset: 1, lastTerm: 1 })]);
  store.flush();
  queue.settle();

  let isDone = false;
  store.rewrites.checkpointThen(() => {
    isDone = true;
  });
  queue.settle();
  expect(isDone).toBe(false);
  const [, appended, voted, cut, trimmed, deleted] = logs;
  appended!.append([batchEntry(appended!)]);
  voted!.saveHardState({ term: 7, votedFor: 2, votedForIncarnation: 'other' });
  cut!.truncateSuffix(2);
  trimmed!.advanceStart(1);
  store.delete(deleted!.key);
  store.create({ topicId: TOPIC, partition: 6 }, LOG_CONFIG);
  store.flush();
  queue.pass(10);

  expect(isDone).toBe(true);
  let told: string[] = [];
  readSmallFile(disk, MANIFEST_PATH, (_error, bytes) => {
    told = decodeLogs(decodeManifestFile(bytes).logs as Buffer).map(
      ({ key, startOffset, endOffset, hardState }) =>
        `${key.partition}: offsets ${startOffset} to ${endOffset}, term ${hardState.term}`,
    );
  });
  queue.settle();
  expect(told.sort()).toEqual(logs.map((_, partition) => `${partition}: offsets 0 to 2, term 0`));
});
