import type { LogPosition } from '../../../../raft';
import type { CopyOutline, RebuildStep } from '../../../../src/partition/copies/rebuild-codec';
import { RebuildTarget } from '../../../../src/partition/copies/rebuild-target';
import { encodeSavedState } from '../../../../src/partition/log/saved-state';
import { ProducerState } from '../../../../src/partition/producers/producer-state';
import type { LogEntry } from '../../../../storage';
import { type Disk, DiskError } from '../../../../storage/disk/disk';
import { batchEntry } from '../../../storage/store-fixture';
import { lineLogger, textBatch } from '../../../support/fixtures';
import { PartitionCluster } from '../../../support/partition-cluster';
import { Reply, TOPIC_ID } from '../../../support/partition-world';
import { logOf } from '../../migration/common/source';

const keyOf = (partition: number) => ({ topicId: TOPIC_ID, partition });
const head = { key: keyOf(0), term: 1, copy: 1, isWhole: false };
type Head = Partial<typeof head>;
const EMPTY_LOG: Head = { key: keyOf(1) };

/** The copy has the entries 8 to 10, of 100 bytes each. */
const beginning = { index: 8, offset: 7, previousTerm: 1 };
const entryAt = (index: number): LogEntry =>
  batchEntry({ lastIndex: index - 1, endOffset: index - 1, lastTerm: 1 }, { valueSizeBytes: 32 });
const EDGE = {
  index: 10,
  term: 1,
  nextOffset: 10,
  startOffset: 7,
  epochs: [{ epoch: 1, startIndex: 2, startOffset: 0 }],
  stateIndex: 10,
  compactedIndex: 10,
};
const KNOWN_EDGE = { ...EDGE, index: 2, stateIndex: 2 };

/** The test plays the leader. Partition 0 has 1,000 bytes, partition 1 none. The margin of the volume is 100 bytes. */
class Follower {
  readonly cluster = new PartitionCluster({ nodeCount: 2 });
  readonly lines: string[] = [];
  readonly target: RebuildTarget;
  leader = { nodeId: 1, incarnation: 'disk-1', bootId: 'first' };
  spaceError: DiskError | null = null;
  sweepCount = 0;
  /** The step whose state is cut off. */
  damagedStep = '';
  entryAt = entryAt;
  whileMeasuring = (): void => {};

  constructor(public usableBytes = 3_000) {
    const { cluster } = this;
    for (const index of [0, 1]) cluster.create(index);
    cluster.append(cluster.elected(), textBatch('x'.repeat(930)));
    cluster.pass(100);
    cluster.crash(1);
    const { driver, machine, partitions, store } = cluster.node(2);
    const space: Disk['space'] = (done) => {
      this.whileMeasuring();
      done(this.spaceError, { totalBytes: 4_000, usableBytes: this.usableBytes });
    };
    const clock = machine.host.monotonic;
    const after = (delayMs: number, run: () => void) =>
      clock.after(delayMs, () => {
        this.sweepCount++;
        run();
      });
    this.target = new RebuildTarget({
      host: { monotonic: { after } as typeof clock, disk: { space } as Disk },
      store: store!,
      logger: lineLogger(this.lines),
      schedule: () => driver!.schedule(),
      find: ({ topicId, partition }) => partitions!.get(topicId, partition),
    });
  }

  get replica() {
    return this.cluster.replica(2);
  }

  begin(outline: Partial<CopyOutline> = {}, changes: Head = {}): boolean {
    const step = { ...head, ...changes, step: 'begin', beginning } as const;
    return this.#send({ ...step, outline: { edge: EDGE, sizeBytes: 300, isDamaged: false, ...outline } });
  }

  add(indexes = [8, 9, 10], changes: Head = {}): boolean {
    return this.#send({ ...head, ...changes, step: 'add' }, indexes.map(this.entryAt));
  }

  finish(edge: CopyOutline['edge'] = EDGE, changes: Head = {}): boolean {
    return this.#send({ ...head, ...changes, step: 'finish', edge });
  }

  await(entry: LogPosition): boolean {
    return this.#send({ ...head, step: 'await', entry });
  }

  /** Sends the steps until one is rejected, and returns what became of the log. */
  copy(outline: Partial<CopyOutline>, changes: Head = {}): string {
    const edge = outline.edge ?? EDGE;
    const isDone =
      this.begin(outline, changes) &&
      this.add(undefined, changes) &&
      this.finish({ ...edge, stateIndex: edge.index }, changes);
    const { log } = this.cluster.replica(2, changes.key?.partition);
    if (isDone) return log.endOffset === EDGE.nextOffset ? 'replaced' : 'up to date';
    return log.isDropped ? 'dropped' : 'kept';
  }

