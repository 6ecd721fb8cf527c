import {
  contradictionOf,
  type ExpectedVoters,
  type FormationStep,
  type FormationView,
  formationStep,
} from '../../../src/cluster/formation';

const incarnation = (digit: string): string => `${digit.repeat(8)}-1111-4111-8111-111111111111`;

const alone = (nodeId: number, disk = String(nodeId)): FormationView => ({
  nodeId,
  incarnation: incarnation(disk),
  isVoter: true,
  clusterId: null,
  voters: [],
});

const three: ExpectedVoters = { nodeIds: [1, 2, 3], count: 3 };

/** Every broker decides repeatedly with the last views of the others, until no decision changes. */
function settle(brokers: FormationView[], expected = three): FormationStep[] {
  let steps: FormationStep[] = [];
  for (let round = 0; round < 10; round++) {
    steps = brokers.map((self) =>
      formationStep(
        self,
        brokers.filter((other) => other !== self),
        expected,
      ),
    );
    for (const [at, step] of steps.entries()) {
      const clusterId = step.kind === 'wait' ? null : step.clusterId;
      brokers[at] = { ...brokers[at]!, clusterId, voters: step.voters };
    }
  }
  return steps;
}

test('three empty brokers found the same cluster', () => {
  const [first, ...others] = settle([alone(1), alone(2), alone(3)]);
  expect(first).toMatchObject({ clusterId: expect.stringMatching(/^[A-Za-z0-9_-]{22}$/) });
  for (const other of others)
    expect(other).toMatchObject({ clusterId: (first as { clusterId: string }).clusterId });
  expect(first!.voters.map(({ nodeId }) => nodeId)).toEqual([1, 2, 3]);
});

test('while a voter is missing no cluster is founded, and a fourth broker does not replace it', () => {
  const steps = settle([alone(1), alone(2), { ...alone(4), isVoter: false }, alone(5)]);
  expect(steps.map(({ kind }) => kind)).toEqual(['wait', 'wait', 'wait', 'wait']);
});

// Two brokers that have seen different disks of the third one would found two clusters.
test('no cluster is founded while brokers have seen different disks of a voter', () => {
  const old = { nodeId: 3, incarnation: incarnation('9') };
  const ids = [1, 2].map((nodeId) => ({ nodeId, incarnation: incarnation(String(nodeId)) }));
  const late = { ...alone(2), voters: [...ids, old] };
  const self = alone(1);
  const wiped = { ...alone(3), voters: [...ids, { nodeId: 3, incarnation: incarnation('3') }] };
  expect(formationStep(self, [late, wiped], three).kind).toBe('wait');
});

test('an existing cluster is joined even while voters are missing', () => {
  const voters = [{ nodeId: 1, incarnation: incarnation('1') }];
  const grown = { ...alone(1), clusterId: 'grown', voters };
  expect(formationStep(alone(2), [grown], three)).toEqual({ kind: 'join', clusterId: 'grown', voters });
});

test('without known ids the number of voters counts', () => {
  const expected = { nodeIds: null, count: 2 };
  expect(settle([alone(7)], expected)[0]!.kind).toBe('wait');
  expect(settle([alone(7), alone(9)], expected).every(({ kind }) => kind !== 'wait')).toBe(true);
});

test('a single voter founds a cluster at once, with an id that does not begin with a dash', () => {
  for (let disk = 0; disk < 16; disk++) {
    const [step] = settle([alone(1, disk.toString(16))], { nodeIds: [1], count: 1 });
    expect(step).toMatchObject({ clusterId: expect.stringMatching(/^[^-]/) });
  }
});

test('a configured id is the id of the new cluster, unless two voters disagree', () => {
  const named = (nodeId: number, wantedClusterId: string): FormationView => ({
    ...alone(nodeId),
    wantedClusterId,
  });
  const steps = settle([alone(1), named(2, 'orders'), named(3, 'orders')]);
  expect(steps).toMatchObject([1, 2, 3].map(() => ({ clusterId: 'orders' })));
  const [first, ...others] = [named(1, 'orders'), named(2, 'payments'), alone(3)] as const;
  expect(settle([first, ...others]).map(({ kind }) => kind)).toEqual(['wait', 'wait', 'wait']);
  expect(contradictionOf(first, others)).toBe(
    'broker 2 has cluster.id=payments, and this one cluster.id=orders',
  );
});

test('different lists of voters are named', () => {
  const self = { ...alone(1), expected: three };
  const other = { ...alone(2), expected: { nodeIds: [2, 1], count: 2 } };
  expect(contradictionOf(self, [other])).toBe(
    'broker 2 waits for the voters 1, 2, and this one for the voters 1, 2, 3',
  );
  const same = { ...alone(2), expected: { nodeIds: [3, 2, 1], count: 3 } };
  expect(contradictionOf(self, [alone(3), same, { ...other, clusterId: 'known' }])).toBeNull();
});

test.each<[boolean, number[] | null, boolean, number[] | null, boolean]>([
  [true, null, true, null, true],
  [false, [1], false, [1, 2], true],
  [true, [1], false, null, false],
  [false, null, true, [1, 2], false],
])(
  'a node (voter: %s) that expects %j and one (voter: %s) that expects %j contradict each other: %s',
  (isVoter, nodeIds, isOtherVoter, otherIds, expected) => {
    const self = { ...alone(1), isVoter, expected: { nodeIds, count: 1 } };
    const other = { ...alone(2), isVoter: isOtherVoter, expected: { nodeIds: otherIds, count: 2 } };
    expect(contradictionOf(self, [other]) !== null).toBe(expected);
  },
);
