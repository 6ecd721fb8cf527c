import { loadBrokerConfig } from '../../../src/config/broker-config';
import { foundingDelayMs } from '../../../src/config/quorum';

const load = (overrides: Record<string, string>) =>
  loadBrokerConfig({ file: null, overrides: new Map(Object.entries(overrides)) });

const cluster = (overrides: Record<string, string>) => load(overrides).config!.cluster;

test('without quorum settings the broker is alone', () => {
  expect(cluster({})).toBeNull();
});

test('a voter listens for other brokers at its own address', () => {
  const voters = '1@one:9093,2@two:9193,3@[::1]:9293';
  expect(cluster({ 'node.id': '2', 'controller.quorum.voters': voters })).toEqual({
    advertisedPeers: [],
    extraPeerListeners: [],
    voters: [
      { nodeId: 1, host: 'one', port: 9093 },
      { nodeId: 2, host: 'two', port: 9193 },
      { nodeId: 3, host: '::1', port: 9293 },
    ],
    bootstrapServers: [],
    mayBeNewcomer: false,
    mustReachItself: false,
    isVoter: true,
    interBroker: null,
    isDiallable: true,
    peerListener: { name: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '', port: 9193 },
    links: { name: 'PLAINTEXT', securityProtocol: 'PLAINTEXT', host: '', port: 9193 },
  });
  expect(cluster({ 'node.id': '4', 'controller.quorum.voters': voters })).toMatchObject({
    isVoter: false,
    peerListener: null,
  });
});

test('other brokers connect to the configured controller listener', () => {
  expect(
    cluster({
      'process.roles': 'broker,controller',
      'controller.quorum.bootstrap.servers': 'one:9093,two:9093',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://127.0.0.1:9093',
      'controller.listener.names': 'CONTROLLER',
    }),
  ).toMatchObject({
    voters: [],
    bootstrapServers: [
      { host: 'one', port: 9093 },
      { host: 'two', port: 9093 },
    ],
    isVoter: true,
    peerListener: { host: '127.0.0.1', port: 9093 },
  });
});

test.each([
  ['localhost:9093', false],
  ['named:9093', false],
  ['localhost:9193', true],
  ['other:9093', true],
  ['other:9093,third:9093', false],
])('a controller with the bootstrap servers %s may be a newcomer: %s', (servers, mayBeNewcomer) => {
  expect(
    cluster({
      'process.roles': 'broker,controller',
      'controller.quorum.bootstrap.servers': servers,
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'advertised.listeners': 'PLAINTEXT://named:9092',
      'controller.listener.names': 'CONTROLLER',
    }),
  ).toMatchObject({ mayBeNewcomer });
});

test('all voters are dialled with one protocol', () => {
  const both = {
    'process.roles': 'broker',
    'controller.quorum.voters': '7@one:9093',
    'controller.listener.names': 'CONTROLLER',
    'listener.security.protocol.map': 'CONTROLLER:SSL,SSL:SSL,PLAINTEXT:PLAINTEXT',
  };
  expect(cluster({ ...both, listeners: 'SSL://:9092' })).toMatchObject({
    links: { name: 'CONTROLLER', securityProtocol: 'SSL' },
  });
  const plain = { ...both, listeners: 'PLAINTEXT://:9092' };
  expect(cluster(plain)).toMatchObject({ isDiallable: false });
  expect(load({ ...plain, 'node.id': '7', 'process.roles': 'broker,controller' }).errors).toEqual([
    'CONTROLLER has SSL, and PLAINTEXT PLAINTEXT: brokers connect to each other on both, so they must use the same protocol',
  ]);
});

test('refuses invalid voters and bootstrap servers by name', () => {
  expect(
    load({
      'controller.quorum.voters': '1@one:9093,1@two:9093,x',
      'controller.quorum.bootstrap.servers': 'one',
    }).errors,
  ).toEqual([
    'Invalid value 1@two:9093 for configuration controller.quorum.voters: expected each node id once',
    'Invalid value x for configuration controller.quorum.voters: expected id@host:port',
    'Invalid value one for configuration controller.quorum.bootstrap.servers: expected host:port',
  ]);
  expect(
    load({ 'node.id': '4', 'process.roles': 'controller,broker', 'controller.quorum.voters': '1@one:9093' })
      .errors,
  ).toEqual([
    'process.roles has controller, and node.id=4 is not in controller.quorum.voters: set process.roles=broker, or list the node there if it is a voter',
  ]);
  expect(
    load({ 'node.id': '1', 'process.roles': 'broker', 'controller.quorum.voters': '1@one:9093,2@two:9093' })
      .errors,
  ).toEqual([expect.stringMatching(/^process.roles lacks controller, .*: add controller to process.roles/)]);
});