  #send(step: RebuildStep, entries: readonly LogEntry[] = []): boolean {
    const memberships = [...this.cluster.replica(2, 1).membership.node!.memberships];
    const whole = encodeSavedState({ highWatermark: 10, memberships, producers: new ProducerState() });
    const state = step.step === this.damagedStep ? whole.subarray(0, -1) : whole;
    const reply = new Reply<boolean>();
    this.target.take(this.leader, { step, state, entries }, reply.take);
    this.cluster.until(() => reply.isThere);
    return reply.value!;
  }
}

test.each<[string, string, number, Partial<CopyOutline>]>([
  ['takes half of the free space', 'replaced', 600, {}],
  ['takes more than half', 'dropped', 599, {}],
  ['just fits without the log', 'dropped', 600, { sizeBytes: 1_500 }],
  ['would leave no margin without the log', 'kept', 599, { sizeBytes: 1_500 }],
  ['is small and leaves its own size free', 'replaced', 80, { sizeBytes: 40 }],
  ['is small, damaged and leaves less than its own size', 'kept', 79, { sizeBytes: 40, isDamaged: true }],
  ['meets a full disk', 'dropped', 0, {}],
  ['meets a disk of unknown size', 'replaced', -1, {}],
  ['is damaged and just fits', 'replaced', 400, { isDamaged: true }],
  ['is damaged and would leave no margin', 'kept', 399, { isDamaged: true }],
  ['has no newer commit and just fits', 'replaced', 400, { edge: { ...EDGE, stateIndex: 2 } }],
  ['has no newer commit and does not fit', 'kept', 399, { edge: { ...EDGE, stateIndex: 2 } }],
  ['has nothing new', 'up to date', 0, { edge: KNOWN_EDGE }],
  ['ends in a later term than its leader has', 'kept', 599, { edge: { ...EDGE, term: 2 } }],
])('if the copy %s, the log is %s', (_, expected, usableBytes, outline) => {
  expect(new Follower(usableBytes).copy(outline)).toBe(expected);
});

// A fetch limits its overlapping reads to this size.
test('the readable size covers the batches that came with a copy', () => {
  const follower = new Follower(4_000);
  follower.entryAt = (index) =>
    batchEntry({ lastIndex: index - 1, endOffset: index - 1, lastTerm: 1 }, { valueSizeBytes: 500 });
  expect(follower.copy({ sizeBytes: 1_800 })).toBe('replaced');
  expect(follower.replica.readableSizeBytes(7, 'read_uncommitted')).toBeGreaterThan(1_500);
});

test('a copy is accepted if the free space cannot be measured', () => {
  const follower = new Follower(0);
  follower.spaceError = new DiskError('EIO', 'statfs', '.', '');
  expect(follower.copy({})).toBe('replaced');
});

test('a log is not dropped if it is empty or being copied itself', () => {
  const follower = new Follower(400);
  follower.replica.onCopyBegun();
  expect([follower.copy({}), follower.copy({}, EMPTY_LOG)]).toEqual(['replaced', 'replaced']);
});

test('only a log that awaits repair takes a whole copy, and not from an earlier term', () => {
  const follower = new Follower(400);
  const heads = [{ isWhole: true }, {}, {}, { isWhole: true, term: 0 }, { isWhole: true }];
  expect(heads.map((each) => follower.begin({}, each))).toEqual([false, false, false, false, true]);
  expect(follower.copy({}, { isWhole: true })).toBe('replaced');
});

test('with little room, a damaged log is dropped', () => {
  const follower = new Follower(400);
  follower.replica.membership.noteDamage('a checksum is wrong');
  follower.replica.membership.leaveForCopy();
  expect(follower.copy({}, { isWhole: true })).toBe('dropped');
});

test.each<[string, number, Partial<CopyOutline>, number[]]>([
  ['has just begun', 300, {}, []],
  ['has written a part', 100, {}, [8, 9]],
  ['has exceeded its outline', 0, { sizeBytes: 100 }, [8, 9]],
])('a copy that %s reserves %i bytes', (_, reservedBytes, outline, indexes) => {
  const follower = new Follower();
  follower.begin(outline);
  for (const index of indexes) follower.add([index]);
  const fits = (sizeBytes: number) => follower.begin({ sizeBytes }, EMPTY_LOG);
  expect([2_901 - reservedBytes, 2_900 - reservedBytes].map(fits)).toEqual([false, true]);
});

