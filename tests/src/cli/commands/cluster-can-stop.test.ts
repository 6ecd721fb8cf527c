import { type ClusterState, runOnCluster } from './scripted-cluster';

const obstacle = (topic: string, isUnavoidable = false) => ({
  topic,
  partition: 0,
  message: 'why',
  isUnavoidable,
});
const [LAGGING, SINGLE] = [obstacle('a'), obstacle('b', true)];
const reporting = (...rounds: object[][]): ClusterState => ({
  reports: { 'stop-check': rounds.map((obstacles) => ({ nodeIds: [0], obstacles })) },
});

const CAN_STOP = 'Node 0 can stop: every partition stays writable\n';
const BOTH =
  'Node 0 cannot stop: 2 partitions would take no writes\nTOPIC PARTITIONS REASON\na 0 why\nb 0 why\n';
const ADVICE =
  'Waiting does not help. Add replicas or voters, or accept the outage with --ignore-unavoidable\n';

afterEach(() => jest.restoreAllMocks());

test.each<[string, object[], string]>([
  ['0', [], CAN_STOP],
  [
    '0',
    [{ ...LAGGING, isLinkFault: true }],
    'why\nNode 0 cannot stop: the links between the nodes must work first\nexit 1\n',
  ],
  ['0 --wait', [SINGLE, LAGGING], `${BOTH}${ADVICE}exit 1\n`],
  ['0 --ignore-unavoidable', [SINGLE, LAGGING], `${BOTH}exit 1\n`],
  [
    '0 --ignore-unavoidable',
    [SINGLE],
    'Node 0 can stop, but 1 partition would take no writes\nTOPIC PARTITIONS REASON\nb 0 why\n',
  ],
])('can-stop %s with the obstacles %j', async (line, obstacles, expected) => {
  expect((await runOnCluster(`can-stop ${line}`, reporting(obstacles))).replace(/ +/g, ' ')).toBe(expected);
});

test('--wait pauses between checks, and prints each new obstacle unless the output is JSON', async () => {
  const { setTimeout: schedule } = globalThis;
  let pauses = 0;
  jest.spyOn(globalThis, 'setTimeout').mockImplementation(((run: () => void, delayMs: number) => {
    if (delayMs === 500) pauses++;
    return schedule(run, delayMs === 500 ? 0 : delayMs);
  }) as never);
  const state = reporting([LAGGING], [LAGGING], [obstacle('c')], []);
  expect(await runOnCluster('can-stop 0 --wait', state)).toBe(
    `Waiting for a: why\nWaiting for c: why\n${CAN_STOP}`,
  );
  expect(pauses).toBe(3);
  expect(JSON.parse(await runOnCluster('can-stop 0 --wait --json', state))).toEqual({
    node: 0,
    canStop: true,
    obstacles: [],
  });
});

test('a denied check names the permission', async () => {
  expect(await runOnCluster('can-stop 0', { reports: { 'stop-check': [null] } })).toBe(
    '! pyralog: This check needs Describe on the cluster\nexit 1\n',
  );
});

test('a broker without the check gives no verdict', async () => {
  expect(await runOnCluster('can-stop 0', {})).toBe(
    '! pyralog: This check needs brokers of Pyralog\nexit 1\n',
  );
});
