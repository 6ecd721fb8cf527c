import type { Disk } from '../../../storage';
import type { LogStore } from '../../../storage/types';
import {
  batchEntry,
  closeStore,
  LOG_CONFIG,
  memoryDisk,
  openStore,
  type Queue,
  TOPIC,
} from '../store-fixture';

const LOGS = 40;
const key = (partition: number) => ({ topicId: TOPIC, partition });

/** Creates logs with files and deletes them. `running` counts the removals in flight. */
function storeWithDeleted() {
  const { disk, queue } = memoryDisk();
  const running = { count: 0, most: 0 };
  const remove = disk.remove.bind(disk);
  disk.remove = (path, done) => {
    running.most = Math.max(running.most, ++running.count);
    remove(path, (error) => {
      running.count--;
      done(error);
    });
  };
  const { store } = openStore(disk, queue);
  fill(store, queue);
  for (let partition = 0; partition < LOGS; partition++) store.delete(key(partition));
  store.flush();
  const segmentFiles = (): number => disk.paths().filter((path) => path.startsWith('logs/')).length;
  return { disk, queue, store, running, segmentFiles };
}

function fill(store: LogStore, queue: Queue): void {
  for (let partition = 0; partition < LOGS; partition++) {
    const log = store.create(key(partition), LOG_CONFIG);
    log.append([batchEntry(log, { valueSizeBytes: 150_000 })]);
  }
  store.flush();
  queue.settle();
}

// Each removal takes a thread, which the journal and reads need too.
test('the files of many deleted logs are removed two at a time', () => {
  const { queue, running, segmentFiles } = storeWithDeleted();
  expect(segmentFiles()).toBe(2 * LOGS);
  queue.settle();
  expect(segmentFiles()).toBe(0);
  expect(running.most).toBe(2);
});

// After an orderly close, the next start does not look for orphans.
test('an orderly close leaves no file of a deleted log', () => {
  const { queue, store, segmentFiles } = storeWithDeleted();
  queue.step(5);
  expect(segmentFiles()).toBeGreaterThan(LOGS);
  closeStore(store, queue);
  expect(segmentFiles()).toBe(0);
});

function directoriesOf(disk: Disk, queue: Queue): readonly string[] | null {
  let found: readonly string[] | null = null;
  disk.list('logs', (_error, names) => {
    found = names;
  });
  queue.settle();
  return found;
}

test('the directory of a deleted log is removed', () => {
  const { disk, queue } = storeWithDeleted();
  queue.settle();
  expect(directoriesOf(disk, queue)).toEqual([]);
});

test('a start removes the empty directories of deleted logs, and nothing else', () => {
  const { disk, queue, store } = storeWithDeleted();
  closeStore(store, queue);
  for (const name of [`${TOPIC}-1`, `${TOPIC}-2`, 'lost+found']) disk.makeDirectory(`logs/${name}`, () => {});
  for (const name of [`${TOPIC}-3/notes`, 'file-1']) disk.put(`logs/${name}`, Buffer.from('text'));
  queue.settle();
  openStore(disk, queue);
  queue.settle();
  expect(directoriesOf(disk, queue)).toEqual([`${TOPIC}-3`, 'file-1', 'lost+found'].sort());
});

test('a log that is created again at any moment of the removal gets its files', () => {
  for (let steps = 0; steps < 12; steps++) {
    const { disk, queue } = memoryDisk();
    const { store } = openStore(disk, queue);
    // The disk removes a directory at the worst moment: right after it was created again, or else at the end.
    const [remove, makeDirectory] = [disk.remove.bind(disk), disk.makeDirectory.bind(disk)];
    const slow: (() => void)[] = [];
    disk.remove = (path, done) =>
      path === `logs/${TOPIC}-0` ? void slow.push(() => remove(path, done)) : remove(path, done);
    disk.makeDirectory = (path, done) => {
      makeDirectory(path, done);
      slow.pop()?.();
    };
    const write = () => {
      const log = store.create(key(0), LOG_CONFIG);
      log.append([batchEntry(log, { valueSizeBytes: 150_000 })]);
      store.flush();
      queue.settle();
      return log;
    };
    write();
    store.delete(key(0));
    store.flush();
    queue.step(steps);
    const log = write();
    slow.pop()?.();
    queue.settle();
    expect([steps, log.durableIndex]).toEqual([steps, 1]);
  }
});