test('only an empty copy is accepted while others have reserved more than is free', () => {
  const follower = new Follower();
  follower.begin();
  follower.usableBytes = 0;
  expect([1, 0].map((sizeBytes) => follower.begin({ sizeBytes }, EMPTY_LOG))).toEqual([false, true]);
});

test('only the fourth rejection in a row is logged', () => {
  const follower = new Follower();
  const counts = [5, 5, 5, 1, 5, 5, 5, 5, 5].map((kilobytes) => {
    follower.begin({ sizeBytes: 1_000 * kilobytes });
    return follower.lines.length;
  });
  expect(counts).toEqual([0, 0, 0, 0, 0, 0, 0, 1, 1]);
  expect(follower.lines).toEqual([
    'warn t-0 waits for disk space: the copy from its leader needs 5100 bytes, and 3000 are available',
  ]);
  expect(follower.add()).toBe(false);
});

test('a new attempt is rejected once if the last one has written files', () => {
  const follower = new Follower();
  expect([follower.begin(), follower.begin(), follower.add()]).toEqual([true, true, true]);
  expect([follower.begin(), follower.begin()]).toEqual([false, true]);
});

test('steps of another copy or of another process are rejected', () => {
  const follower = new Follower();
  follower.begin();
  expect([follower.add([8], { copy: 2 }), follower.add([8])]).toEqual([false, true]);
  follower.leader = { ...follower.leader, bootId: 'second' };
  expect(follower.add([9])).toBe(false);
});

test('a malformed step is rejected, and so is every step after the close', () => {
  const follower = new Follower();
  const reply = new Reply<boolean>();
  follower.target.take(follower.leader, null, reply.take);
  follower.target.close();
  expect([reply.value, follower.begin()]).toEqual([false, false]);
});

test.each<[string, (follower: Follower) => void]>([
  ['a new term begins', ({ replica }) => replica.meetTerm(2)],
  ['the broker stops', ({ target }) => target.close()],
])('a copy is rejected if %s while the free space is measured', (_, change) => {
  const follower = new Follower();
  follower.whileMeasuring = () => change(follower);
  expect(follower.begin()).toBe(false);
});

test('a slow copy keeps its space until a new term begins', () => {
  const follower = new Follower();
  const isSpaceFree = (): boolean => follower.begin({ sizeBytes: 2_900 }, EMPTY_LOG);
  follower.begin();
  follower.cluster.pass(1_500);
  expect(isSpaceFree()).toBe(false);
  follower.cluster.pass(1_000);
  follower.replica.meetTerm(2);
  follower.cluster.pass(1_000);
  expect(isSpaceFree()).toBe(true);
});

test.each([
  [8, [7, 8]],
  [9, [7, 9]],
  [10, [7]],
])('a copy that is compacted up to entry %i has segments from the offsets %j', (compactedIndex, expected) => {
  const follower = new Follower();
  const edge = { ...EDGE, compactedIndex };
  follower.begin({ edge });
  for (const index of [8, 9, 10]) follower.add([index]);
  follower.finish(edge);
  expect(follower.replica.log.segments.map(({ baseOffset }) => baseOffset)).toEqual(expected);
});

test('a step that cannot be decoded gets a rejection', () => {
  const cluster = new PartitionCluster({ nodeCount: 2 });
  const reply = new Reply<unknown[]>();
  cluster
    .node(1)
    .peers!.request(2, 'partition.rebuild', Buffer.alloc(1), 1_000, (...result) => reply.take(result));
  cluster.pass(100);
  expect(reply.value).toEqual([null, Buffer.of(2)]);
});

test('a log that may use the whole reserve of the disk is not dropped', () => {
  const follower = new Follower(399);
  const { log } = follower.replica;
  follower.cluster.node(2).store!.configure(log, { ...log.config, fullDiskUse: 'all' });
  expect(follower.copy({})).toBe('kept');
});

test('a fenced log is not dropped', () => {
  const follower = new Follower(399);
  follower.replica.membership.fence();
  follower.replica.membership.noteDamage('it has another history');
  expect(follower.copy({}, { isWhole: true })).toBe('kept');
});

