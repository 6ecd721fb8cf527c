import { alwaysNeeds, type CheckedGroup, obstacleOf } from '../../../src/metadata/stop-obstacles';

const five = [[1, 2, 3, 4, 5]];
const isUnfit = (unfitId: number) => (id: number) => (id === unfitId ? 'is unfit' : null);

test.each<[string | null, Partial<CheckedGroup> & { brokenLink?: string }]>([
  [null, { copiesMin: 2 }],
  [null, { caughtUp: [2, 3], leaderId: 2, faultOf: isUnfit(1), brokenLink: '2,1' }],
  [null, { voterSets: five, faultOf: isUnfit(2) }],
  [null, { voterSets: [[1, 2]], mayContinueAlone: (id) => id === 2 }],
  ['no replica would remain', { voterSets: [[1]] }],
  ['no majority would remain', { voterSets: [[1, 2]], mayContinueAlone: (id) => id === 1 }],
  [
    'no majority would remain',
    {
      voterSets: [
        [1, 2],
        [1, 2, 3],
      ],
    },
  ],
  ['no majority would remain; node 3 is behind', { caughtUp: [1, 2] }],
  ['no majority would remain; node 4 is unfit', { voterSets: [[1, 2, 3, 4]], faultOf: isUnfit(4) }],
  ['no majority would remain; node 2 has no link to node 3', { brokenLink: '2,3' }],
  ['no replica would remain; node 2 has no link to node 9', { voterSets: [[1, 2]], brokenLink: '2,9' }],
  ['2 would be in sync, and min.insync.replicas requires 3', { copiesMin: 3 }],
  ['its leader is impaired; node 2 is unfit', { voterSets: five, leaderId: 2, faultOf: isUnfit(2) }],
])('the obstacle to stopping node 1 is: %s', (expected, { brokenLink, voterSets = [[1, 2, 3]], ...rest }) => {
  const group = {
    leaderId: 1,
    voterSets,
    caughtUp: voterSets.at(-1)!,
    copiesMin: 1,
    mayContinueAlone: () => true,
    faultOf: () => null,
    ...rest,
  };
  const reaches = (...ids: number[]) => ids.join() !== brokenLink;
  expect(obstacleOf(group, { nodeId: 1, controllerIds: [9], reaches })).toBe(expected);
});

test.each([
  [[1], 1, true, true],
  [[2], 1, true, false],
  [[1, 2], 1, true, false],
  [[1, 2], 1, false, true],
  [[1, 2, 3], 2, false, false],
  [[1, 2, 3], 3, true, true],
])(
  '%j with %i required copies, permits %s, always needs node 1: %s',
  (replicas, copiesMin, hasPermits, expected) => {
    expect(alwaysNeeds(1, replicas, copiesMin, hasPermits)).toBe(expected);
  },
);
