import { emptyBatch, nextOffsetOf } from '../../../../../protocol/batch';
import { checkedBatches } from '../../../../../src/migration/common/batches';
import { type Fetched, PartitionCopy } from '../../../../../src/migration/mirror/live/partition-copy';
import { SeededRandom } from '../../../../sim/random';
import { lineLogger, topicConfig } from '../../../../support/fixtures';
import {
  committedRecordsOf,
  completed,
  encodeBatch,
  isMarker,
  randomHistory,
} from '../../../../support/log-history';
import { PartitionCluster } from '../../../../support/partition-cluster';
import { logOf, logText } from '../../common/source';

const COMPACTED = { 'cleanup.policy': 'compact' };

/** A copy on a real replica. The test plays the fetcher. */
class Copying {
  readonly lines: string[] = [];
  readonly cluster: PartitionCluster;
  readonly copy: PartitionCopy;

  constructor(configs: Record<string, string> = {}, nodeCount = 1) {
    this.cluster = new PartitionCluster({ nodeCount });
    this.cluster.create(0, { config: topicConfig({ 'mirror.name': 'old', ...configs }) });
    this.copy = new PartitionCopy(this.cluster.elected(), this.machine.host, lineLogger(this.lines), null);
    this.follow();
  }

  get machine() {
    return this.cluster.node(1).machine;
  }

  get log(): string {
    const { replica } = this.copy;
    const { buffers } = this.cluster.fetch(replica, replica.startOffset);
    return `${replica.startOffset}..${replica.highWatermark} ${logText(checkedBatches(Buffer.concat(buffers)))}`.trim();
  }

  follow(): void {
    this.copy.follow({ nodeId: 1, epoch: 0, topicId: '' });
  }

  settle<T>(promise: Promise<T>): Promise<T> {
    this.cluster.pass(50);
    return promise;
  }

  async position() {
    return (await this.settle(this.copy.position()))!;
  }

  async take(log: string, highWatermark: number, more: Partial<Fetched> = {}): Promise<boolean> {
    const hadRecords = this.copy.take(await this.position(), { ...fetched(log, highWatermark), ...more });
    await this.settle(this.copy.written);
    return hadRecords;
  }

  /** Serves a log, `count` batches at a time, for long enough to copy it. */
  async serve(log: readonly Buffer[], logStartOffset = 0, count = 1): Promise<void> {
    const { copy } = this;
    const highWatermark = nextOffsetOf(log.at(-1)!, 0);
    for (let turn = 0; turn < 200 && copy.leader !== null && copy.replica.endOffset < highWatermark; turn++) {
      const position = await this.position();
      const records = Buffer.concat(
        log.filter((batch) => nextOffsetOf(batch, 0) > position.offset).slice(0, count),
      );
      if (position.offset < logStartOffset) copy.takeBounds(position, logStartOffset, highWatermark);
      else copy.take(position, { records, highWatermark, logStartOffset, isConclusive: true });
    }
    await this.settle(copy.written);
  }
}

const fetched = (log: string, highWatermark: number): Fetched => ({
  records: Buffer.concat(logOf(log)),
  highWatermark,
  logStartOffset: 0,
  isConclusive: true,
});

test('the status has both ends, the age of the last fetch, and open transactions', async () => {
  const run = new Copying();
  const copying = { state: 'copying', reason: null };
  expect(run.copy.status).toEqual({
    ...copying,
    endOffset: 0,
    sourceEndOffset: -1,
    ageMs: -1,
    hasOpenTransaction: false,
  });
  expect(await run.take('0:a/0', 9)).toBe(true);
  expect(run.copy.status).toEqual({
    ...copying,
    endOffset: 1,
    sourceEndOffset: 9,
    ageMs: expect.closeTo(100, -1),
    hasOpenTransaction: true,
  });
  expect(await run.position()).toMatchObject({ offset: 1, lastBatch: null });
});