test('a dropped log ends at the commit that it has missed, and its parked fetches wake', () => {
  const follower = new Follower(0);
  const wake = jest.fn();
  const positions = [{ partition: follower.replica, offset: 1 }];
  follower.cluster
    .node(2)
    .partitions!.parkFetch(
      { positions, isolation: 'read_uncommitted', sizeBytesMin: 1, waitMs: 60_000, readsFollowers: true },
      wake,
    );
  expect(wake).toHaveBeenCalledTimes(0);
  expect(follower.begin()).toBe(false);
  expect(wake).toHaveBeenCalledTimes(1);
  const { firstIndex, lastIndex, sizeBytes } = follower.replica.log;
  expect([firstIndex, lastIndex, sizeBytes]).toEqual([11, 10, 0]);
});

test('entries that the disk does not take are rejected', () => {
  const follower = new Follower();
  follower.begin({ edge: { ...EDGE, compactedIndex: 8 } });
  follower.add([8]);
  follower.cluster.node(2).machine.disk.faults.spaceSizeBytes = 0;
  expect(follower.add([9])).toBe(false);
});

test('the warning reports no negative space while other copies have reserved more than is free', () => {
  const follower = new Follower();
  follower.begin();
  follower.usableBytes = 0;
  for (let count = 0; count < 4; count++) follower.begin({}, EMPTY_LOG);
  expect(follower.lines).toEqual([expect.stringContaining('needs 400 bytes, and 0 are available')]);
});

test('a partition that is deleted while it drops its log is not opened again', () => {
  const { cluster, replica } = new Follower();
  const done = jest.fn();
  replica.dropLog({ index: 10, term: 1 }, done);
  cluster.node(2).partitions!.remove(TOPIC_ID, 0);
  cluster.pass(500);
  expect([done.mock.calls, replica.membership.member === null]).toEqual([[[]], true]);
});

test('the segments of a copy age from its arrival', () => {
  const follower = new Follower();
  const startMs = follower.cluster.node(2).machine.host.monotonic.nowMs();
  follower.copy({});
  expect(follower.replica.log.segments[0]!.writtenMs).toBeGreaterThanOrEqual(startMs);
});

test.each<[string, number, (follower: Follower) => void]>([
  ['continues', 3, () => {}],
  ['is finished', 1, (follower) => follower.add() && follower.finish()],
  ['is closed', 0, ({ target }) => target.close()],
])('a copy that %s causes %i sweeps in three seconds', (_, count, change) => {
  const follower = new Follower();
  follower.begin();
  change(follower);
  follower.cluster.pass(3_100);
  expect(follower.sweepCount).toBe(count);
});

test('a replica that is still installing a copy rejects the next one at once', () => {
  const follower = new Follower();
  const { member, node } = follower.replica.membership;
  member!.compareWith(EDGE);
  member!.exchangeLog({ ...EDGE, state: Buffer.alloc(0) }, node!.memberships);
  expect(follower.begin()).toBe(false);
});

test.each<[string, Partial<LogPosition>, string, string | null]>([
  ['valid states', {}, '', null],
  ['a damaged awaited state', {}, 'await', 'cut off'],
  ['a damaged provisional state', {}, 'finish', 'cut off'],
  ['an awaited entry that it has passed', { index: 10 }, '', 'cannot await'],
  ['an awaited index that is not an integer', { index: 11.5 }, '', 'cannot await'],
  ['an awaited term after that of its leader', { term: 2 }, '', 'cannot await'],
  ['an awaited term of 0', { term: 0 }, '', 'cannot await'],
])('a copy with %s is checked before it replaces the log', (_, entry, damagedStep, problem) => {
  const follower = new Follower();
  follower.damagedStep = damagedStep;
  follower.begin();
  follower.add();
  follower.await({ index: 11, term: 1, ...entry });
  const isDone = follower.finish({ ...EDGE, isStateChecked: true });
  expect([isDone, follower.replica.log.endOffset, follower.lines]).toEqual(
    problem === null ? [true, 10, []] : [false, 1, [expect.stringContaining(problem)]],
  );
});

test('a transaction stays open although an earlier leader has left its producer out of the copy', () => {
  const follower = new Follower();
  const batches = logOf('7:a 8:b/5 9:c', { leaderEpoch: 1 });
  follower.entryAt = (index) => ({ ...entryAt(index), maxTimestamp: 1, bytes: batches[index - 8]! });
  expect([follower.copy({}), follower.replica.lastStableOffset]).toEqual(['replaced', 8]);
});
