/** Compares the waits of a small producer beside each kind of bulk work with its waits alone. */
import assert from 'node:assert/strict';
import type { StoredLog } from '../../../storage/types';
import type { VolumeSize } from '../disk/volume';
import { VolumeWorld } from './world';

const MIB = 1 << 20;
/** Both p99s include the default `linger.ms` of Java and librdkafka, as a producer's would. */
const LINGER_MS = 5;
/** With the marks that follow its writes, the producer takes about twice this share of the operations. */
const IOPS_SHARE = 1 / 6;
const BATCHES_PER_SECOND_MAX = 200;
const ALONE_COUNT = 300;
/** Reading is so much faster than the other work that one pass would give too few waits for a p99. */
const READ_PASSES = 4;
export const RATIO_MAX = 3;

/** Prepares work of the given size on a fast disk, and returns the function that runs it. */
type BulkWork = (world: VolumeWorld, mebibytes: number) => (done: () => void) => void;

function storedLog(world: VolumeWorld, mebibytes: number): StoredLog {
  const log = world.createLogs(1)[0]!;
  world.wait((done) =>
    world.fill([log], { count: 4 * mebibytes, inFlightCount: 4, sizeBytes: 260_000 }, done),
  );
  log.roll();
  world.append(log, 1);
  world.wait((done) => world.store.rewrites.checkpointThen(done));
  return log;
}

export const BULK_WORK = {
  /** It syncs four logs for each mebibyte. */
  checkpoint(world, mebibytes) {
    const logs = world.createLogs(4 * mebibytes);
    world.wait((done) => world.fill(logs, { count: logs.length, inFlightCount: 4, sizeBytes: 5_000 }, done));
    return (done) => world.store.rewrites.checkpointThen(done);
  },
  compaction(world, mebibytes) {
    const log = storedLog(world, mebibytes);
    const request = {
      firstDirtyOffset: 0,
      endOffset: log.endOffset,
      nowMs: 1,
      deleteRetentionMs: 1,
      aborted: [],
      lastOfProducers: new Map(),
      isStateNew: false,
      segmentSizeBytesMax: 1 << 30,
      limits: { mapSizeBytesMax: MIB, mapLoadMax: 0.9, readSizeBytes: MIB / 2, bytesPerSecondMax: Infinity },
    };
    return (done) =>
      log.compact(request, (error, { writtenSizeBytes }) => {
        assert(error === null && writtenSizeBytes > mebibytes * 1e6);
        done();
      });
  },
  /** This is the new replica. Its leader is a cold reader. */
  move(world, mebibytes) {
    const log = world.createLogs(1)[0]!;
    log.setBackground(true);
    return (done) => world.fill([log], { count: mebibytes, inFlightCount: 8, sizeBytes: 1_040_000 }, done);
  },
  'cold reader'(world, mebibytes) {
    const log = storedLog(world, mebibytes);
    const batchCount = 4 * mebibytes;
    const read = (count: number, done: () => void): void => {
      if (count >= READ_PASSES * batchCount) return done();
      const offset = count % batchCount;
      log.read({ offset, endOffset: log.endOffset, sizeBytesMax: MIB, atLeastOne: true }, (error, result) => {
        assert.ifError(error);
        result.release();
        read(count + Math.round(result.sizeBytes / 260_000), done);
      });
    };
    return (done) => read(0, done);
  },
} satisfies Record<string, BulkWork>;

export interface Comparison {
  readonly aloneMs: number;
  readonly besideMs: number;
  readonly longestMs: number;
  readonly workMs: number;
}

const p99 = (waitsMs: readonly number[]): number =>
  LINGER_MS + waitsMs.toSorted((one, other) => one - other)[Math.floor(waitsMs.length * 0.99)]!;

export function compare(work: BulkWork, size: VolumeSize, mebibytes: number, seed: number): Comparison {
  const world = new VolumeWorld(seed);
  const run = work(world, mebibytes);
  // A new store fills its journal and its reserve, which would count as waits without bulk work.
  world.wait((done) => world.append(world.createLogs(1)[0]!, 1, done));
  world.scheduler.advance(1_000);
  world.limit(size);
  const perSecond = Math.min(IOPS_SHARE * size.iops, BATCHES_PER_SECOND_MAX);
  const waitsMs = world.produce(perSecond);
  world.scheduler.advance((1000 * ALONE_COUNT) / perSecond);
  const aloneMs = p99(waitsMs.splice(0));
  const workMs = world.wait(run);
  // The batches that the work has delayed are durable before this one.
  world.wait((done) => world.append(world.createLogs(1)[0]!, 1, done));
  return { aloneMs, besideMs: p99(waitsMs), longestMs: LINGER_MS + Math.max(...waitsMs), workMs };
}
