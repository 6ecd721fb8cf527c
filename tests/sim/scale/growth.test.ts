import { excessiveGrowth, type Sample } from './growth';

/** The messages are constant, the bytes linear and the work quadratic in the number of peers. */
const sampleOf = (peerCount: number): Sample => ({
  brokerCount: peerCount + 1,
  cost: { messages: 8, bytes: peerCount, blocks: new Map([['a function', peerCount ** 2]]) },
});

test.each([
  [0, ['bytes', 'work']],
  [1, ['work']],
])('with degree %i, the counts that grow too fast are %j', (degree, names) => {
  expect(excessiveGrowth(degree, sampleOf(9), sampleOf(19)).map((line) => line.split(' ')[0])).toEqual(names);
});
