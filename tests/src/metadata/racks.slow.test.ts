// Every caller of the placement rule, on random brokers in uneven racks, against an exhaustive search.
import { defaultBrokerConfig } from '../../../src/config/broker-config';
import { planMoves } from '../../../src/metadata/controller/balance';
import { placeable, placeElectable } from '../../../src/metadata/controller/placement';
import { type RackedBroker, Racks } from '../../../src/metadata/racks';
import { planLayout } from '../../../src/migration/backup/layout';
import { SeededRandom } from '../../sim/random';

type Replicas = readonly number[];

function subsets(ids: Replicas, size: number): Replicas[] {
  if (size === 0) return [[]];
  return ids.flatMap((id, at) => subsets(ids.slice(at + 1), size - 1).map((rest) => [id, ...rest]));
}

function draw(seed: number) {
  const random = new SeededRandom(seed);
  const names = ['a', 'a', 'b', 'c', 'b', 'd', null].slice(0, random.between(3, 7));
  const brokers: RackedBroker[] = Array.from({ length: random.between(3, 9) }, (_, id) => ({
    id,
    rack: random.pick(names),
  }));
  const ids = brokers.map(({ id }) => id);
  const factor = random.between(1, Math.min(7, ids.length - 1));
  const rackOf = (id: number) => brokers[id]!.rack ?? id;
  const survives = (replicas: Replicas): boolean =>
    replicas.every((lost) => {
      const left = replicas.filter((id) => rackOf(id) !== rackOf(lost)).length;
      return replicas.length === 2 ? left === 1 : 2 * left > replicas.length;
    });
  const all = subsets(ids, factor);
  const anyhow = Array.from({ length: random.between(1, 30) }, () => random.pick(all));
  const placed = (count: number, isUnfit?: (nodeId: number) => boolean) => {
    const registered = new Map(brokers.map((one) => [one.id, { ...one, isFenced: false }]));
    return placeElectable(
      placeable(registered, config, count, isUnfit),
      anyhow.length,
      count,
      random.below(1000),
    );
  };
  const moved = (before: readonly Replicas[], evens: boolean, leaving: Replicas = []) => {
    const moves = planMoves(
      brokers.map((one) => ({ ...one, isAlive: true, isLeaving: leaving.includes(one.id) })),
      before.map((replicas, index) => ({
        name: 't',
        index,
        replicas,
        sizeBytes: 0,
        bytesPerSecond: 0,
        isMovable: true,
      })),
      { evens, movesMax: Number.POSITIVE_INFINITY, slackCount: 1, factorOf: () => factor },
    );
    return before.map((own, at) => moves.find(({ partition }) => partition.index === at)?.replicas ?? own);
  };
  return { all, anyhow, brokers, factor, ids, moved, placed, random, seed, survives };
}

const config = defaultBrokerConfig({});
const cases = () => Array.from({ length: 200 }, (_, seed) => draw(seed));

/** The placement, and the brokers that it must not use. */
type Caller = (drawn: ReturnType<typeof draw>) => [placed: readonly Replicas[], excluded?: Replicas];

test.each<[string, Caller]>([
  ['creation', ({ factor, placed }) => [placed(factor)]],
  // Two replicas need each other for their first election.
  [
    'creation beside an unfit broker',
    ({ factor, placed }) => [placed(factor, (id) => id === 0), factor < 3 ? [0] : []],
  ],
  ['balancing', ({ anyhow, moved }) => [moved(anyhow, true)]],
  [
    'a change of the replication factor',
    ({ ids, moved, placed, random }) => [moved(placed(random.between(1, ids.length)), false)],
  ],
  [
    'a drain',
    ({ factor, ids, moved, placed, random }) => {
      const leaving = ids.slice(0, random.between(1, ids.length - factor));
      return [moved(placed(factor), false, leaving), leaving];
    },
  ],
  [
    'a restore',
    ({ anyhow, brokers }) => [planLayout({ brokers, voterIds: [0], replicas: anyhow }, {}).replicas],
  ],
  [
    'a restore onto fewer brokers',
    ({ anyhow, brokers, ids }) => [
      planLayout({ brokers, voterIds: [0], replicas: anyhow }, { brokerIds: ids.slice(1) }).replicas,
      [0],
    ],
  ],
])('after %s, every partition survives the loss of any rack if some placement does', (_name, caller) => {
  const wrong = cases().flatMap((drawn) => {
    const { all, factor, seed, survives } = drawn;
    const [placed, excluded = []] = caller(drawn);
    const isAllowed = (replicas: Replicas) => !replicas.some((id) => excluded.includes(id));
    const isPossible = all.filter(isAllowed).some(survives);
    return placed
      .filter((one) => new Set(one).size !== factor || !isAllowed(one) || survives(one) !== isPossible)
      .map((one) => `seed ${seed}: ${one}`);
  });
  expect(wrong).toEqual([]);
});

test('a risk is reported exactly if another placement avoids it', () => {
  for (const { all, anyhow, brokers, survives } of cases()) {
    const [racks, isPossible] = [new Racks(brokers), all.some(survives)];
    expect(anyhow.filter((one) => racks.avoidableRisk(one) !== null)).toEqual(
      anyhow.filter((one) => isPossible && !survives(one)),
    );
  }
});

test('the metadata quorum needs a majority outside each rack', () => {
  const racks = new Racks([...'aabc'].map((rack, id) => ({ id, rack })));
  expect(racks.quorumWarning([0, 1, 2])).toContain('rack a has 2 of 3 voters');
  expect(racks.quorumWarning([0, 2, 3])).toBeNull();
  expect(racks.quorumWarning([0, 1])).toBeNull();
});

test('brokers are ordered by id, whatever the order of their registration', () => {
  const racks = new Racks([3, 1, 5, 4, 2].map((id) => ({ id, rack: id > 3 ? null : 'a' })));
  expect([racks.alternating, racks.membersWith(2), racks.membersWith(5)]).toEqual([
    [1, 4, 5, 2, 3],
    [1, 2, 3],
    [5],
  ]);
});

test.each(['a', null])('no rack is missing if every broker has the rack %s', (rack) => {
  expect(new Racks([1, 2].map((id) => ({ id, rack }))).missingWarning).toBeNull();
});