test.each([
  ['0:ab 2:c', 3, '0..3 0:ab 2:c', true, null],
  ['0:_b 2:c', 3, '0..3 0:ab 2:c', true, null],
  ['0:ab', 2, '0..2 0:ab', true, null],
  ['2:c', 3, '0..3 0:ab 2:c', true, null],
  ['3:d', 4, '0..4 0:ab 3:d', true, null],
  ['', 2, '0..2 0:ab', false, null],
  ['0:ax 2:c', 3, '0..2 0:ab', false, 'written again'],
  ['0:___', 3, '0..2 0:ab', false, 'written again'],
  ['', 1, '0..2 0:ab', false, 'it ends at offset 1, and the copy at 2'],
])(
  'after 0:ab and an interruption, the response "%s" with end %i gives %s',
  async (response, end, log, isServed, reason) => {
    const run = new Copying();
    await run.take('0:ab', 2);
    run.follow();
    expect((await run.position()).offset).toBe(1);
    expect([await run.take(response, end), run.log, run.copy.leader === null]).toEqual([
      isServed,
      log,
      reason !== null,
    ]);
    expect(run.copy.status).toMatchObject(
      reason ? { state: 'stopped', reason: expect.stringContaining(reason) } : { state: 'copying' },
    );
    expect([run.copy.stopReason !== null, run.copy.status.sourceEndOffset]).toEqual(
      reason === 'written again' ? [true, 2] : [false, end],
    );
  },
);

test('a batch that overlaps the copy without an interruption is retried', async () => {
  const run = new Copying();
  await run.take('0:ab', 2);
  expect([await run.take('1:xy', 3), run.copy.stopReason]).toEqual([false, null]);
  expect(run.copy.status).toMatchObject({
    state: 'stopped',
    reason: expect.stringContaining('begins before the end'),
  });
});

test.each([
  [['2:c'], 'stopped'],
  [['0:ab 2:c', '3:d'], 'copying'],
])('a source that was shorter and then returns %j leaves the copy %s', async (responses, state) => {
  const run = new Copying();
  await run.take('0:ab', 2);
  run.copy.takeBounds(await run.position(), 0, 1);
  for (const response of responses) {
    run.follow();
    await run.take(response, 4);
  }
  expect(run.copy.status.state).toBe(state);
});

test.each([
  [0, 1, 'stopped', undefined],
  [0, 2, 'waiting', undefined],
  [2, 5, 'waiting', undefined],
  [3, 5, 'copying', 3],
])('offset 2 outside %i..%i leaves the copy %s, to fetch from %s', async (start, end, state, offset) => {
  const run = new Copying();
  await run.take('0:ab', 2);
  run.copy.takeBounds(await run.position(), start, end);
  expect([run.copy.status.state, (await run.position())?.offset]).toEqual([state, offset]);
  run.copy.retry('lost');
  run.follow();
  expect((await run.position()).offset).toBe(1);
});

test.each([
  ['2:c', 'copying'],
  ['1:bc', 'stopped'],
])('a source that starts at the end of the copy and returns %s leaves it %s', async (response, state) => {
  const run = new Copying();
  await run.take('0:ab', 2);
  run.follow();
  run.copy.takeBounds(await run.position(), 2, 3);
  expect(await run.position()).toMatchObject({ offset: 2, lastBatch: null });
  await run.take(response, 3, { logStartOffset: 2 });
  expect([run.copy.status.state, run.copy.stopReason === null]).toEqual([state, state === 'copying']);
});

test.each([
  ['0:ab', '', 1, 2, '1..2 0:ab', false, ''],
  ['0:ab', '', 2, 2, '2..2', false, ''],
  ['', '5:c', 5, 6, '5..6 5:c', false, ''],
  ['0:a/1 1:b/2', '5:c', 5, 6, '5..6 5:c', false, '2 to 4'],
  ['0:a/1 1:b/2', '', 5, 5, '5..5', false, '2 to 4'],
  ['0:a/1 1:b/2', '4:c', 3, 5, '3..5 3:ABORT/2 4:c', false, '2 to 2'],
  ['0:a/1 1:b/2', '3:COMMIT/1', 3, 4, '3..4 3:COMMIT/1', false, '2 to 2'],
  ['0:a/1 1:b/2', '3:COMMIT/2', 3, 4, '3..4 3:COMMIT/2', false, '2 to 2'],
  ['0:a/1', '1:bc', 2, 3, '2..3 1:bc', true, ''],
  ['0:a/1', '2:c', 1, 3, '1..3 1:ABORT/1 2:c', false, ''],
])(
  'after "%s", the response "%s" of a source with offsets %i..%i gives %s',
  async (first, response, logStartOffset, end, log, isOpen, lost) => {
    const run = new Copying();
    await run.take(first, 0);
    if (logStartOffset > run.copy.replica.endOffset)
      run.copy.takeBounds(await run.position(), logStartOffset, end);
    await run.take(response, end, { logStartOffset });
    const hasOpen = [...run.copy.replica.describeProducers()].some(
      ({ transactionStartOffset }) => transactionStartOffset >= 0,
    );
    expect([run.log, hasOpen]).toEqual([log, isOpen]);
    expect(run.lines).toEqual(
      lost ? [`warn t-0: the source deleted offsets ${lost} before they were copied`] : [],
    );
  },
);