describe('initial.controllers', () => {
  const loadWith = (initial: string, servers: string, voters = '') =>
    load({
      'process.roles': 'broker,controller',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.bootstrap.servers': servers,
      'controller.quorum.voters': voters,
      'initial.controllers': initial,
    });

  test.each([
    ['', undefined, 'a:1 b:2'],
    [' standalone ', [1], 'a:1 b:2'],
    ['none', [], 'a:1 b:2'],
    ['1@own:1,2@b:2,3@b:3,4@c:2', [1, 2, 3, 4], 'a:1 b:2 b:3 c:2'],
  ])('"%s" gives the voters %j and the bootstrap servers %s', (initial, ...expected) => {
    const { bootstrapServers, initialVoterIds } = loadWith(initial, 'a:1,b:2').config!.cluster!;
    expect([initialVoterIds, bootstrapServers.map(({ host, port }) => `${host}:${port}`).join(' ')]).toEqual(
      expected,
    );
  });

  test.each(['all', '1@a:1,b:2', '1@a:1,1@b:2', '1@a'])('"%s" is invalid', (initial) => {
    expect(loadWith(initial, 'a:1').errors).toEqual([expect.stringContaining('with each id once')]);
  });

  test('only standalone needs no bootstrap servers', () => {
    expect(loadWith('standalone', '').errors).toBeNull();
    expect(loadWith('none', '').errors).toEqual([
      'initial.controllers needs controller.quorum.bootstrap.servers',
    ]);
  });

  test('static voters take precedence', () => {
    expect(loadWith('2@b:2', '', '1@a:9093').config!.cluster).toMatchObject({
      bootstrapServers: [],
      initialVoterIds: undefined,
    });
  });
});

test.each([
  ['1@0.0.0.0:9093,2@b:9093', null],
  ['1@a:9093,2@0.0.0.0:9093', 'an address at which this broker can reach the voter'],
  ['1@a:9093,2@b:9093,2@c:9093', 'each node id once'],
])('for node 1, the voters %s need: %s', (voters, problem) => {
  expect(load({ 'controller.quorum.voters': voters }).errors).toEqual(
    problem && [expect.stringContaining(problem)],
  );
});

test.each([
  ['localhost:9093', ':9093', '', false],
  ['named:9093', 'named:9093', '', false],
  ['named:9093', ':9093', ',CONTROLLER://named:9093', false],
  // Another container on the machine may have published this port.
  ['named:9093', ':9093', '', true],
  ['127.0.0.1:9093', '127.0.0.2:9093', '', true],
  ['localhost:9093', 'named:9093', ',CONTROLLER://localhost:9093', true],
])(
  'the server %s with the listener %s and the addresses "%s" must be reached first: %s',
  (server, bound, advertised, mustReachItself) => {
    expect(
      cluster({
        'process.roles': 'broker,controller',
        'controller.quorum.bootstrap.servers': server,
        listeners: `PLAINTEXT://:9092,CONTROLLER://${bound}`,
        'advertised.listeners': `PLAINTEXT://named:9092${advertised}`,
        'controller.listener.names': 'CONTROLLER',
      }),
    ).toMatchObject({ mustReachItself });
  },
);

test.each([
  ['1@a:9093,2@b:9093', '', '', 0],
  ['1@a:9093', '', '', 300],
  ['', 'a:9093,b:9093', '', 0],
  ['', 'a:9093,b:9093', 'standalone', 1_000],
  ['', 'a:9093,b:9093', '1@a:9093,2@b:9093', 0],
  ['', 'localhost:9093', '', 300],
])(
  'the voters "%s", the servers "%s" and the initial controllers "%s" delay the founding by %d ms',
  (voters, servers, initial, expected) => {
    const config = cluster({
      'process.roles': 'broker,controller',
      listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
      'controller.listener.names': 'CONTROLLER',
      'controller.quorum.voters': voters,
      'controller.quorum.bootstrap.servers': servers,
      'initial.controllers': initial,
    });
    expect(foundingDelayMs(config!, true, 3)).toBe(expected);
  },
);

test.each([
  ['1@127.0.0.1:9093,2@127.0.0.1:9193', 'localhost', []],
  ['1@localhost:9093,2@[::1]:9193', 'localhost', []],
  ['1@127.0.0.2:9093,2@127.0.0.3:9193', '127.0.0.2', ['127.0.0.2']],
  ['1@127.0.0.1:9093,2@two:9093', '', []],
])('with the voters %s, the port for brokers is on "%s"', (voters, expected, advertised) => {
  const { advertisedPeers, peerListener } = cluster({ 'node.id': '1', 'controller.quorum.voters': voters })!;
  expect(peerListener).toMatchObject({ host: expected, port: 9093 });
  expect(advertisedPeers.map(({ host }) => host)).toEqual(advertised);
});

test.each([
  ['', 'CONTROLLER://localhost:9093', 'localhost'],
  ['', 'CONTROLLER://one:9093', ''],
  ['10.0.0.1', '', '10.0.0.1'],
])(
  'a dynamic voter that listens on "%s" and advertises "%s" is bound to "%s"',
  (host, advertised, expected) => {
    const { peerListener } = cluster({
      'process.roles': 'broker,controller',
      'controller.quorum.bootstrap.servers': 'localhost:9093',
      'controller.listener.names': 'CONTROLLER',
      listeners: `PLAINTEXT://:9092,CONTROLLER://${host}:9093`,
      'advertised.listeners': `PLAINTEXT://one:9092,${advertised}`,
    })!;
    expect(peerListener!.host).toBe(expected);
  },
);

test('the first name in controller.listener.names counts, whatever the order of listeners', () => {
  const { extraPeerListeners, peerListener } = cluster({
    'controller.quorum.voters': '1@one:9093',
    'controller.listener.names': 'NEW,OLD',
    listeners: 'PLAINTEXT://:9092,OLD://:9093,NEW://:9095',
  })!;
  expect([peerListener!.name, extraPeerListeners[0]!.name]).toEqual(['NEW', 'OLD']);
});
