// Follows the advice about quorums and links word for word. Node 1 is the only voter, unless a case says otherwise.
import { generateKeyPairSync } from 'node:crypto';
import {
  errorName,
  FindCoordinatorRequest,
  FindCoordinatorResponse,
  MetadataRequest,
  MetadataResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
  ProduceRequest,
  ProduceResponse,
} from '../../../protocol';
import { loadBrokerConfig } from '../../../src/config/broker-config';
import { readEnvironment } from '../../../src/config/environment/environment';
import { ClusterWorld } from '../../support/cluster-world';
import { textBatch } from '../../support/fixtures';
import { jwkOf, signedJwt } from '../../support/jwt';
import { loginOf } from '../../support/link-security';
import { MovingCluster } from '../../support/moving-cluster';
import { problemsOf, problemText } from '../../support/problems';
import { followed, type Lines, type Step, set, setTo } from '../../support/remedies';
import { containerOf } from './environment/compose-brokers';

const VOTERS = 'controller.quorum.voters';
const ONE_VOTER = { [VOTERS]: '1@10.0.0.1:9093' };
const ROLES = 'process.roles';
const WITH_CONTROLLER = {
  listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
  'controller.listener.names': 'CONTROLLER',
};

/** Starts the nodes again. Returns their refusals and warnings, and the ids of those that serve. */
async function restart(cluster: ClusterWorld, linesOf: Readonly<Record<number, Lines>>, files: Lines = {}) {
  const nodes = Object.keys(linesOf).map((id) => cluster.node(Number(id)));
  for (const { lines, machine, nodeId } of nodes) {
    cluster.crash(nodeId);
    lines.length = 0;
    Object.assign(machine.host.files, { read: (path: string) => Buffer.from(files[path]!) });
    cluster.launch(nodeId, linesOf[nodeId]).catch(({ message }) => lines.push(`refused ${message}`));
  }
  const messages = () => nodes.flatMap(({ lines }) => lines.filter((line) => /^(?:warn|refused)/.test(line)));
  const isSettled = ({ broker, lines }: (typeof nodes)[number]): boolean =>
    broker !== null || lines.some((line) => /^refused|[Ww]ait|founds no/.test(line));
  await cluster.untilTrue(() => nodes.every(isSettled), 30_000);
  return { messages: messages(), serving: cluster.running.map(({ nodeId }) => nodeId) };
}

test.each<[title: string, nodeId: number, Lines, Step]>([
  [
    'the controller role of a node that is no voter',
    2,
    { ...WITH_CONTROLLER, [ROLES]: 'broker,controller' },
    [/is not in controller.quorum.voters: set (\S+)=(\S+), or/, set],
  ],
  [
    'a voter without that role',
    1,
    { [ROLES]: 'broker' },
    [/: add (\S+) to (\S+), or/, (lines, role, key) => set(lines, key!, `${lines[key!]},${role}`)],
  ],
  [
    'a broker without a quorum',
    2,
    { [ROLES]: 'broker', [VOTERS]: '' },
    [/List the voters in (\S+) on each broker/, setTo(ONE_VOTER[VOTERS])],
  ],
  [
    'a broker that expects ZooKeeper',
    2,
    { 'broker.id': '2', 'zookeeper.connect': 'zookeeper:2181', [VOTERS]: '' },
    [/List the voters in (\S+) on each broker/, setTo(ONE_VOTER[VOTERS])],
  ],
  ['another node id', 2, { 'node.id': '5' }, [/Use the directory of 5, or set (\S+)=(\S+)\.$/, set]],
  [
    'a controller with replicas',
    1,
    { ...WITH_CONTROLLER, listeners: 'CONTROLLER://:9093', [ROLES]: 'controller' },
    [
      /Start it with the broker role/,
      (lines) => ({ ...lines, ...WITH_CONTROLLER, [ROLES]: 'broker,controller' }),
    ],
  ],
])(
  'after the advice about %s, the node is back in its cluster with its records',
  async (_, id, given, step) => {
    const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2], config: ONE_VOTER });
    expect(await cluster.write('a')).toBe('NONE');
    const { clusterId } = cluster.broker(id);
    const { messages } = await restart(cluster, { [id]: given });
    const after = await restart(cluster, { [id]: followed(given, messages, step) });
    expect(after.messages.filter((line) => step[0].test(line))).toEqual([]);
    expect([after.serving, cluster.broker(id).clusterId]).toEqual([[1, 2], clusterId]);
    await cluster.pass(3_000);
    expect(await cluster.read()).toBe('a');
  },
);