describe('lost markers', () => {
  test.each([
    ['0:a/1', '2:b/1 3:COMMIT/1', '0..4 0:a/1 1:ABORT/1 2:b/1 3:COMMIT/1'],
    ['0:a/1', '0:a/1 2:b/1 3:COMMIT/1', '0..4 0:a/1 2:b/1 3:COMMIT/1'],
    ['0:a/1', '2:ABORT/1', '0..3 0:a/1 2:ABORT/1'],
    ['0:a/1', '1:__ 3:c', '0..4 0:a/1 1:ABORT/1 3:c'],
    ['0:a/1 1:x 2:b/1', '1:x 2:b/1 4:COMMIT/1', '0..5 0:a/1 1:x 2:b/1 4:COMMIT/1'],
    ['0:a/1 1:b/2', '0:a/1 3:COMMIT/1', '0..4 0:a/1 1:b/2 2:ABORT/2 3:COMMIT/1'],
  ])('"%s" continued from the compacted log "%s" gives %s', async (first, source, log) => {
    const run = new Copying(COMPACTED);
    await run.take(first, 9);
    await run.serve(logOf(source));
    expect(run.log).toBe(log);
  });

  test('an emptied marker ends a transaction whose write is still in flight', async () => {
    const run = new Copying(COMPACTED);
    const source = [emptyBatch(logOf('1:ABORT/1')[0]!), ...logOf('2:COMMIT/1')];
    for (const batches of [logOf('0:a/1'), source])
      run.copy.take((await run.copy.position())!, { ...fetched('', 3), records: Buffer.concat(batches) });
    await run.serve(source);
    expect(run.log).toBe('0..3 0:a/1 1:ABORT/1 2:COMMIT/1');
  });

  test('another leader cannot vouch for the gaps of the first', async () => {
    const run = new Copying(COMPACTED);
    await run.take('0:a/1', 3);
    await run.take('2:COMMIT/1', 3);
    run.follow();
    await run.serve(logOf('0:a/1 1:ABORT/1 2:COMMIT/1'));
    expect(run.log).toBe('0..3 0:a/1 1:ABORT/1 2:COMMIT/1');
  });

  test('the copy stops if either of two transactions may have been aborted at one offset', async () => {
    const run = new Copying(COMPACTED);
    await run.take('0:a/1 1:b/2', 9);
    await run.serve(logOf('3:c/1 4:d/2 6:COMMIT/1 7:COMMIT/2'), 0, 9);
    expect([run.log, run.copy.stopReason]).toEqual([
      '0..2 0:a/1 1:b/2',
      expect.stringContaining('outcomes are unknown'),
    ]);
  });

  test.each([1, 2])(
    'after a deletion the copy waits until producer %i shows that it kept its marker',
    async (id) => {
      const run = new Copying();
      await run.take('0:a/1 1:b/2', 2);
      await run.serve(logOf('3:c'), 3);
      const { state } = run.copy.status;
      await run.serve(logOf(`3:c 4:d 5:COMMIT/${id}`), 3);
      expect(run.copy.status).toMatchObject({ state: 'copying', hasOpenTransaction: false });
      expect([state, run.log]).toEqual(['waiting', `3..6 3:c 4:d 5:COMMIT/${id}`]);
    },
  );

  test('a random log that is compacted at a random cut keeps its outcomes', async () => {
    let stopCount = 0;
    for (let seed = 1; seed <= 40; seed++) {
      const random = new SeededRandom(seed);
      const history = completed(randomHistory(random, 24));
      const committed = new Set(committedRecordsOf(history).map(({ offset }) => offset));
      const needsMarker = new Set<number>();
      const compacted = history.filter((batch) => {
        if (isMarker(batch)) return needsMarker.delete(batch.producerId) || batch === history.at(-1);
        const isKept = committed.has(batch.baseOffset) && random.chance(0.6);
        if (isKept) needsMarker.add(batch.producerId);
        return isKept;
      });
      const first = history.slice(0, random.between(1, 20));
      const run = new Copying(COMPACTED);
      for (const log of [first, compacted]) {
        run.follow();
        await run.serve(
          log.map((batch) => encodeBatch(batch, 1)),
          0,
          random.between(1, 6),
        );
      }
      const { replica, status } = run.copy;
      if (status.state === 'stopped') stopCount++;
      else expect(status).toMatchObject({ hasOpenTransaction: false, endOffset: status.sourceEndOffset });
      const wrong = [...first, ...compacted].filter((batch) => {
        const { baseOffset, kind, producerId } = batch;
        if (kind !== 'transactional' || baseOffset >= replica.lastStableOffset) return false;
        const isAborted = replica.producers
          .abortedBetween(baseOffset, baseOffset + 1)
          .some((one) => one.producerId === producerId);
        return isAborted ? compacted.includes(batch) : !committed.has(baseOffset);
      });
      expect({ seed, wrong }).toEqual({ seed, wrong: [] });
    }
    expect(stopCount).toBeLessThan(4);
  });
});

