/** A store with the limits of a broker of 512 MiB on a simulated volume, and the clients that use it. */
import assert from 'node:assert/strict';
import { buildBatch } from '../../../protocol/batch/record-build';
import { openLogStore } from '../../../storage/open/log-store';
import type { Store } from '../../../storage/store/store';
import { EntryKind, type JournalConfig, type StoredLog } from '../../../storage/types';
import { LOG_CONFIG, Queue, storeOptions, TOPIC } from '../../storage/store-fixture';
import { SimulatedDisk } from '../disk/disk';
import { SimulatedVolume, type VolumeSize } from '../disk/volume';
import { SeededRandom } from '../random';
import { Scheduler, simulatedMonotonicClock } from '../scheduler';

const JOURNAL: JournalConfig = {
  fileSizeBytes: 64 << 20,
  bypassSizeBytesMin: 100 << 10,
  lazySizeBytesMax: 16 << 20,
  replaySizeBytesMax: 80 << 20,
  recentSizeBytesMax: 0,
};

export class VolumeWorld {
  readonly scheduler = new Scheduler();
  readonly checkpointsMs: number[] = [];
  disk: SimulatedDisk;
  store!: Store;
  readonly #random: SeededRandom;
  readonly #journal: JournalConfig;
  readonly #unstored = new Map<StoredLog, { readonly index: number; readonly done: () => void }[]>();

  /** The disk is fast until `limit` is called. */
  constructor(
    seed: number,
    journal: Partial<JournalConfig> = {},
    private readonly isCloseBounded = false,
  ) {
    this.#random = new SeededRandom(seed);
    this.#journal = { ...JOURNAL, ...journal };
    this.disk = new SimulatedDisk({ scheduler: this.scheduler, random: this.#random.split() });
    this.#open();
  }

  limit(size: VolumeSize): void {
    this.disk.faults.volume = new SimulatedVolume(this.scheduler, size);
  }

  /** Returns the simulated time that `run` took to call its argument. */
  wait(run: (done: () => void) => void): number {
    const beganMs = this.scheduler.nowMs;
    let isDone = false;
    run(() => {
      isDone = true;
    });
    assert(
      this.scheduler.runUntil(() => isDone),
      'The work made no progress.',
    );
    return this.scheduler.nowMs - beganMs;
  }

  restart(): void {
    this.disk = this.disk.crash('power');
    this.#open();
  }

  createLogs(count: number): StoredLog[] {
    return Array.from({ length: count }, () => {
      const log = this.store.create({ topicId: TOPIC, partition: this.#unstored.size }, LOG_CONFIG);
      this.#unstored.set(log, []);
      return log;
    });
  }

  /** Appends a batch with a new key, and calls `done` when it is durable. */
  append(log: StoredLog, sizeBytes: number, done: () => void = () => {}): void {
    const { endOffset: baseOffset } = log;
    const index = log.lastIndex + 1;
    const records = [{ timestamp: 1, key: Buffer.from(String(index)), value: Buffer.alloc(sizeBytes, 1) }];
    const bytes = buildBatch({ records, baseOffset, leaderEpoch: 1 });
    const nextOffset = baseOffset + 1;
    log.append([{ index, term: 1, kind: EntryKind.batch, baseOffset, nextOffset, maxTimestamp: 1, bytes }]);
    this.#unstored.get(log)!.push({ index, done });
    this.scheduler.endOfTurn(this.disk.lifetime, () => this.store.flush());
  }

  /** Appends `count` batches to the logs in turn, with at most `inFlightCount` of them not durable. */
  fill(
    logs: readonly StoredLog[],
    { count, inFlightCount, sizeBytes }: { count: number; inFlightCount: number; sizeBytes: number },
    done: () => void,
  ): void {
    let sentCount = 0;
    let storedCount = 0;
    const send = (): void => {
      if (sentCount === count) return;
      this.append(logs[sentCount++ % logs.length]!, sizeBytes, () =>
        ++storedCount === count ? done() : send(),
      );
    };
    for (let left = inFlightCount; left > 0; left--) send();
  }

  /** Starts a producer of small batches at random times. The returned list collects its waits in milliseconds. */
  produce(perSecond: number): number[] {
    const { disk, scheduler } = this;
    const [log] = this.createLogs(1);
    const waitsMs: number[] = [];
    const send = (): void => {
      const sentMs = scheduler.nowMs;
      this.append(log!, 300, () => waitsMs.push(scheduler.nowMs - sentMs));
      scheduler.after(this.#random.exponential(1000 / perSecond), disk.lifetime, send);
    };
    send();
    return waitsMs;
  }

  #open(): void {
    const { disk, scheduler } = this;
    const options = storeOptions(
      new Queue(),
      { lines: [] },
      {
        timers: simulatedMonotonicClock(scheduler, disk.lifetime),
        isCloseBounded: this.isCloseBounded,
        journal: this.#journal,
        snapshotState: (log) => ({ index: log.lastIndex, bytes: Buffer.from('state') }),
        onCheckpoint: (durationMs) => this.checkpointsMs.push(durationMs),
        onStored: (log, index) => {
          const unstored = this.#unstored.get(log)!;
          while (unstored.length > 0 && unstored[0]!.index <= index)
            scheduler.after(0, disk.lifetime, unstored.shift()!.done);
        },
      },
    );
    this.wait((done) =>
      openLogStore(disk, options, (error, store) => {
        assert.ifError(error);
        this.store = store as Store;
        done();
      }),
    );
  }
}
