// The commands that show and change a cluster, run in this process against four brokers, three of them voters.
import { createServer, type Socket } from 'node:net';
import { clusterCommand } from '../../../../src/cli/commands/cluster';
import { hasSurplusVoter } from '../../../../src/cli/commands/cluster-changes';
import { healthCommand, runHealth } from '../../../../src/cli/commands/health';
import { topicCommand } from '../../../../src/cli/commands/topic';
import { Broker } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';
import { freePorts } from '../../../support/ports';
import { waitUntil } from '../../../support/wait';

jest.setTimeout(120_000);

let ports: number[];
let brokers: Broker[];
const address = (at: number): string => `127.0.0.1:${ports[at]}`;

const start = (nodeId: number, config: Readonly<Record<string, string>> = {}): Promise<Broker> =>
  Broker.start({
    config: {
      'node.id': String(nodeId),
      listeners: `PLAINTEXT://${address(2 * nodeId - 2)},CONTROLLER://${address(2 * nodeId - 1)}`,
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': [1, 2, 3].map((id) => `${id}@${address(2 * id - 1)}`).join(),
      'cluster.balance': 'false',
      'cluster.silence.limit.ms': '5000',
      ...config,
    },
  });

beforeAll(async () => {
  ports = await freePorts(11);
  brokers = await Promise.all([1, 2, 3, 4].map((nodeId) => start(nodeId)));
});
afterAll(() => Promise.all(brokers.map((broker) => broker.stop())));

const runner = (declare: Parameters<typeof runCommand>[0]) => (line: string) =>
  runCommand(declare, [...line.split(' '), '-b', address(0)]);
const topic = runner(topicCommand);
const cluster = runner(clusterCommand);
const health = runner((command) =>
  command.command('health', '', healthCommand, (argv) => runHealth(argv as never)),
);
const status = async () => JSON.parse(await cluster('status --json'));

test('status and health name partitions with one copy until topic alter has added replicas', async () => {
  await topic('create t -p 3 -r 1');
  expect(await cluster('status')).toMatch(/^t +0-2 +one copy +replication factor 1$/m);
  expect(await health('health --timeout 30000')).toMatch(
    /is healthy.*\n! t \[0-2\]: one copy: replication factor 1\n$/,
  );
  expect((await status()).problems[2]).toEqual({
    topic: 't',
    partition: 2,
    effect: 'one-copy',
    awaitsLostDisk: false,
    reason: 'one-replica',
    message: 'replication factor 1',
  });
  for (const factor of [3, 2]) {
    expect(await topic(`alter t --replication-factor ${factor}`)).toMatch(/t altered\n$/);
    const [{ partitions }] = JSON.parse(await topic('describe t --json'));
    expect(partitions.map(({ replicas }: { replicas: number[] }) => replicas.length)).toEqual([
      factor,
      factor,
      factor,
    ]);
  }
  await waitUntil('all copies to be in sync', async () => (await status()).problems.length === 0);
});

test('verify compares all partitions, or those of the named topics', async () => {
  expect(await cluster('verify')).toMatch(/^4 partitions with equal replicas\n[1-9]\d+ bytes verified\n$/);
  expect(JSON.parse(await cluster('verify t --json'))).toMatchObject({
    partitions: { equal: 3 },
    problems: [],
  });
  expect(await cluster('verify t missing')).toMatch(/Topic missing: .*\nexit 1\n$/);
});

test.each([
  ['t -r 5', '5 replicas need 5 brokers that are not drained, and there are 4'],
  ['t -r 0', '--replication-factor 0: expected a whole number from 1'],
  ['t missing-* -r 2', 'No topic that you may describe matches missing-*'],
  ['missing -r 2', 'UNKNOWN_TOPIC_OR_PARTITION'],
])('topic alter %s fails: %s', async (line, message) => {
  const output = await topic(`alter ${line}`);
  expect(output).toContain(message);
  expect(output).toContain('exit 1');
});

test('topic alter changes the topics that patterns match, each once', async () => {
  await topic('create connect-a connect-b unmatched -r 1');
  const results = JSON.parse(await topic('alter connect-*,*-b connect-a -r 3 --json'));
  expect(results.map(({ topic: name }: { topic: string }) => name)).toEqual(['connect-a', 'connect-b']);
  const described: { partitions: { replicas: number[] }[] }[] = JSON.parse(
    await topic('describe connect-a connect-b unmatched --json'),
  );
  expect(described.map(({ partitions }) => partitions[0]!.replicas.length)).toEqual([3, 3, 1]);
  await topic('delete connect-a connect-b unmatched');
});

test('status names a broker that accepts connections and never responds', async () => {
  const sockets: Socket[] = [];
  const silent = createServer((socket) => sockets.push(socket)).listen(ports[10], '127.0.0.1');
  try {
    brokers.push(await start(5, { 'advertised.listeners': `PLAINTEXT://${address(10)}` }));
    const { nodes, unresponsive } = JSON.parse(await cluster('status --json --timeout 6000'));
    expect(unresponsive).toContain(5);
    expect(nodes[4]).toMatchObject({ id: 5, state: 'up', sizeBytes: null });
  } finally {
    await brokers.pop()!.stop();
    for (const socket of sockets) socket.destroy();
    silent.close();
  }
  await cluster('remove 5');
});

test('a replace that was interrupted after the promotion promotes no second node', async () => {
  await cluster('add 4 --voter');
  brokers.push(await start(5));
  await brokers.splice(2, 1)[0]!.stop();
  expect(await cluster('replace 3')).toMatch(/Node 3 is removed\n$/);
  const voters = async (): Promise<string> =>
    (await status()).nodes
      .flatMap(({ id, quorum }: { id: number; quorum: string }) => (quorum === 'observer' ? [] : id))
      .join();
  await waitUntil('the voters 1, 2 and 4', async () => (await voters()) === '1,2,4');
});

test.each([
  [3, 3, true, false],
  [4, 3, false, true],
  [4, 1, false, true],
  [4, 4, true, false],
  [5, 4, true, true],
  [2, 2, true, false],
  [2, 1, false, false],
  [2, 1, true, true],
])(
  '%i voters, %i of them configured, drained %s: a surplus voter is %s',
  (voters, configured, isDrained, expected) => {
    expect(hasSurplusVoter(voters, configured, isDrained)).toBe(expected);
  },
);