test('responses without news write nothing, and end a problem', async () => {
  const run = new Copying();
  await run.take('0:ab', 2, { logStartOffset: 1 });
  const { written } = run.copy;
  run.copy.retry('lost');
  run.follow();
  for (const response of ['0:ab', '']) await run.take(response, 2, { logStartOffset: 1 });
  expect([run.copy.written === written, run.copy.status.state]).toEqual([true, 'copying']);
});

test.each<[string, Record<string, string>, Partial<Fetched>, number[]]>([
  ['a compacted topic', COMPACTED, {}, [0, 0, 3, 3]],
  ['another topic', {}, {}, [0, 0, 0, 0]],
  ['a full response', COMPACTED, { isConclusive: false }, [0, 0, 0, 0]],
  ['a partial batch', COMPACTED, { records: Buffer.alloc(5) }, [0, 0, 0, 0]],
])(
  'fetches without a batch skip to the end only if compaction explains them: %s',
  async (_title, configs, more, expected) => {
    const run = new Copying(configs);
    await run.take('', 3, more);
    run.follow();
    const ends = [];
    for (const end of [3, 3, 3, 5]) {
      expect(await run.take('', end, more)).toBe(false);
      ends.push(run.copy.status.endOffset);
    }
    expect(ends).toEqual(expected);
  },
);

test.each<[Record<string, string>, string, number, string, number, string]>([
  [COMPACTED, '0:a', 61, '2:c', 0, 'stopped'],
  [COMPACTED, '0:a', 61, '1:_c', 0, 'stopped'],
  [COMPACTED, '0:a', 59, '2:c', 0, 'copying'],
  [COMPACTED, '0:a', 61, '1:bc', 0, 'copying'],
  [COMPACTED, '0:a', 61, '2:c', 1, 'copying'],
  [COMPACTED, '', 61, '2:c', 0, 'copying'],
  [{}, '0:a', 61, '2:c', 0, 'copying'],
  [{ ...COMPACTED, 'delete.retention.ms': '1' }, '0:a', 29, '2:c', 0, 'copying'],
])(
  'with %j, "%s", a pause of %i s, and then %s from start %i, the copy is %s',
  async (configs, first, seconds, response, logStartOffset, state) => {
    const run = new Copying({ 'delete.retention.ms': '60000', ...configs });
    await run.take(first, 0);
    run.machine.brokerTime.advance(seconds * 1_000);
    await run.take(response, 3, { logStartOffset });
    expect(run.copy.status).toMatchObject({ state, endOffset: state === 'stopped' ? 1 : 3 });
  },
);

