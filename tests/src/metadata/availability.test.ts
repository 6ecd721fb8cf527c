import { diagnose, type PartitionState, recoversByItself } from '../../../src/metadata/availability';

type Case = Partial<PartitionState> & {
  readonly faults?: Record<number, ReturnType<PartitionState['faultOf']>>;
};

const stateOf = ({ faults = {}, replicas = [1, 2, 3], ...rest }: Case): PartitionState => ({
  replicas,
  leaderId: 1,
  inSyncReplicas: replicas,
  minInSyncCount: 1,
  permitHolder: -1,
  ...rest,
  faultOf: (nodeId) => faults[nodeId] ?? null,
});

function describeCase(one: Case, brokerCount = 3): string | null {
  const diagnosis = diagnose(stateOf(one), brokerCount);
  return diagnosis && `${diagnosis.effect} ${diagnosis.reason}: ${diagnosis.message}`;
}

test.each<[boolean, string, Case]>([
  [true, 'its leader has crashed', { leaderId: -1, minInSyncCount: 2, faults: { 1: 'down' } }],
  [true, "its leader's disk is full", { minInSyncCount: 2, inSyncReplicas: [1], faults: { 1: 'disk-full' } }],
  [true, 'one of two replicas is down', { replicas: [1, 2], leaderId: -1, faults: { 1: 'down' } }],
  [true, 'the holder of the permit runs', { replicas: [1, 2], permitHolder: 1, faults: { 2: 'down' } }],
  [true, 'it has fewer replicas than min.insync.replicas', { replicas: [1], minInSyncCount: 2 }],
  [
    false,
    'the holder of the permit is down',
    { replicas: [1, 2], leaderId: -1, permitHolder: 1, faults: { 1: 'down' } },
  ],
  [false, 'both replicas are down', { replicas: [1, 2], leaderId: -1, faults: { 1: 'down', 2: 'down' } }],
  [false, 'half of four replicas are down', { replicas: [1, 2, 3, 4], faults: { 3: 'down', 4: 'down' } }],
  [false, 'a required replica is down', { minInSyncCount: 3, faults: { 3: 'down' } }],
  [false, 'a required replica is behind', { minInSyncCount: 3, inSyncReplicas: [1, 2] }],
])('it is %s that a partition recovers by itself if %s', (recovers, _name, one) => {
  expect(recoversByItself(stateOf(one))).toBe(recovers);
});

test.each<[string | null, Case]>([
  [null, {}],
  [null, { inSyncReplicas: [1, 2], faults: { 3: 'down' } }],
  ['one-copy one-replica: replication factor 1', { replicas: [1], minInSyncCount: 2 }],
  [
    'one-copy one-in-sync: only the leader is in sync; broker 2 is behind',
    { replicas: [1, 2], inSyncReplicas: [1] },
  ],
  [
    'one-copy one-in-sync: only the leader is in sync; broker 2 has a full disk',
    { replicas: [1, 2], inSyncReplicas: [1], permitHolder: 1, faults: { 2: 'disk-full' } },
  ],
  [
    'no-writes no-leader: no leader, and only broker 2 may lead; broker 2 is down',
    { replicas: [1, 2], leaderId: -1, permitHolder: 2, faults: { 2: 'down' } },
  ],
  [
    'no-writes no-leader: no leader; broker 1 has an empty replica',
    { replicas: [1], leaderId: -1, faults: { 1: 'empty' } },
  ],
  [
    'no-writes below-min-insync: acks=all is rejected: 2 in sync, min.insync.replicas is 3; broker 3 has a full disk',
    { minInSyncCount: 3, faults: { 3: 'disk-full' } },
  ],
  [
    'no-writes disk-failed: the leader cannot append; broker 1 has a failed disk',
    { faults: { 1: 'disk-failed' } },
  ],
  [
    'no-writes disk-full: no majority can append; broker 2 has a full disk; broker 3 is down',
    { faults: { 2: 'disk-full', 3: 'down' } },
  ],
  [
    'no-writes below-min-insync: acks=all is rejected: 1 in sync, min.insync.replicas is 2; broker 2 has a full disk',
    { replicas: [1, 2], minInSyncCount: 2, faults: { 2: 'disk-full' } },
  ],
  [
    'one-copy one-in-sync: only the leader is in sync; broker 2 has a full disk',
    { replicas: [1, 2], faults: { 2: 'disk-full' } },
  ],
  ['degraded fenced: 2 of 3 copies; broker 2 has fenced its replica', { faults: { 2: 'fenced' } }],
])('the diagnosis is %s', (expected, state) => {
  expect(describeCase(state)).toBe(expected);
});

test.each([
  ['empty', true],
  ['down', undefined],
] as const)('a partition without a leader whose replica is %s awaits a lost disk: %s', (fault, awaits) => {
  const state = { replicas: [1], leaderId: -1, inSyncReplicas: [], minInSyncCount: 1, permitHolder: -1 };
  expect(diagnose({ ...state, faultOf: () => fault }, 3)!.awaitsLostDisk).toBe(awaits);
});

test('one replica is no problem on a lone broker', () => {
  expect(describeCase({ replicas: [1] }, 1)).toBeNull();
});
