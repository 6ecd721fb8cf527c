// Crashes twice while a segment's files are created. The random runs of the simulation rarely hit these few steps.
import { EntryKind } from '../../../storage';
import {
  batchEntry,
  closeStore,
  entriesOf,
  LOG_CONFIG,
  openStore,
  payloadEntry,
  TOPIC,
} from '../../storage/store-fixture';
import { SimulatedDisk } from '../disk/disk';
import { SeededRandom } from '../random';
import { DiskQueue } from './disk-queue';

const KEY = { topicId: TOPIC, partition: 0 };
const SEEDS = 1_000;
const journal = { fileSizeBytes: 32_768, bypassSizeBytesMin: 3_000, lazySizeBytesMax: 4_096 };
/** Value sizes. 0: a membership entry; 10: stays in memory; 2,500: flushed to the segment; 4,000: bypasses the journal. */
const SIZES = [0, 10, 2_500, 4_000, 4_000];

function run(seed: number): void {
  const random = new SeededRandom(seed);
  const queue = new DiskQueue();
  let disk = new SimulatedDisk({ scheduler: queue.scheduler, random, alignmentBytes: 512 });
  const open = () => openStore(disk, queue, { journal }).store;
  const store = open();
  const log = store.create(KEY, LOG_CONFIG);
  // One of the next syncs of a directory is so slow that everything else completes before it.
  let syncsLeft = random.pick([0, 0, 1, 2]);
  const syncDirectory = disk.syncDirectory.bind(disk);
  disk.syncDirectory = (path, done) => (syncsLeft-- === 0 ? undefined : syncDirectory(path, done));
  const written: Buffer[] = [];
  for (let left = 1 + random.below(3); left > 0; left--) {
    const valueSizeBytes = random.pick(SIZES);
    const entry =
      valueSizeBytes === 0
        ? payloadEntry(log, EntryKind.membership, Buffer.from('voters'))
        : batchEntry(log, { valueSizeBytes });
    written.push(entry.bytes);
    log.append([entry]);
    store.flush();
    queue.step(random.below(30));
  }
  const { durableIndex } = log;
  disk = disk.crash(random.pick(['power', 'power', 'process'] as const));
  open();
  disk = disk.crash(random.pick(['power', 'process'] as const));
  const reopened = openStore(disk, queue, { journal });
  closeStore(reopened.store, queue);
  // A missing file does not fail the checkpoint: it is replaced, and the log counts as damaged.
  expect(reopened.events.lines.filter((line) => /^(damaged|failed)/.test(line))).toEqual([]);
  disk = disk.crash('power');

  const recovered = open().log(KEY);
  const entries = recovered ? entriesOf(recovered, queue) : [];
  expect(entries.length).toBeGreaterThanOrEqual(durableIndex);
  expect(entries.every(({ bytes }, at) => bytes.equals(written[at]!))).toBe(true);
}

test('a new segment keeps its durable entries, and can be checkpointed, after two crashes', () => {
  for (let seed = 1; seed <= SEEDS; seed++) {
    try {
      run(seed);
    } catch (cause) {
      throw new Error(`seed ${seed} failed`, { cause });
    }
  }
});
