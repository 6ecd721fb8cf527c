import type { ProducerTable } from '../../../../src/partition/producers/producer-table';
import { PageReader } from '../../../../src/partition/verify/page-reader';
import { type NoPage, type StateQuery, unavailable } from '../../../../src/partition/verify/pages';
import { BackgroundScan } from '../../../../src/partition/verify/scan';
import { StateComparison } from '../../../../src/partition/verify/state-comparison';
import type { AbortedTransaction } from '../../../../storage';
import { SeededRandom } from '../../../sim/random';
import { historyOf, randomHistory } from '../../../support/log-history';
import { startReplicas } from './replicas';

type Replicas = Awaited<ReturnType<typeof startReplicas>>;

const aborted = (producerId: number, firstOffset: number, lastOffset: number, lastStableOffset = 0) => ({
  producerId,
  firstOffset,
  lastOffset,
  lastStableOffset,
});

/** Runs a comparison in which `before` acts ahead of every request, and may fail it. */
async function compareWith(
  { cluster, on }: Replicas,
  before: (nodeId: number, query: StateQuery) => Promise<NoPage | undefined>,
  mapSizeBytes = 1 << 20,
) {
  const { host } = cluster.node(1).machine;
  const readers = new Map([1, 2, 3].map((nodeId) => [nodeId, new PageReader(host, () => on(nodeId))]));
  const requests: (() => Promise<void>)[] = [];
  const comparison = new StateComparison({
    host,
    nodeIds: [1, 2, 3],
    isPlain: false,
    mapSizeBytes,
    request: (nodeId, query, done) =>
      requests.push(async () => {
        const failure = await before(nodeId, query);
        if (failure === undefined) readers.get(nodeId)!.readState({ key: on(1).log.key, ...query }, done);
        else done(failure);
      }),
  });
  let isComplete = false;
  const next = (isLast: boolean): void => {
    isComplete = isLast;
    if (!isLast) comparison.step(next);
  };
  for (next(false); !isComplete; await requests.pop()?.())
    await cluster.eventually(() => isComplete || requests.length > 0);
  return {
    messages: comparison.findings.map(({ message }) => message),
  };
}

/** Node 3 compacts while it takes a committed transaction for aborted. Afterwards its list is right again. */
async function compactWrongly(
  { abortedOn, cluster, compact }: Replicas,
  wrong: AbortedTransaction,
): Promise<void> {
  await cluster.pass(300);
  abortedOn(3).push(wrong);
  await compact(3);
  abortedOn(3).pop();
}

test('each kind of wrong aborted list is found, also without a second replica', async () => {
  const { abortedOn, cluster, verify, write } = await startReplicas();
  await write(historyOf('1:a=x 2:b=x 2:abort 1:abort 1:c=x 1:commit 2:d=x 2:abort 3:open=x'));
  expect(await verify()).toEqual([]);
  const [first, second, third] = [aborted(2, 1, 2), aborted(1, 0, 3, 4), aborted(2, 6, 7, 8)];
  expect(abortedOn(3)).toEqual([first, second, third]);
  const cases: [AbortedTransaction[], string][] = [
    [[first, first, second, third], '2: .* listed twice or out of order'],
    [[second, first, third], '2: .* listed twice or out of order'],
    [[aborted(2, 8, 2)], '2: .* listed twice or out of order'],
    [[aborted(2, 1, 2, 3), second, third], '3: .* listed twice or out of order'],
    [[first, second, aborted(1, 4, 5), third], '5: .* includes the marker of another one'],
    [[aborted(1, 0, 3), aborted(2, 1, 7)], '2: .* includes the marker of another one'],
    [[first, second, aborted(1, 4, 4), third], '4: .* has no marker'],
    [[first, third], '0: records of producer 1 count as committed without a commit marker'],
  ];
  for (const [list, pattern] of cases) {
    abortedOn(3).splice(0, 9, ...list);
    expect(await verify()).toEqual([
      expect.stringMatching(`^the transactions of node 3 differ from its log at offset ${pattern}$`),
    ]);
  }
  await cluster.move([3]);
  await cluster.settled();
  expect(await verify()).toEqual([expect.stringContaining('without a commit marker')]);
});

