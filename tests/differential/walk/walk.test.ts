/** How a walk is reduced to a few steps. walk.slow.test.ts runs whole walks. */
import { neededBy, shrink } from './shrink';

const parts = [
  ['a CreateTopics v7 { topics: [{ name: ~t1 }] }'],
  ['a CreateTopics v7 { topics: [{ name: ~t2 }] }'],
  ['a InitProducerId v4 { } keep p1 = producerId'],
  ['a Produce v9 { name: ~t1 pid=$p1 }'],
  ['a Fetch v9 { topic: ~t1 }'],
];

test('what a step needs is found by its names', () => {
  const indexesOf = (kind: 'made' | 'touched'): readonly number[] =>
    neededBy(parts, kind).map((part) => parts.indexOf(part as string[]));
  expect(indexesOf('made')).toEqual([0, 4]);
  expect(indexesOf('touched')).toEqual([0, 2, 3, 4]);
});

test('steps that no other step needs are left out', async () => {
  const shows = async (some: readonly (readonly string[])[]): Promise<boolean> =>
    some.includes(parts[0]!) && some.includes(parts[3]!);
  expect(await shrink(parts, shows, () => false)).toEqual([parts[0], parts[3], parts[4]]);
});
