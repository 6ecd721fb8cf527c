import {
  type BalancedBroker,
  type BalancedPartition,
  planMoves,
} from '../../../../src/metadata/controller/balance';
import { SeededRandom } from '../../../sim/random';

const options = { evens: true, movesMax: Number.POSITIVE_INFINITY, slackCount: 1 };
const broker = (id: number, rest: Partial<BalancedBroker> = {}): BalancedBroker => ({
  id,
  rack: null,
  isAlive: true,
  isLeaving: false,
  ...rest,
});
const partitionsOn = (
  all: readonly (readonly number[])[],
  rest = (_index: number): Partial<BalancedPartition> => ({}),
) =>
  all.map((replicas, index) => ({
    name: 't',
    index,
    replicas,
    sizeBytes: 0,
    bytesPerSecond: 0,
    isMovable: true,
    ...rest(index),
  }));

function after(
  brokers: readonly BalancedBroker[],
  partitions: readonly BalancedPartition[],
  movesMax = options.movesMax,
) {
  const moves = planMoves(brokers, partitions, { ...options, movesMax });
  return partitions.map((one) => ({
    ...one,
    replicas: moves.find(({ partition }) => partition === one)?.replicas ?? one.replicas,
  }));
}

test.each(['sizeBytes', 'bytesPerSecond'])('two partitions with many %s go to different brokers', (field) => {
  const partitions = partitionsOn([[1], [1], [1], [2], [2], [2]], (index) =>
    index < 2 ? { [field]: 1e10 } : {},
  );
  const heavy = after([broker(1), broker(2)], partitions).slice(0, 2);
  expect(heavy.flatMap(({ replicas }) => replicas).sort()).toEqual([1, 2]);
});

test('replicas in one rack are spread, and a leaving one stays in its rack', () => {
  const brokers = [
    broker(1, { rack: 'a' }),
    broker(2, { rack: 'a' }),
    broker(3, { rack: 'b' }),
    broker(4, { rack: 'b', isLeaving: true }),
  ];
  for (const replicas of [
    [1, 2],
    [1, 4],
  ])
    expect(after(brokers, partitionsOn([replicas]))[0]!.replicas).toEqual([1, 3]);
});

test('nothing is evened out while a broker is down', () => {
  expect(
    planMoves([broker(1), broker(2), broker(3, { isAlive: false })], partitionsOn([[1], [1], [1]]), options),
  ).toEqual([]);
});

test('in random clusters, rounds of three moves end, keep factors and racks, and empty a leaving broker', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const brokers = Array.from({ length: random.between(4, 7) }, (_, id) =>
      broker(id, { rack: seed % 2 === 0 ? null : random.pick(['a', 'b', 'c']), isLeaving: id === 0 }),
    );
    const drawn = Array.from({ length: random.between(1, 40) }, () => [
      ...new Set([1, 2, 3].map(() => random.below(4))),
    ]);
    let partitions = partitionsOn(drawn, () => ({
      sizeBytes: random.exponential(1e9),
      bytesPerSecond: random.exponential(1e6),
    }));
    for (let round = 0; round < 60; round++) partitions = after(brokers, partitions, 3);
    expect(planMoves(brokers, partitions, options)).toEqual([]);
    const rackCount = (ids: readonly number[]) => new Set(ids.map((id) => brokers[id]!.rack ?? id)).size;
    const racksMax = rackCount(brokers.slice(1).map(({ id }) => id));
    expect(
      partitions.map(({ replicas }) => [new Set(replicas).size, rackCount(replicas), replicas.includes(0)]),
    ).toEqual(drawn.map(({ length }) => [length, Math.min(length, racksMax), false]));
  }
});

test('a broker gets no more than fits beside a quarter of its disk and the moves in progress', () => {
  const brokers = [broker(1), broker(2, { space: { totalBytes: 1_000, usableBytes: 600 } })];
  const moving = { replicas: [2], adding: [2], isMovable: false };
  const partitions = partitionsOn(
    Array.from({ length: 20 }, () => [1]),
    (index) => ({ sizeBytes: 100, ...(index === 0 ? moving : {}) }),
  );
  expect(planMoves(brokers, partitions, options).map(({ replicas }) => replicas)).toEqual([[2], [2]]);
});

describe('a change of the replication factor', () => {
  const resized = (
    brokers: readonly BalancedBroker[],
    partitions: readonly BalancedPartition[],
    factor: number,
  ) =>
    planMoves(brokers, partitions, { ...options, evens: false, factorOf: () => factor }).map(
      ({ replicas }) => replicas,
    );

  test('adds replicas in other racks, and only on living brokers with room', () => {
    const space = { totalBytes: 1_000, usableBytes: 300 };
    const brokers = [
      broker(1, { rack: 'a' }),
      broker(2, { rack: 'a' }),
      broker(3, { rack: 'b' }),
      broker(4, { isAlive: false }),
      broker(5, { space }),
    ];
    const partitions = partitionsOn([[1]], () => ({ sizeBytes: 100 }));
    expect(resized(brokers, partitions, 2)).toEqual([[1, 3]]);
    expect(resized(brokers, partitions, 5)).toEqual([[1, 3, 2]]);
  });

  test('drops replicas that are behind first, and otherwise keeps the preferred leader', () => {
    const all = [2, 1, 3];
    const partitions = partitionsOn([all, all], (index) => ({ inSyncReplicas: index === 0 ? all : [3] }));
    expect(resized([broker(1), broker(2), broker(3)], partitions, 1)).toEqual([[2], [3]]);
  });
});

test.each<[string, Partial<BalancedBroker>, number]>([
  ['is emptier', {}, 3],
  ['does not know its space', { space: { totalBytes: -1, usableBytes: -1 } }, 3],
  ['has no space', { space: { totalBytes: 0, usableBytes: 0 } }, 2],
  ['is cordoned', { isCordoned: true }, 2],
])('if broker 3 %s (%j), a drained replica goes to broker %d', (_name, third, expected) => {
  const brokers = [broker(1, { isLeaving: true }), broker(2), broker(3, third)];
  const moves = planMoves(
    brokers,
    partitionsOn([[1], [2]], () => ({ sizeBytes: 1 })),
    { ...options, evens: false },
  );
  expect(moves.map(({ replicas }) => replicas)).toEqual([[expected]]);
});

test('replicas that share the only rack stay where they are', () => {
  const brokers = [1, 2, 3].map((id) => broker(id, { rack: 'a' }));
  expect(
    planMoves(
      brokers,
      partitionsOn([
        [1, 2],
        [2, 3],
        [3, 1],
      ]),
      options,
    ),
  ).toEqual([]);
});
