import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { loadBrokerConfig } from '../../../../src/config/broker-config';
import { readEnvironment } from '../../../../src/config/environment/environment';
import { startInDirectory } from '../../../../src/launch/directory-broker';
import { ClusterWorld } from '../../../support/cluster-world';
import { lineLogger } from '../../../support/fixtures';
import { containerOf, type Variables } from './compose-brokers';

/** The settings of the broker with this number, if the brokers in `running` resolve. */
function settingsOf(
  number: number,
  replicas: number,
  running: readonly number[],
  directory = '/none',
  more: Readonly<Record<string, string | undefined>> = {},
): ReadonlyMap<string, string> {
  const variables = {
    KAFKA_BROKER_ID: String(number),
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://kafka${number}:9092`,
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: String(replicas),
    KAFKA_LOG_DIRS: directory,
    ...more,
  };
  const { settings } = readEnvironment(
    {
      variables: new Map(
        Object.entries(variables).flatMap(([name, value]) =>
          value === undefined ? [] : [[name, value] as const],
        ),
      ),
      file: (path) =>
        path.startsWith(directory) && statSync(path, { throwIfNoEntry: false }) ? readFileSync(path) : null,
      isVolume: () => false,
      run: () => '',
      findHost: (names) => names.find((name) => running.some((other) => name === `kafka${other}`)) ?? null,
    },
    null,
  );
  return settings;
}

const votersOf = (...broker: Parameters<typeof settingsOf>): string | null =>
  settingsOf(...broker).get('controller.quorum.voters') ?? null;

const clusters = [0, 1].flatMap((first) =>
  [2, 3, 4, 5].flatMap((size) =>
    [1, 2, 3]
      .filter((replicas) => replicas <= size)
      .map((replicas) => ({ replicas, numbers: Array.from({ length: size }, (_, at) => first + at) })),
  ),
);

test('all brokers of a cluster derive the same voters, and each voter exists', () => {
  for (const { numbers, replicas } of clusters) {
    const lists = new Set(numbers.map((number) => votersOf(number, replicas, numbers)));
    expect(lists.size).toBe(1);
    const ids = [...lists][0]!.split(',').map((voter) => Number.parseInt(voter, 10));
    expect(ids).toHaveLength(replicas);
    expect(numbers).toEqual(expect.arrayContaining(ids));
  }
});

test('every derived list includes broker 1, whichever brokers have started', () => {
  for (let started = 0; started < 32; started++) {
    const running = [0, 1, 2, 3, 4].filter((number) => started & (1 << number));
    const lists = running.flatMap((number) =>
      [1, 2, 3].flatMap((replicas) => votersOf(number, replicas, running) ?? []),
    );
    expect(lists.filter((list) => !list.includes('1@kafka1:'))).toEqual([]);
  }
});

const NO_ID = { KAFKA_BROKER_ID: undefined };

test.each([
  ['a replication factor of 1', NO_ID],
  ['the default factor', { ...NO_ID, KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: undefined }],
])('without ids and with %s, no broker after the first starts alone, whichever have started', (_, more) => {
  for (let started = 0; started < 16; started++) {
    const running = [1, 2, 3, 12].filter((_number, at) => started & (1 << at));
    for (const number of running) expect(votersOf(number, 1, running, '/none', more)).toMatch(/^1@kafka1:/);
  }
});

const ordersOf = (numbers: readonly number[]): number[][] =>
  numbers.length === 0
    ? [[]]
    : numbers.flatMap((first) =>
        ordersOf(numbers.filter((one) => one !== first)).map((rest) => [first, ...rest]),
      );