test('the followed time begins with the first record, and advances only when the copy has caught up', async () => {
  const run = new Copying(COMPACTED);
  const minutesBehind = [];
  for (const response of ['0:a', '1:b', '2:c']) {
    run.machine.brokerTime.advance(60_000);
    await run.take(response, 3);
    minutesBehind.push(Math.round((run.machine.brokerTime.nowMs() - run.copy.followed.ms) / 60_000));
  }
  expect(minutesBehind).toEqual([0, 1, 0]);
});

describe('tombstones that may have expired', () => {
  const retaining = (ms: number) => ({ ...COMPACTED, 'mirror.name': 'old', 'delete.retention.ms': `${ms}` });

  test('a copy falls behind while it cannot write, although its fetches reach the end', async () => {
    const run = new Copying(retaining(60_000));
    await run.take('0:a', 1);
    run.copy.replica.onStorageFailed(new Error('the disk has failed'), true);
    run.machine.brokerTime.advance(61_000);
    await run.take('1:b', 2);
    expect(run.copy.status.reason).toContain('cannot write here');
    run.follow();
    await run.take('2:c', 3);
    expect(run.copy.stopReason).toContain('deletions may be missing');
  });

  test('a fetch does not count while the write before it may still be lost', async () => {
    const run = new Copying(COMPACTED, 3);
    await run.take('0:a', 1);
    const { ms } = run.copy.followed;
    run.cluster.network.isolate(1);
    for (const response of ['1:b', '']) run.copy.take(await run.position(), fetched(response, 2));
    expect(run.copy.followed.ms).toBe(ms);
  });

  test.each<[string, number, number, (run: Copying) => void]>([
    ['within the retention', 0, 1, () => {}],
    ['after a short retention', 1, 20, () => {}],
    ['after an interruption', 1, 1, (run) => run.follow()],
    [
      'after the retention was raised',
      1,
      60,
      ({ copy }) => copy.replica.configure(topicConfig(retaining(1e6))),
    ],
  ])('holes %s cause %i warnings until the copy has caught up', async (_, count, seconds, change) => {
    const run = new Copying(retaining(10_000));
    await run.take('0:a', 5);
    run.machine.brokerTime.advance(seconds * 1_000);
    change(run);
    for (const response of ['2:b', '4:c']) await run.take(response, 5);
    await run.take('6:d', 7);
    expect(run.copy.status).toMatchObject({ state: 'copying', endOffset: 7 });
    expect(run.lines).toEqual(Array(count).fill(expect.stringContaining('pyralog mirror verify')));
    run.follow();
    await run.take('8:e', 9);
    expect(run.lines).toHaveLength(count + 1);
  });
});

test('two writes may be in flight, but none before a comparison or a seal', async () => {
  const run = new Copying();
  const { copy } = run;
  const isBusy = [copy.isBusy];
  for (const response of ['0:a/1', '1:b/2 2:COMMIT/2']) {
    copy.take((await copy.position())!, fetched(response, 3));
    isBusy.push(copy.isBusy);
  }
  await run.settle(copy.written);
  copy.take((await copy.position())!, fetched('3:c', 4));
  copy.retry('lost');
  run.follow();
  expect([...isBusy, copy.isBusy, await copy.seal()]).toEqual([false, false, true, true, null]);
  await run.settle(copy.written);
  expect([await run.settle(copy.seal()), run.log]).toEqual([4, '0..5 0:a/1 1:b/2 2:COMMIT/2 3:c 4:ABORT/1']);
  expect([...copy.replica.describeProducers()]).toEqual([]);
});

test('a write that commits after a problem does not hide the problem', async () => {
  const run = new Copying();
  run.copy.take(await run.position(), fetched('0:a', 1));
  run.copy.retry('lost');
  await run.settle(run.copy.written);
  expect(run.copy.status).toMatchObject({ state: 'waiting', reason: 'lost', endOffset: 1 });
});

test('a copy ends with the term of its leader, and can then neither read, write nor seal', async () => {
  const run = new Copying({}, 3);
  await run.take('0:a', 1);
  const position = await run.position();
  expect(run.copy.isCurrent).toBe(true);
  run.cluster.network.isolate(1);
  run.cluster.until(() => !run.copy.replica.isLeader);
  run.copy.take(position, fetched('1:b', 2));
  await run.settle(run.copy.written);
  expect([run.copy.isCurrent, run.copy.status.reason]).toEqual([
    false,
    'cannot write here: NOT_LEADER_OR_FOLLOWER',
  ]);
  expect(await run.settle(run.copy.seal())).toBeNull();
  run.follow();
  expect([await run.position(), run.copy.status.reason]).toEqual([
    null,
    'cannot read the log here: NOT_LEADER_OR_FOLLOWER',
  ]);
});

