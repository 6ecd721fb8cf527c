import { DiskError } from '../../../storage/disk/disk';
import { batchEntry, LOG_CONFIG, memoryDisk, openStore, readAll, TOPIC } from '../store-fixture';

const KEY = { topicId: TOPIC, partition: 0 };

test('a log that fails in the last checkpoint does not delay the close, and keeps its records', () => {
  const { disk, queue } = memoryDisk();
  const { events, store } = openStore(disk, queue);
  const log = store.create(KEY, LOG_CONFIG);
  const entry = batchEntry(log);
  log.append([entry]);
  store.flush();
  queue.pass(100);
  const open = disk.open.bind(disk);
  disk.open = (path, options, done) =>
    path.endsWith('.data')
      ? queue.schedule(() => done(new DiskError('EIO', 'open', path), undefined as never))
      : open(path, options, done);
  const closed = jest.fn();
  store.close(closed);
  queue.pass(400);
  expect(events.lines).toContain('failed p0 EIO');
  expect([closed.mock.calls, queue.timerCount]).toEqual([[[null]], 0]);
  disk.open = open;
  expect(readAll(openStore(disk, queue).store.log(KEY)!, queue)).toEqual(entry.bytes);
});
