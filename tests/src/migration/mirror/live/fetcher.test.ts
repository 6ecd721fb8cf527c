import { ErrorCode, zeroUuid } from '../../../../../protocol';
import { Fetcher } from '../../../../../src/migration/mirror/live/fetcher';
import { PartitionCopy } from '../../../../../src/migration/mirror/live/partition-copy';
import { Timers } from '../../../../../src/migration/mirror/live/timers';
import { lineLogger, topicConfig } from '../../../../support/fixtures';
import { PartitionCluster } from '../../../../support/partition-cluster';
import { Source, type SourcePartition } from '../../common/source';

const leaderOf = (nodeId: number) => ({ nodeId, epoch: 3, topicId: zeroUuid });

/** The source responds to each fetch after 100 ms. */
function start(...partitions: SourcePartition[]) {
  const cluster = new PartitionCluster({ nodeCount: 1 });
  const source = new Source(cluster.world);
  const { disk, host } = cluster.node(1).machine;
  const timers = new Timers(host.monotonic);
  const fetcher = new Fetcher(1, source.client, timers);
  source.add('t', undefined, { partitions });
  const copies = partitions.map((_, index) => {
    cluster.create(index, { config: topicConfig({ 'mirror.name': 'old' }) });
    return new PartitionCopy(cluster.elected(index), host, lineLogger(), null);
  });
  const takes = copies.map((copy) => jest.spyOn(copy, 'take').mock.calls);
  for (const copy of copies) {
    copy.follow(leaderOf(1));
    fetcher.add(copy, { host: source.host, port: 9092 });
  }
  return { cluster, copy: copies[0]!, disk, source, takes, timers };
}

test.each<[string, (run: ReturnType<typeof start>) => void]>([
  ['its mirror is closed', ({ timers }) => timers.close()],
  ['its topic is released', ({ copy }) => copy.replica.configure(topicConfig())],
  ['it has another leader', ({ copy }) => copy.follow(leaderOf(2))],
  ['it waits for a retry', ({ copy }) => copy.retry('lost')],
])('the response for a partition is dropped, and the connection closed, once %s', async (_title, change) => {
  const run = start({ log: '0:a' });
  await run.source.pass(50);
  change(run);
  await run.source.pass(300);
  expect([run.takes[0]!.length, run.source.count('Fetch'), run.source.streams.size]).toEqual([0, 1, 0]);
});

test.each([
  ['', false, true],
  ['0:a', false, false],
  ['', true, false],
])(
  'after a partition with "%s" that is assigned again (%s), an empty one is conclusive: %s',
  async (log, isAssigned, expected) => {
    const { copy, source, takes } = start({ log }, { log: '' });
    await source.pass(50);
    if (isAssigned) copy.follow(leaderOf(1));
    await source.pass(100);
    expect([takes[1]![0]![1].isConclusive, source.streams.size]).toEqual([expected, 1]);
  },
);

test('fetches read uncommitted records, and only partitions that got records move back', async () => {
  const { source } = start({ log: '' }, { log: '0:a' }, { log: '' });
  const requests: string[] = [];
  source.onFetch = ({ isolationLevel, topics }) =>
    void requests.push(`${isolationLevel}: ${topics[0]!.partitions.map(({ partition }) => partition)}`);
  await source.pass(280);
  expect(requests).toEqual(['0: 0,1,2', '0: 0,2,1']);
});

test('a small part of a response is copied, and a large part is not', async () => {
  // Smaller buffers, copies too, are parts of Node's shared pool.
  const large = () => ({ log: `0:${'a'.repeat(Buffer.poolSize)}` });
  const { source, takes } = start(large(), large(), { log: '0:a' });
  await source.pass(180);
  const [first, second, small] = takes.map((calls) => calls[0]![1].records.buffer);
  expect([first === second, first === small]).toEqual([true, false]);
});

test('no request is sent while every partition waits for its disk', async () => {
  const partition = { log: '' };
  const { cluster, copy, disk, source } = start(partition);
  let end = 0;
  source.onFetch = () => {
    if (end < 3) partition.log += ` ${end++}:a`;
  };
  disk.faults.stuckUntilMs = cluster.scheduler.nowMs + 600;
  await source.pass(550);
  expect(source.count('Fetch')).toBe(2);
  await source.pass(300);
  expect(copy.status.endOffset).toBe(3);
});

test('bounds that arrive after a partition was given up are ignored', async () => {
  const { copy, source } = start({ log: '', fetch: { errorCode: ErrorCode.OFFSET_OUT_OF_RANGE } });
  source.delaysMs.ListOffsets = 100;
  await source.pass(180);
  copy.retry('lost');
  await source.pass(300);
  expect([source.count('ListOffsets'), copy.status.reason]).toEqual([2, 'lost']);
});

test.each([1, 2])('an error in request %i for the bounds is reported', async (count) => {
  const { copy, source } = start({
    log: '',
    start: 5,
    get listOffsets(): object {
      return source.count('ListOffsets') === count ? { errorCode: ErrorCode.OFFSET_NOT_AVAILABLE } : {};
    },
  });
  await source.pass(180);
  expect(copy.status.reason).toMatch(/^ListOffsets.*OFFSET_NOT_AVAILABLE/);
});
