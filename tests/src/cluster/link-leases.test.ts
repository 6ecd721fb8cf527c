import { AppendPool } from '../../../src/cluster/append-pool';
import type { LeasedEntry } from '../../../src/cluster/types';
import { EntryKind } from '../../../storage';
import { SeededRandom } from '../../sim/random';
import { Cluster, key, type LinkedNode } from './rig';

function connected(seed: number): [Cluster, LinkedNode, LinkedNode] {
  const cluster = new Cluster(seed, [1, 2], () => ({ freeAppendsBytes: 1 << 20 }));
  cluster.advance(100);
  return [cluster, cluster.nodes[0]!, cluster.nodes[1]!];
}

const entryOf = (index: number, bytes: Buffer, kind: EntryKind = EntryKind.batch): LeasedEntry => ({
  index,
  term: 1,
  kind,
  baseOffset: 0,
  nextOffset: 1,
  maxTimestamp: -1,
  bytes,
});

function send(from: LinkedNode, to: LinkedNode, partition: number, entries: readonly LeasedEntry[]): void {
  const append = {
    kind: 'append',
    term: 1,
    previousIndex: 0,
    previousTerm: 0,
    commitIndex: 0,
    entries,
  } as const;
  from.links.send({ ...key, partition }, { ...append, from: from.links.self, to: to.links.self });
}

const takeEntries = ({ received }: LinkedNode): LeasedEntry[] =>
  received.splice(0).flatMap(({ message }) => (message.kind === 'append' ? message.entries : []));

const isIntact = ({ bytes, index }: LeasedEntry): boolean =>
  bytes.length > 0 && bytes.equals(Buffer.alloc(bytes.length, index));

/** The sender's side: it releases each batch right after `send`, so that only the link can protect it. */
class Batches {
  ownerCount = 0;
  readonly #pool = new AppendPool(1 << 20);

  send(from: LinkedNode, to: LinkedNode, partition: number, index: number, sizeBytes: number): LeasedEntry {
    const memory = this.#pool.take(sizeBytes)!;
    const lease = {
      retain: () => {
        this.ownerCount++;
        memory.retain();
      },
      release: () => {
        this.ownerCount--;
        memory.release();
      },
      preventReuse: () => memory.preventReuse(),
    };
    const entry = { ...entryOf(index, memory.bytes.subarray(0, sizeBytes).fill(index)), lease };
    send(from, to, partition, [entry]);
    memory.release();
    return entry;
  }
}

test.each([1, 2, 3, 4, 5, 6])(
  'a link owns each batch until it is sent or the link has ended (seed %i)',
  (seed) => {
    const random = new SeededRandom(seed);
    const [cluster, one, two] = connected(seed);
    const { network } = cluster.world;
    const batches = new Batches();
    const shape = { bytesPerSecond: random.pick([2e6, 2e7]), delayMs: 1, bufferSizeBytes: 4_000 };
    if (seed % 2 === 0) network.shape(one.address, two.address, shape);
    for (let index = 1; index <= 150; index++) {
      batches.send(
        one,
        two,
        random.below(3),
        index,
        random.pick([3_000, 4_096, 4_097, 20_000, 20_000, 200_000]),
      );
      if (random.chance(0.6)) cluster.advance(random.pick([0, 0.1, 1, 30]));
      if (random.chance(0.02)) network.resetFrom(() => true);
    }
    cluster.advance(3_000);
    const arrived = takeEntries(two);
    expect(arrived.length).toBeGreaterThan(30);
    expect(arrived.filter((entry) => !isIntact(entry)).map(({ index }) => index)).toEqual([]);
    expect(batches.ownerCount).toBe(0);
  },
);

test('a link that closes leaves its batches to the garbage collector, because its stream may still read them', () => {
  const [cluster, one, two] = connected(1);
  cluster.world.network.shape(one.address, two.address, {
    bytesPerSecond: 1e5,
    delayMs: 1,
    bufferSizeBytes: 1,
  });
  const batches = new Batches();
  const sent = [1, 2, 3].map((index) => batches.send(one, two, 0, index, 200_000));
  one.links.close();
  expect([batches.ownerCount, ...sent.map(isIntact)]).toEqual([0, true, true, true]);
});

test.each([3_000, 100_000])('each received batch of %i bytes owns the memory of its append', (sizeBytes) => {
  const [cluster, one, two] = connected(1);
  send(one, two, 0, [entryOf(1, Buffer.alloc(sizeBytes, 1)), entryOf(2, Buffer.alloc(100, 2))]);
  cluster.advance(100);
  const [first, second] = takeEntries(two) as [LeasedEntry, LeasedEntry];
  first.lease!.release();
  expect(isIntact(second)).toBe(true);
  second.lease!.release();
  expect([first, second].map(isIntact)).toEqual([false, false]);
  // The idle pool frees the buffer.
  cluster.advance(2_100);
  expect(first.bytes.length).toBe(0);
});

test('an append with an entry that is no batch is never reused', () => {
  const [cluster, one, two] = connected(1);
  send(one, two, 0, [entryOf(1, Buffer.alloc(3_000, 1)), entryOf(2, Buffer.alloc(8, 2), EntryKind.logStart)]);
  cluster.advance(100);
  const entries = takeEntries(two);
  for (const { lease } of entries) lease!.release();
  expect(entries.map(isIntact)).toEqual([true, true]);
});
