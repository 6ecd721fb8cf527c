import { inOrderOf } from '../../../src/metadata/transitions';

const replicas = [3, 1, 2];

test.each([
  [
    [1, 3],
    [3, 1],
  ],
  [
    [4, 2, 3],
    [3, 2, 4],
  ],
])('in the order of the replicas, %j is %j', (nodeIds, expected) => {
  expect(inOrderOf(replicas, nodeIds)).toEqual(expected);
});

test('all replicas, or a single one, need no new list', () => {
  const one = [1];
  expect(inOrderOf(replicas, one)).toBe(one);
  expect(inOrderOf(replicas, [1, 2, 3])).toBe(replicas);
});