test('retries slow down until a success, and a problem is logged once, after five seconds', async () => {
  const run = new Copying();
  const retry = (text: string): number => {
    run.cluster.pass(1_001);
    run.copy.retry(text);
    return Math.round(run.copy.retryAtMs - run.machine.host.monotonic.nowMs());
  };
  expect([...'abcdefgh'].map(retry)).toEqual([50, 100, 200, 400, 800, 1_600, 2_000, 2_000]);
  for (const response of ['0:a', '1:b']) {
    run.follow();
    await run.take(response, 2);
    expect(retry('brief')).toBe(50);
  }
  expect(run.lines).toEqual(['warn t-0 is not being copied: f', 'info t-0 is being copied again']);
});

describe('with clocks that only the test moves', () => {
  function start() {
    const run = new Copying({ ...COMPACTED, 'delete.retention.ms': '60000' });
    const clock = { ms: 0, nowMs: () => clock.ms };
    const host = { brokerTime: clock, monotonic: clock } as never;
    const copy = new PartitionCopy(run.copy.replica, host, lineLogger(run.lines), null);
    copy.follow(run.copy.leader!);
    return { clock, copy, run };
  }

  test.each([
    [60_000, 'copying'],
    [60_001, 'stopped'],
  ])('a hole after %i ms leaves the copy %s', async (ms, state) => {
    const { clock, copy } = start();
    expect(copy.followed.ms).toBe(0);
    copy.take((await copy.position())!, fetched('0:a', 1));
    clock.ms = ms;
    expect(copy.status.ageMs).toBe(ms);
    copy.take((await copy.position())!, fetched('2:c', 3));
    expect(copy.status.state).toBe(state);
  });

  test.each([
    [4_999, 0],
    [5_000, 1],
  ])('a problem that lasts %i ms is logged %i times', (ms, count) => {
    const { clock, copy, run } = start();
    copy.retry('lost');
    clock.ms = ms;
    copy.retry('lost');
    expect(run.lines).toHaveLength(count);
  });
});

test('a new copy waits for the writes of an earlier one', async () => {
  const run = new Copying();
  run.copy.take(await run.position(), fetched('0:a', 1));
  const next = new PartitionCopy(run.copy.replica, run.machine.host, lineLogger(), null);
  expect([next.isBusy, await next.seal()]).toEqual([true, null]);
  await run.settle(run.copy.written);
  expect(next.isBusy).toBe(false);
});

test('a new start offset is written once, and a seal waits for it', async () => {
  const run = new Copying();
  await run.take('0:ab', 2);
  const position = await run.position();
  const writes = [1, 1].map((logStartOffset) => {
    run.copy.take(position, { ...fetched('', 2), logStartOffset });
    return run.copy.written;
  });
  expect([writes[0] === writes[1], await run.settle(run.copy.seal()), run.log]).toEqual([
    true,
    null,
    '1..2 0:ab',
  ]);
});

test('a batch that ends with the copy, but lies before the start of the source, stops the copy', async () => {
  const run = new Copying();
  await run.take('0:ab', 2);
  run.follow();
  run.copy.takeBounds(await run.position(), 2, 3);
  await run.take('0:ab 2:c', 3);
  expect(run.copy.stopReason).toContain('written again');
});

test('only batches with a producer id need room in the producer table', async () => {
  const run = new Copying();
  const admissions = jest.spyOn(run.copy.replica, 'admitProducer');
  await run.take('0:a 1:b/0 2:COMMIT/0 3:c/7', 4);
  expect(admissions.mock.calls).toEqual([[0], [7]]);
});

test('a copy does not continue in a later term of the same leader', () => {
  const { cluster, copy } = new Copying({}, 2);
  cluster.network.isolate(1);
  cluster.until(() => !copy.replica.isLeader);
  cluster.network.heal();
  cluster.until(() => copy.replica.isLeader);
  expect(copy.isCurrent).toBe(false);
});
