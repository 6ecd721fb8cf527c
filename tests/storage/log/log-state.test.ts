import { Log } from '../../../storage/log/log';
import type { Segment } from '../../../storage/log/segment';
import { batchEntry, LOG_CONFIG, TOPIC } from '../store-fixture';

test.each<[string, (segment: Segment) => unknown]>([
  ['new files', (segment) => segment.created()],
  ['unsynced batches', (segment) => segment.addUnsyncedData(1)],
  ['unsynced rows', (segment) => segment.addUnsyncedRows()],
  ['unwritten rows', (segment) => segment.takeBacklog(1)],
])('a segment that was saved is found again when it has %s', (_name, change) => {
  const log = new Log({ topicId: TOPIC, partition: 0 }, 1, LOG_CONFIG);
  for (const generation of [1, 2, 3, 4]) log.add(batchEntry(log), log.addSegment(generation), 100);
  const unsaved = (): number[] => log.files.unsavedOf(log.segments).map(({ generation }) => generation);
  expect(unsaved()).toEqual([]);
  change(log.segments[1]!);
  expect([unsaved(), unsaved()]).toEqual([[2], [2]]);
});