test('an empty node with another cluster id joins after the advice', async () => {
  const cluster = await MovingCluster.with([[1, 2]], { nodeIds: [1, 2], config: ONE_VOTER });
  const [clusterId, given] = [cluster.broker(1).clusterId, { 'cluster.id': 'other' }];
  cluster.wipe(2);
  const { messages } = await restart(cluster, { 2: given });
  const { serving } = await restart(cluster, { 2: followed(given, messages, [/ Set (\S+)=(\S+), or/, set]) });
  expect([serving, cluster.broker(2).clusterId]).toEqual([[1, 2], clusterId]);
});

/** What the brokers list after a client has kept trying for longer than a failover takes. */
async function problemsAfter(cluster: ClusterWorld, attempt: () => Promise<unknown>): Promise<string[]> {
  for (let second = 0; second < 17; second++) await attempt().then(() => cluster.pass(1_000));
  return cluster.running.flatMap(({ broker }) => problemsOf(broker!).map(problemText));
}

test('a producer that lacks replicas writes after the advice', async () => {
  const cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3], config: ONE_VOTER });
  await cluster.set('topic', { 'min.insync.replicas': '3' });
  expect(await cluster.write('a')).toBe('NONE');
  await cluster.stop(3);
  await cluster.pass(35_000);
  const problems = await problemsAfter(cluster, () => cluster.write('refused'));
  await cluster.set('topic', followed({}, problems, [/Lower (\S+) of the topic only if/, setTo('2')]));
  await cluster.pass(1_000);
  expect([await cluster.write('b'), await cluster.read()]).toEqual(['NONE', 'a b']);
});

test.each(['not-leader-or-follower', 'not-coordinator'])(
  'behind a load balancer, a client with %s reaches its broker after the advice',
  async (code) => {
    const listenerOf = (id: number) => `PLAINTEXT://10.0.0.${id}:9092`;
    const cluster = await MovingCluster.with([[2]], { nodeIds: [1, 2], config: ONE_VOTER });
    expect(await cluster.write('a')).toBe('NONE');
    // The balancer chooses broker 1.
    const given = { 'advertised.listeners': listenerOf(1), 'offsets.topic.replication.factor': '1' };
    await restart(cluster, { 1: given, 2: given });
    const nodeAt = (host: string): number => Number(host.at(-1));
    async function write(): Promise<string[]> {
      const { brokers } = await cluster.request(1, MetadataRequest, MetadataResponse, 12, { topics: [] });
      const leader = nodeAt(brokers.find(({ nodeId }) => nodeId === 2)!.host);
      const topicData = [{ name: 't', partitionData: [{ index: 0, records: textBatch('b') }] }];
      const body = { acks: -1, timeoutMs: 5_000, topicData };
      const { responses } = await cluster.request(leader, ProduceRequest, ProduceResponse, 9, body);
      return [errorName(responses[0]!.partitionResponses[0]!.errorCode)];
    }
    async function commit(): Promise<string[]> {
      const errors = new Set<string>();
      for (const key of 'abcdef') {
        const { host } = await cluster.request(1, FindCoordinatorRequest, FindCoordinatorResponse, 3, {
          key,
        });
        const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: null }];
        const body = { groupId: key, memberId: '', topics: [{ name: 't', partitions }] };
        const { topics } = await cluster.request(
          nodeAt(host),
          OffsetCommitRequest,
          OffsetCommitResponse,
          8,
          body,
        );
        errors.add(errorName(topics[0]!.partitions[0]!.errorCode));
      }
      return [...errors];
    }
    const attempt = code === 'not-coordinator' ? commit : write;
    const problems = await problemsAfter(cluster, attempt);
    const advice = new RegExp(`^${code}: .* Each broker needs its own address in (\\S+), not`);
    const own = (id: number) => followed(given, problems, [advice, setTo(listenerOf(id))]);
    await restart(cluster, { 1: own(1), 2: own(2) });
    await cluster.pass(3_000);
    expect([await attempt(), (await cluster.read())[0]]).toEqual([['NONE'], 'a']);
  },
);

