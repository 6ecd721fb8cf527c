import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import {
  placeable,
  placeElectable,
  placeReplicas,
  replicasMax,
} from '../../../../src/metadata/controller/placement';

const brokers = (...racks: (string | null)[]) =>
  racks.map((rack, at) => ({ id: at + 1, rack, isFenced: false }));

test('leaders take turns, and followers shift with each round', () => {
  const placed = placeReplicas(brokers(null, null, null, null), 8, 3, 0);
  expect(placed.map((replicas) => replicas.join())).toEqual([
    '1,2,3',
    '2,3,4',
    '3,4,1',
    '4,1,2',
    '1,3,4',
    '2,4,1',
    '3,1,2',
    '4,2,3',
  ]);
});

test.each(['aabbcc', 'aaaaabc', 'aaabbccd'])(
  'the brokers of each of the racks %s get equal shares',
  (names) => {
    const cluster = brokers(...names);
    const count = 30 * cluster.length;
    const ofOneTopic = placeReplicas(cluster, count, 3, 5);
    const ofManyTopics = ofOneTopic.flatMap((_, start) => placeReplicas(cluster, 1, 3, start));
    for (const placed of [ofOneTopic, ofManyTopics]) {
      const shareOf = (id: number) => placed.filter((replicas) => replicas.includes(id)).length;
      for (const { id, rack } of cluster) {
        expect(placed.filter(([leader]) => leader === id)).toHaveLength(30);
        expect(Math.abs(shareOf(id) - shareOf(names.indexOf(rack!) + 1))).toBeLessThanOrEqual(1);
      }
    }
  },
);

test('racks that are down get replicas, but no majority', () => {
  const cluster = brokers('a', 'a', 'a', 'b', 'c').map((one) => ({ ...one, isFenced: one.rack !== 'a' }));
  expect(placeReplicas(cluster, 2, 3, 0).join(' ')).toBe('1,4,2 2,5,1');
});

test('any number of brokers, partitions and replicas: distinct brokers, leaders spread evenly', () => {
  for (let count = 1; count <= 6; count++) {
    const cluster = brokers(...Array.from({ length: count }, () => null));
    for (let factor = 1; factor <= count; factor++) {
      const partitions = count * 3;
      const placed = placeReplicas(cluster, partitions, factor, 4);
      const leads = new Map<number, number>();
      for (const replicas of placed) {
        expect(new Set(replicas).size).toBe(factor);
        leads.set(replicas[0]!, (leads.get(replicas[0]!) ?? 0) + 1);
      }
      expect([...leads.values()]).toEqual(Array.from({ length: count }, () => 3));
    }
  }
});

// Otherwise a topic that is created while a broker restarts would have one replica less for good.
test('unavailable brokers get replicas where the others are too few, and never lead or outvote them', () => {
  const cluster = brokers(null, null, null, null, null).map((broker) => ({
    ...broker,
    isFenced: broker.id === 2 || broker.id === 5,
  }));
  const placed = (factor: number) => placeReplicas(cluster, 3, factor, 0).map((replicas) => replicas.join());
  expect(placed(3)).toEqual(['1,3,4', '3,4,1', '4,1,3']);
  expect(placed(4)).toEqual(['1,3,4,2', '3,4,1,5', '4,1,3,2']);
  expect(replicasMax(cluster)).toBe(5);
  expect(replicasMax(cluster.slice(0, 3))).toBe(3);
  expect(replicasMax(cluster.slice(0, 2))).toBe(1);
  expect(replicasMax(cluster.slice(1, 2))).toBe(0);
});

test('every partition can elect a leader, whichever links of two brokers are broken', () => {
  const cluster = brokers(null, null, null, null, null);
  const links = ['1,4', '2,4', '3,4', '1,5', '2,5', '3,5', '4,5'];
  for (let mask = 0; mask < 1 << links.length; mask++) {
    const broken = links.filter((_link, at) => mask & (1 << at));
    const reaches = (...ids: number[]) => !broken.includes(ids.sort().join());
    const placed = placeElectable(cluster, 20, 3, mask, reaches);
    expect(placed.filter(([a, b, c]) => reaches(a!, b!) || reaches(a!, c!) || reaches(b!, c!))).toHaveLength(
      20,
    );
    if (broken.length < 3) expect(placed).toEqual(placeReplicas(cluster, 20, 3, mask));
  }
  expect(placeElectable(cluster, 5, 3, 0, (from, to) => from === to)).toEqual(
    placeReplicas(cluster, 5, 3, 0),
  );
});

test.each([
  ['abcd', 1, '2,3,4 3,4,1 4,1,2 1,2,3 2,4,1'],
  ['aaaa', 0, '1,2,3 2,1,4 3,1,2 4,3,1 1,4,2'],
])('in the racks %s, the placement from position %d is %s', (names, start, expected) => {
  expect(placeReplicas(brokers(...names), 5, 3, start).join(' ')).toBe(expected);
});

test.each([
  [[3], [false, false, true]],
  [
    [2, 3],
    [false, false, false],
  ],
])('for three replicas, the unfit brokers %j count as unavailable: %j', (unfitIds, expected) => {
  const registered = new Map(brokers('a', 'b', 'c').map((one) => [one.id, one]));
  const usable = placeable(registered, defaultBrokerConfig(), 3, (id) => unfitIds.includes(id));
  expect(usable.map(({ isFenced }) => isFenced)).toEqual(expected);
});