test('a wrong producer is found among thousands, and so is a wrong open transaction', async () => {
  const { on, verify, write } = await startReplicas();
  const many = Array.from({ length: 2_100 }, (_, at) => `${10 + at}:commit`);
  await write(historyOf(`1:a=x 1:commit 2:b=x ${many.join(' ')}`));
  expect(await verify()).toEqual([]);
  const falsify = async (producerId: number, change: object): Promise<string[]> => {
    const table = on(3).producers.inspect().table as ProducerTable;
    const right = { ...table.edit(producerId) };
    Object.assign(table.edit(producerId), change);
    const messages = await verify();
    Object.assign(table.edit(producerId), right);
    return messages;
  };
  for (const producerId of [1_031, 1_032, 2_109])
    expect(await falsify(producerId, { producerEpoch: 1 })).toEqual([
      `the replicas differ in producer ${producerId}: epoch 0 on nodes 1, 2; epoch 1 on node 3`,
    ]);
  const batches = [{ baseSequence: 4, lastSequence: 5, firstOffset: 0, lastOffset: 1, timestamp: 0 }];
  expect(await falsify(1, { batches })).toEqual([
    expect.stringContaining('sequence 5 at offset 1 on node 3'),
  ]);
  expect(await falsify(1, { transactionFirstOffset: 0 })).toEqual([
    expect.stringContaining('offset 1: a transaction of producer 1 is still open after its marker'),
    expect.stringContaining('an open transaction from offset 0 on node 3'),
  ]);
  expect(await falsify(2, { transactionFirstOffset: -1 })).toEqual([
    expect.stringContaining('offset 2: records of producer 2 count as committed'),
    expect.stringContaining('an open transaction from offset 2 on nodes 1, 2'),
  ]);
});

test.each([
  [
    'value',
    'new',
    'the record at offset 3 is the last committed value of its key on nodes 1, 2, but is missing on node 3',
  ],
  [
    'tombstone',
    '',
    'the record at offset 2 is the last committed value of its key on node 3, but a tombstone deletes it on nodes 1, 2',
  ],
])(
  'a committed %s that compaction has deleted is reported until the replica is moved',
  async (_, value, message) => {
    const replicas = await startReplicas({ 'cluster.verify.interval.ms': '500' }, [1, 2, 3, 4]);
    const { cluster, verify, write } = replicas;
    await write(historyOf(`2:b=x 2:abort a=old 1:a=${value} 1:commit`));
    await compactWrongly(replicas, aborted(1, 3, 4));
    expect(await verify()).toEqual([message]);
    await cluster.eventually(() =>
      cluster.node(1).lines.some((line) => line.includes(`error t-0: ${message}`)),
    );
    await cluster.move([1, 2, 4]);
    await cluster.settled();
    expect(await verify()).toEqual([]);
    await cluster.eventually(
      () => cluster.broker(1).services.counters.verification.divergentPartitions === 0,
    );
  },
);

test('keys that exceed the pages and the map are compared in rounds, and abandoned sessions expire', async () => {
  const replicas = await startReplicas({ 'log.cleaner.dedupe.buffer.size': '400000' });
  const { cluster, step, verify, write } = replicas;
  const history = historyOf('2:b=x 2:abort many=x many=x 1:lost=x 1:commit');
  for (const batch of history) {
    const baseOffset = replicas.on(1).endOffset;
    const many = Array.from({ length: 9_000 }, (_, at) => ({
      offset: baseOffset + at,
      key: `${at}`,
      value: 'x',
    }));
    await write([{ ...batch, baseOffset, records: batch.records[0]?.key === 'many' ? many : batch.records }]);
  }
  await compactWrongly(replicas, aborted(1, 18_002, 18_003));
  const expected = [expect.stringContaining('the record at offset 18002 ')];
  expect(await verify()).toEqual(expected);
  const abandon = async () => {
    let { rest } = await step({ fromIndex: 1 });
    while (rest!.session === undefined) ({ rest } = await step(rest!));
    return rest!;
  };
  expect((await step(await abandon(), 2)).rest).toMatchObject({ session: '2/1' });
  for (let count = 0; count < 3; count++) await abandon();
  expect(await verify()).toEqual(['node 1 was not compared: it is busy with 4 other verifications']);
  await cluster.pass(30_000);
  expect(await verify()).toEqual(expected);
});

test('the rounds are limited, and the offsets that they leave out are reported', async () => {
  const replicas = await startReplicas({
    'log.cleaner.dedupe.buffer.size': '400',
    'cluster.verify.interval.ms': '500',
  });
  const { cluster, step, write } = replicas;
  // Tombstones of keys without a value are suspects, but no difference.
  const tombstones = Array.from({ length: 40 }, (_, key) => `1:k${key}=`).join(' ');
  await write(historyOf(`2:b=x 2:abort ${tombstones} 1:commit`));
  await compactWrongly(replicas, aborted(1, 2, 42));
  let last = await step({ fromIndex: 1 });
  while (last.rest !== null) last = await step(last.rest);
  expect(last).toMatchObject({
    findings: [],
    unchecked: [expect.stringContaining('offsets 18 to 42 were not checked')],
  });
  const { results } = cluster.broker(1).services.counters.verification;
  const { incomplete } = results;
  await cluster.eventually(() => results.incomplete > incomplete);
});