const { privateKey, publicKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const FILES = {
  '/keys': JSON.stringify({ keys: [{ ...jwkOf(publicKey), kid: 'k' }] }),
  '/token': signedJwt(
    { alg: 'RS256', kid: 'k' },
    { sub: 'a', aud: 'b', iss: 'c', iat: 1, exp: 2 ** 32 },
    privateKey,
  ),
};
const SASL = { listeners: 'SASL_PLAINTEXT://:9092', 'security.inter.broker.protocol': 'SASL_PLAINTEXT' };
const LOGIN = 'listener.name.sasl_plaintext.plain.sasl.jaas.config';
const PLAIN: Lines = {
  ...loginOf('sasl_plaintext', 'PLAIN'),
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
};
const TWO_VOTERS = { [VOTERS]: '1@10.0.0.1:9093,2@10.0.0.2:9093' };

test.each<[title: string, Lines, Step, links: string]>([
  [
    'a ban on founding',
    { 'cluster.founding.nodes': '0' },
    [/: (\S+)=0 forbids founding one. For a new cluster, raise it/, setTo('1')],
    'PLAINTEXT',
  ],
  [
    'an unprotected port for the quorum',
    { ...PLAIN, listeners: 'PLAINTEXT://:9092,SASL_PLAINTEXT://:9094' },
    [/without TLS or SASL.* Set (\S+) to a listener with the protocol/, setTo('SASL_PLAINTEXT')],
    'SASL_PLAINTEXT',
  ],
  [
    'a port for the quorum on more addresses than its listener',
    {
      ...PLAIN,
      listeners: 'PLAINTEXT://127.0.0.1:9092,SASL_PLAINTEXT://:9094',
      'inter.broker.listener.name': 'PLAINTEXT',
    },
    [
      /Port (\d+) of .* Give that port a listener in (\S+) and (\S+), with the protocol that it needs/,
      (lines, port, listeners, names) => ({
        ...lines,
        ...loginOf('controller', 'PLAIN'),
        'sasl.mechanism.controller.protocol': 'PLAIN',
        'listener.security.protocol.map':
          'PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
        [listeners!]: `${lines[listeners!]},CONTROLLER://:${port}`,
        [names!]: 'CONTROLLER',
      }),
    ],
    'SASL_PLAINTEXT',
  ],
  [
    'a broker without a password',
    { ...SASL, ...PLAIN, [LOGIN]: PLAIN[LOGIN]!.replace(/username="\S+" password="\S+"/, '') },
    [/ (\S+) needs username and password/, setTo(PLAIN[LOGIN]!)],
    'SASL_PLAINTEXT',
  ],
  [
    'records on a weaker listener',
    {
      ...PLAIN,
      ...WITH_CONTROLLER,
      listeners: 'SASL_PLAINTEXT://:9092,CONTROLLER://:9093',
      'listener.security.protocol.map': 'SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT',
    },
    [/Records between brokers travel over .*: set (\S+)=(\S+) to change that/, set],
    'PLAINTEXT',
  ],
  [
    'a broker without a token',
    {
      ...SASL,
      'sasl.enabled.mechanisms': 'OAUTHBEARER',
      'sasl.mechanism.inter.broker.protocol': 'OAUTHBEARER',
      'sasl.oauthbearer.jwks.endpoint.url': 'file:/keys',
      'sasl.oauthbearer.expected.audience': 'b',
      'sasl.oauthbearer.expected.issuer': 'c',
    },
    [
      /no token that the others accept; set (\S+)=(\S+) and (\S+)$/,
      (lines, key, handler, url) => ({ ...lines, [key!]: handler!, [url!]: 'file:/token' }),
    ],
    'SASL_PLAINTEXT',
  ],
])('after the advice about %s, two voters found one cluster', async (_, given, step, links) => {
  const cluster = new ClusterWorld({ nodeIds: [1, 2], config: TWO_VOTERS });
  const lines = followed(given, (await restart(cluster, { 1: given, 2: given }, FILES)).messages, step);
  const { messages, serving } = await restart(cluster, { 1: lines, 2: lines }, FILES);
  expect([messages.filter((line) => step[0].test(line)), serving]).toEqual([[], [1, 2]]);
  expect(cluster.broker(2).clusterId).toBe(cluster.broker(1).clusterId);
  expect(cluster.broker(1).services.config.cluster!.links.securityProtocol).toBe(links);
});

test('a node that waits for an address of its own starts after the advice', async () => {
  const cluster = new ClusterWorld({ nodeIds: [1], config: { ...WITH_CONTROLLER, [VOTERS]: '' } });
  const given = { [ROLES]: 'broker,controller', 'controller.quorum.bootstrap.servers': '10.0.0.9:19093' };
  const { messages } = await restart(cluster, { 1: given });
  const lines = followed(given, messages, [/is this node's own, set (\S+)=(\S+)$/, set]);
  expect((await restart(cluster, { 1: lines })).serving).toEqual([1]);
});

describe('brokers that expect ZooKeeper', () => {
  const variablesOf = (id: number, host = `kafka${id}`): Lines => ({
    KAFKA_BROKER_ID: String(id),
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092`,
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
  });
  const read = (variables: Lines) => {
    const findHost = (names: readonly string[]) => names.find((name) => /^kafka[01]$/.test(name)) ?? null;
    return readEnvironment({ ...containerOf(variables, {}), findHost }, null);
  };
  const foundingOf = (variables: Lines): Lines =>
    Object.fromEntries([...read(variables).settings].filter(([key]) => key.startsWith('cluster.founding.')));

  test('found no cluster beside a broker 0 that is alone, until they are told that it is not theirs', async () => {
    const cluster = new ClusterWorld({ nodeIds: [1, 2], config: ONE_VOTER });
    const given = variablesOf(1);
    expect((await restart(cluster, { 1: foundingOf(given), 2: {} })).serving).toEqual([]);
    const lines = followed(given, read(given).warnings, [
      /belongs to another cluster, set (\S+)=(\S+)\.$/,
      set,
    ]);
    expect((await restart(cluster, { 1: foundingOf(lines), 2: {} })).serving).toEqual([1, 2]);
  });

  test('found one with a broker 0 that joins them', async () => {
    const cluster = new ClusterWorld({ nodeIds: [1, 2], config: ONE_VOTER });
    const { serving } = await restart(cluster, { 1: foundingOf(variablesOf(1)), 2: { 'node.id': '0' } });
    expect(serving).toEqual([1, 2]);
  });

  test('accept the lines that they print if they cannot derive the voters', () => {
    const given = variablesOf(2, 'beta');
    const printed = read(given).problems.slice(1);
    const { problems, settings } = read({
      ...given,
      ...Object.fromEntries(printed.map((line) => line.split('='))),
    });
    const { config } = loadBrokerConfig({ file: settings, overrides: new Map() });
    expect([problems, config?.nodeId, config?.cluster?.voters.length]).toEqual([[], 2, 3]);
  });
});
