import { ration } from '../../../storage/journal/ration';

test.each([
  ['all logs if they fit', [30, 10, 50, 10], 100, [30, 10, 50, 10]],
  ['the oldest logs and the smallest', [60, 40, 90, 70, 30], 200, [60, 40, 30, 70]],
  ['the oldest log whatever its size', [900, 800, 1], 200, [900, 1]],
  ['a few logs even without room', [20, 21, 23, 22], -5, [20, 21, 22]],
])('a write takes %s', (_, sizesKiB, roomKiB, expected) => {
  const waiting = sizesKiB.map((size) => ({ sizeBytes: size * 1024 }));
  expect([...ration(waiting, roomKiB * 1024)].map(({ sizeBytes }) => sizeBytes / 1024)).toEqual(expected);
});