test('a slow scan keeps its session alive, and so ends a comparison of many steps', async () => {
  const replicas = await startReplicas({
    'log.cleaner.dedupe.buffer.size': '400',
  });
  const { cluster, on, write } = replicas;
  const tombstones = Array.from({ length: 40 }, (_, key) => `1:k${key}=`).join(' ');
  await write(historyOf(`2:b=x 2:abort ${tombstones} 1:commit`));
  await compactWrongly(replicas, aborted(1, 2, 42));
  const { counters, host, logger, verifier } = cluster.broker(1).services;
  // At this rate, the pause after a step would be 31 s, which is longer than a session may be idle.
  const settings = { isSingleBroker: false, intervalMs: 0, rate: 25_000 };
  const partition = { replicas: () => [on(1)], find: () => on(1) };
  new BackgroundScan({
    host,
    logger,
    verifier,
    counters: counters.verification,
    ...settings,
    ...partition,
  }).start();
  const { results } = counters.verification;
  for (let seconds = 0; seconds < 600 && results.incomplete === 0; seconds++)
    cluster.world.scheduler.advance(1_000);
  expect(results).toEqual({ equal: 0, different: 0, incomplete: 1 });
});

test('every read of a comparison is released', async () => {
  const replicas = await startReplicas();
  await replicas.write(historyOf('1:a=x 1:commit'));
  await replicas.cluster.pass(300);
  const { log } = replicas.on(1);
  const read = log.read.bind(log);
  const releases: jest.Mock[] = [];
  jest.spyOn(log, 'read').mockImplementation((request, done) =>
    read(request, (error, result) => {
      const release = jest.fn(() => result.release());
      releases.push(release);
      done(error, { ...result, release });
    }),
  );
  await compareWith(replicas, async () => undefined);
  expect(releases.map(({ mock }) => mock.calls.length)).toEqual([1]);
});

test('the other replicas are compared if one is older, fails or restarts', async () => {
  const replicas = await startReplicas();
  const { cluster, write } = replicas;
  await write(historyOf('2:b=x 2:abort 1:a=x 1:commit'));
  await compactWrongly(replicas, aborted(1, 2, 3));
  const lost = expect.stringContaining('on node 1, but is missing on node 3');
  const atKeys = async (act: () => Promise<NoPage | undefined>) =>
    (
      await compareWith(replicas, async (nodeId, { kind }) =>
        nodeId === 2 && kind === 'keys' ? act() : undefined,
      )
    ).messages;
  expect(await atKeys(async () => ({ ...unavailable('it lags'), isBrief: true }))).toEqual([
    'node 2 was not compared: it lags',
    lost,
  ]);
  const restart = async (): Promise<undefined> => {
    await cluster.stop(2);
    await cluster.until(cluster.launch(2));
  };
  expect(await atKeys(restart)).toEqual([
    'node 2 was not compared: its log is being truncated or replaced',
    lost,
  ]);
});

test('records that compaction removes during the comparison, with their marker or tombstone, are no difference', async () => {
  for (const racedKind of ['transactions', 'keys']) {
    const replicas = await startReplicas();
    const { cluster, compact, on, write } = replicas;
    const filler = Array<string>(2_048).fill('f=x').join(' ');
    const history = historyOf(`1:a=x ${filler} 1:commit a= 1:b=x 1:abort f=x f=x f=x f=x f=x f=x f=x`);
    await write(history.slice(0, -7));
    const purge = async (nodeId: number, passes: number): Promise<void> => {
      for (let pass = 0; pass < passes; pass++) {
        await write([history[on(1).endOffset]!]);
        await compact(nodeId);
      }
    };
    await purge(3, 2);
    await purge(2, 2);
    await cluster.pass(300);
    let count = 0;
    const { messages } = await compareWith(replicas, async (nodeId, { kind }) => {
      if (nodeId === 1 && kind === racedKind && ++count === 2) await purge(1, 3);
      return undefined;
    });
    expect([messages, on(1).endOffset]).toEqual([[], history.length]);
  }
});

const seeds = Array.from({ length: Number(process.env.SEEDS ?? 3) }, (_, at) => at + 1);

test.each(seeds)(
  'replicas that write, compact, trim and expire between any two pages are equal, seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const replicas = await startReplicas();
    const { compact, on, verify, write } = replicas;
    const history = [...randomHistory(random, 300)];
    const disturb = async (_: number, { kind }: StateQuery): Promise<undefined> => {
      const startOffset = random.chance(0.03) ? random.between(on(1).startOffset, on(1).endOffset) : -1;
      await write(history.splice(0, random.below(4)), { startOffset, expiresProducers: random.chance(0.1) });
      // Producers cannot be compared across entries that compaction has removed.
      if (kind !== 'producers' && kind !== 'changes' && random.chance(0.25))
        await compact(random.between(1, 3));
    };
    while (history.length > 0)
      expect((await compareWith(replicas, disturb, random.pick([0, 1 << 20]))).messages).toEqual([]);
    expect(await verify()).toEqual([]);
  },
);