test('brokers found at most one cluster, in whichever order they start and whichever have stopped again', () => {
  const styles = [0, 1].flatMap((first) =>
    [null, -1, 0, 1, 100].flatMap((idOffset) =>
      [undefined, '1', '3'].flatMap((factor) =>
        [true, false].flatMap((isAdvertised) =>
          ['zookeeper', `zookeeper${first}`].flatMap((zookeeper) =>
            [true, false].map((isEachAlone) => ({
              first,
              idOffset,
              factor,
              isAdvertised,
              zookeeper,
              isEachAlone,
            })),
          ),
        ),
      ),
    ),
  );
  const splits = styles
    .filter(({ first, idOffset }) => first + (idOffset ?? 0) >= 0)
    .flatMap((style) =>
      ordersOf([0, 1, 2].map((at) => style.first + at)).flatMap((order) => {
        const loaded = order.map((number, at) => {
          const variables = {
            KAFKA_ZOOKEEPER_CONNECT: `${style.zookeeper}:2181`,
            HOSTNAME: `kafka${number}`,
            KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${style.isAdvertised ? `kafka${number}` : 'localhost'}:9092`,
            ...(style.idOffset !== null && { KAFKA_BROKER_ID: String(number + style.idOffset) }),
            ...(style.factor && { KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: style.factor }),
          };
          const running = order.slice(style.isEachAlone ? at : 0, at + 1).map((one) => `kafka${one}`);
          const findHost = (names: readonly string[]) => names.find((name) => running.includes(name)) ?? null;
          return readEnvironment({ ...containerOf(variables, {}), findHost }, null);
        });
        const started = loaded
          .filter(({ problems }) => problems.length === 0)
          .map(({ settings }) => settings);
        const lists = started.map((settings) => settings.get('controller.quorum.voters'));
        // A list founds a cluster if each of its voters has that list, and enough nodes are in contact.
        const founded = [...new Set(lists)].filter((list) => {
          const members = started.filter((settings) => settings.get('controller.quorum.voters') === list);
          const ids = members.map((settings) => settings.get('node.id') ?? settings.get('broker.id'));
          return (
            list?.split(',').every((voter) => ids.includes(voter.split('@')[0])) &&
            members.every(
              (settings) => Number(settings.get('cluster.founding.nodes') ?? 1) <= members.length,
            ) &&
            members.every((settings) => ids.includes(settings.get('cluster.founding.node.id') ?? ids[0]))
          );
        });
        const aloneCount = lists.filter((list) => list === undefined).length;
        return aloneCount + founded.length > 1 ? [`${JSON.stringify(style)} in the order ${order}`] : [];
      }),
    );
  expect(splits).toEqual([]);
});

/** A new broker on `host`, while the names in `running` resolve. */
const startedOn = (host: string, running: readonly string[], more: Variables = {}) => {
  const variables = {
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092`,
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
    ...more,
  };
  const findHost = (names: readonly string[]) => names.find((name) => running.includes(name)) ?? null;
  return readEnvironment({ ...containerOf(variables, {}), findHost }, null);
};

test('a broker whose number is too high to count brokers joins a first one that runs', () => {
  expect(startedOn('kafka21', ['kafka1']).settings.get('controller.quorum.voters')).toBe('1@kafka1:9643');
});

test.each<[string, Variables]>([
  ['kafka', { KAFKA_BROKER_ID: '0' }],
  ['kafka1', {}],
  ['kafka1', { KAFKA_BROKER_ID: '0' }],
  ['kafka0', { KAFKA_BROKER_ID: '1' }],
  ['kafka0', { KAFKA_ZOOKEEPER_CONNECT: 'zookeeper0:2181' }],
  ['server7', { KAFKA_BROKER_ID: '1' }],
  ['kafka21', {}],
  ['localhost', { HOSTNAME: 'kafka-xbcd2' }],
])('a single broker on %s with %j waits for no name and for no other broker', (host, more) => {
  const variables = {
    KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
    KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092`,
    KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
    ...more,
  };
  let waitedMs = 0;
  const findHost = (_names: readonly string[], timeoutMs: number) => {
    waitedMs += timeoutMs;
    return null;
  };
  const { problems, settings } = readEnvironment({ ...containerOf(variables, {}), findHost }, null);
  const { config } = loadBrokerConfig({ file: settings, overrides: new Map() });
  const others = config!.cluster?.voters.filter(({ nodeId }) => nodeId !== config!.nodeId) ?? [];
  expect([problems, waitedMs, others, settings.get('cluster.founding.nodes')]).toEqual([
    [],
    0,
    [],
    undefined,
  ]);
});

test.each([
  [{ KAFKA_ZOOKEEPER_CONNECT: 'zoo1:2181' }, ['zoo1'], '0'],
  [{ KAFKA_ZOOKEEPER_CONNECT: 'zoo1:2181' }, ['zoo0', 'zoo1'], undefined],
  [{ KAFKA_ZOOKEEPER_CONNECT: 'zoo1:2181' }, [], undefined],
  [{ KAFKA_ZOOKEEPER_CONNECT: 'zoo1:2181/cluster1' }, ['zoo1'], undefined],
  [{ KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka1:9092,SSL://localhost:9093' }, [], '0'],
])('beside kafka0, broker 1 with %j and the hosts %j waits for node %s', (more, running, awaited) => {
  const { settings } = startedOn('kafka1', ['kafka0', ...running], more);
  expect(settings.get('cluster.founding.node.id')).toBe(awaited);
});

test.each([
  [{ KAFKA_BROKER_ID: '1' }, 0],
  [{}, 1],
])('with %j, the advice of broker 1 joins it to a kafka0 that started alone', async (more, firstId) => {
  const { warnings } = startedOn('kafka1', ['kafka0'], more);
  const [, voterId] = /started alone, set \S+=(\d+)@kafka0:9643 on each/.exec(warnings.join()) ?? [];
  expect(Number(voterId)).toBe(firstId);

  const cluster = new ClusterWorld({ nodeIds: [firstId, firstId + 1] });
  const alone = await cluster.until(cluster.launch(firstId, { 'controller.quorum.voters': '' }));
  cluster.crash(firstId);
  const config = { 'controller.quorum.voters': `${voterId}@10.0.0.${firstId}:9093` };
  const joining = cluster.launch(firstId + 1, config);
  await cluster.pass(5_000);
  const brokers = await cluster.until(Promise.all([cluster.launch(firstId, config), joining]));
  expect(brokers.map(({ clusterId }) => clusterId)).toEqual([alone.clusterId, alone.clusterId]);
});

test.each(['ip-10-0-0-7', 'ip-10-0-0-7.ec2.internal'])(
  'a broker on the host %s starts alone, and looks up no name',
  (host) => {
    const variables = {
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092`,
    };
    const findHost = jest.fn((names: readonly string[]) => names[0]!);
    const { problems, settings } = readEnvironment({ ...containerOf(variables, {}), findHost }, null);
    expect([problems, settings.get('controller.quorum.voters'), findHost.mock.calls]).toEqual([
      [],
      undefined,
      [],
    ]);
  },
);

test('without ids, broker 1 founds no cluster beside a broker 0 either', () => {
  expect(settingsOf(1, 1, [0, 1], '/none', NO_ID).get('cluster.founding.nodes')).toBe('2');
});

test.each([
  ['broker-02.example', '1@broker-01.example:9643'],
  ['dc1-kafka2', '1@dc1-kafka1:9643'],
  ['kafka102', '101@kafka101:9643'],
  ['dc1kafka2', '1@dc1kafka1:9643'],
  ['kafka-dc1-2', '1@kafka-dc1-1:9643'],
  ['zk-kfk2', '1@zk-kfk1:9643'],
  ['kafka-brkr2', '1@kafka-brkr1:9643'],
  ['dc1kfk2', '1@dc1kfk1:9643'],
  ['kafka0', '1@kafka1:9643'],
  ['ip-10-0-0-7', null],
  ['kafka282', null],
  ['kafka-7d9f8c6b5-xbcd2', null],
  ['DESKTOP-AB12CD3', null],
])('a broker without an id on the host %s waits for %s', (host, voters) => {
  const advertised = { ...NO_ID, KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://${host}:9092` };
  expect(votersOf(2, 1, [], '/none', advertised)).toBe(voters);
});

test.each([
  [{}, 'localhost'],
  [{ KAFKA_INTER_BROKER_LISTENER_NAME: 'PLAINTEXT' }, ''],
  [
    { KAFKA_INTER_BROKER_LISTENER_NAME: 'PLAINTEXT', KAFKA_LISTENERS: 'PLAINTEXT://kafka1:9092,SSL://:9093' },
    'kafka1',
  ],
])('a secured broker that may be alone starts with %j, and has its derived port at "%s"', (more, host) => {
  const listeners = { KAFKA_ADVERTISED_LISTENERS: 'PLAINTEXT://kafka1:9092,SSL://localhost:9093' };
  const file = settingsOf(1, 1, [1], '/none', { ...listeners, ...more });
  const { config, errors } = loadBrokerConfig({ file, overrides: new Map() });
  expect([errors, config?.cluster?.peerListener?.host]).toEqual([null, host]);
});

test.each([
  [[1], undefined],
  [[1, 2], undefined],
  [[0, 1], '2'],
  [[0, 1, 2], '3'],
  [Array.from({ length: 50 }, (_, number) => number), undefined],
])('broker 1 founds no cluster without a broker 0 that may have started alone: %j', (running, count) => {
  expect(settingsOf(1, 1, running).get('cluster.founding.nodes')).toBe(count);
});

test.each([
  ['a single broker stays alone', {}, [0, 1], null],
  [
    'a member of a cluster keeps its voters',
    { 'controller.quorum.voters': '0@localhost:1' },
    [0],
    '1@kafka1:9643',
  ],
])('after a restart %s, whichever names resolve', async (_, quorum, running, expected) => {
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-history-'));
  const overrides = {
    'node.id': '0',
    listeners: 'PLAINTEXT://127.0.0.1:0,CONTROLLER://127.0.0.1:0',
    'controller.listener.names': 'CONTROLLER',
    ...quorum,
  };
  const { config } = loadBrokerConfig({ file: null, overrides: new Map(Object.entries(overrides)) });
  await (await startInDirectory({ directory, config: config!, logger: lineLogger() })).stop();
  const voters = votersOf(0, 1, running, directory);
  rmSync(directory, { recursive: true });
  expect(voters).toBe(expected);
});

test.each([0, 2])(
  'a kafka%d that has waited for the first one starts alone after the advice of its warning',
  async (number) => {
    const variables = {
      KAFKA_ZOOKEEPER_CONNECT: 'zookeeper:2181',
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://kafka${number}:9092`,
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
    };
    const { settings, warnings } = readEnvironment(containerOf(variables, {}), null);
    const [, id = ''] =
      /remove KAFKA_ZOOKEEPER_CONNECT. Then also set KAFKA_BROKER_ID=(\d+)/.exec(warnings.join()) ?? [];
    expect(settings.get('broker.id')).toBe(id);

    const cluster = new ClusterWorld({
      nodeIds: [1, number],
      config: { 'controller.quorum.voters': '1@10.0.0.1:9093' },
    });
    cluster.launch(number).catch(() => {});
    await cluster.pass(5_000);
    const ids = [];
    for (let start = 0; start < 2; start++) {
      cluster.crash(number);
      ids.push(
        (await cluster.until(cluster.launch(Number(id), { 'controller.quorum.voters': '' }))).clusterId,
      );
    }
    expect(ids).toEqual([expect.stringMatching(/^[\w-]{22}$/), ids[0]]);
  },
);
