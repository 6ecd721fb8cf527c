import { renderMessage } from '../../../raft';
import { addressOf, Cluster, key, LinkedNode, limits, type NodeOptions } from './rig';

/** Blocks its event loop, like a long garbage collection or a SIGSTOP. */
function freeze(node: LinkedNode, durationMs: number): void {
  node.machine.disk.lifetime.freezeUntil(node.cluster.world.scheduler.nowMs + durationMs);
}

test('nodes that start together are soon in contact, and report it once', () => {
  const cluster = new Cluster(1, [1, 2, 3]);
  cluster.advance(100);
  expect(cluster.isConnected()).toBe(true);
  expect(cluster.nodes.map((node) => node.news())).toMatchInlineSnapshot(`
[
  [
    "info In contact with node 3 (10.0.0.3:9092)",
    "up 3.1",
    "info In contact with node 2 (10.0.0.2:9092)",
    "up 2.1",
  ],
  [
    "info In contact with node 3 (10.0.0.3:9092)",
    "up 3.1",
    "info In contact with node 1 (10.0.0.1:9092)",
    "up 1.1",
  ],
  [
    "info In contact with node 1 (10.0.0.1:9092)",
    "up 1.1",
    "info In contact with node 2 (10.0.0.2:9092)",
    "up 2.1",
  ],
]
`);
  cluster.advance(60_000);
  expect(cluster.nodes.map((node) => node.news())).toEqual([[], [], []]);
});

test('a killed process is noticed at once, and the next one is reported as new', () => {
  const cluster = new Cluster(2, [1, 2]);
  const [one, two] = cluster.nodes;
  cluster.advance(100);
  one!.news();
  two!.machine.crash('process');
  cluster.advance(20);
  expect(one!.news()).toMatchInlineSnapshot(`
[
  "warn Lost node 2 (10.0.0.2:9092): it refuses connections",
  "down 2.1",
]
`);
  expect(one!.links.peer(2)!.refusesConnections).toBe(true);
  two!.start();
  cluster.advance(20);
  expect(one!.news()).toMatchInlineSnapshot(`
[
  "info In contact with node 2 (10.0.0.2:9092)",
  "up 2.2",
]
`);
  expect(one!.links.peer(2)!.refusesConnections).toBe(false);
  two!.restart();
  cluster.advance(20);
  expect(one!.news()).toMatchInlineSnapshot(`
[
  "warn Lost node 2 (10.0.0.2:9092): another process took its place",
  "down 2.2",
  "info In contact with node 2 (10.0.0.2:9092)",
  "up 2.3",
]
`);
});

describe('a node whose registered address is not the one that it announces', () => {
  /** Node 1 knows node 2 from its registration only. */
  function registered(options: (node: LinkedNode) => NodeOptions = () => ({})): Cluster {
    const cluster = new Cluster(5, [1, 2], options);
    cluster.nodes[0]!.links.setAddress(2, addressOf(2), 9092, 'registered');
    cluster.advance(100);
    return cluster;
  }

  test.each(['refuses', 'is silent'])(
    'is reached at the new one if it has moved and the old one %s',
    (how) => {
      const cluster = registered();
      cluster.nodes[1]!.machine.crash('process');
      if (how === 'is silent') cluster.nodes[0]!.links.setAddress(2, '10.0.0.77', 9092, 'registered');
      cluster.advance(5_000);
      cluster.nodes[1] = new LinkedNode(cluster, 2, () => ({}), '10.0.0.9');
      cluster.advance(2_000);
      expect(cluster.nodes[0]!.news()).toContain('info In contact with node 2 (10.0.0.9:9092)');
      expect(cluster.isConnected()).toBe(true);
    },
  );

  test('is dialled at the registered one first if it is behind address translation', () => {
    const cluster = registered(() => ({ address: () => ({ host: '10.0.0.77', port: 9092 }) }));
    const [one, two] = cluster.nodes;
    two!.machine.crash('process');
    cluster.advance(5_000);
    one!.news();
    two!.start();
    cluster.advance(20);
    expect(one!.news()).toEqual(['info In contact with node 2 (10.0.0.2:9092)', 'up 2.2']);
  });
});

/** The events of both nodes during a cut from one to the other, and afterwards. */
function cutOff(from: number, to: number): unknown {
  const cluster = new Cluster(3, [1, 2]);
  const news = () => cluster.nodes.map((node) => node.news());
  cluster.advance(100);
  news();
  cluster.world.network.cut(addressOf(from), addressOf(to));
  cluster.advance(200);
  expect(news()).toEqual([[], []]);
  cluster.advance(1_000);
  const whileCut = news();
  cluster.advance(10_000);
  expect(news()).toEqual([[], []]);
  cluster.world.network.heal();
  cluster.advance(1_500);
  return { whileCut, healed: news() };
}

test('after a one-way cut the deaf node notices the silence, and the other one learns of it', () => {
  expect(cutOff(1, 2)).toMatchInlineSnapshot(`
{
  "healed": [
    [
      "info In contact with node 2 (10.0.0.2:9092)",
      "up 2.1",
    ],
    [
      "info In contact with node 1 (10.0.0.1:9092)",
      "up 1.1",
    ],
  ],
  "whileCut": [
    [
      "warn Lost node 2 (10.0.0.2:9092): it does not hear this broker",
      "down 2.1",
      "warn The link to node 2 (10.0.0.2:9092) fails: connect 10.0.0.2:9092: ETIMEDOUT",
    ],
    [
      "warn Lost node 1 (10.0.0.1:9092): silent for 250 ms",
      "down 1.1",
      "warn The link to node 1 (10.0.0.1:9092) fails: connect 10.0.0.1:9092: ETIMEDOUT",
    ],
  ],
}
`);
});

test('the same in the other direction', () => {
  expect(cutOff(2, 1)).toMatchInlineSnapshot(`
{
  "healed": [
    [
      "info In contact with node 2 (10.0.0.2:9092)",
      "up 2.1",
    ],
    [
      "info In contact with node 1 (10.0.0.1:9092)",
      "up 1.1",
    ],
  ],
  "whileCut": [
    [
      "warn Lost node 2 (10.0.0.2:9092): silent for 250 ms",
      "down 2.1",
      "warn The link to node 2 (10.0.0.2:9092) fails: connect 10.0.0.2:9092: ETIMEDOUT",
    ],
    [
      "warn Lost node 1 (10.0.0.1:9092): it does not hear this broker",
      "down 1.1",
      "warn The link to node 1 (10.0.0.1:9092) fails: connect 10.0.0.1:9092: ETIMEDOUT",
    ],
  ],
}
`);
});

test('time in which a node is blocked does not count as silence of others', () => {
  const cluster = new Cluster(4, [1, 2]);
  const [one, two] = cluster.nodes;
  cluster.advance(100);
  one!.news();
  two!.news();
  freeze(one!, 200);
  cluster.advance(1_000);
  expect([one!.news(), two!.news()]).toEqual([[], []]);
  freeze(one!, 2_000);
  cluster.advance(4_000);
  expect(two!.news()).toMatchInlineSnapshot(`
[
  "warn Lost node 1 (10.0.0.1:9092): silent for 250 ms",
  "down 1.1",
  "info In contact with node 1 (10.0.0.1:9092)",
  "up 1.1",
]
`);
  expect(one!.news()).toMatchInlineSnapshot(`
[
  "warn Lost node 2 (10.0.0.2:9092): it does not hear this broker",
  "down 2.1",
  "info In contact with node 2 (10.0.0.2:9092)",
  "up 2.1",
]
`);
});

// On an overloaded machine every process is slow at times; each misjudgement would cost elections.
test('a slow node gets more time, until it has been fast for a while', () => {
  const cluster = new Cluster(4, [1, 2]);
  const [one, two] = cluster.nodes;
  const isLostAfter = (durationMs: number): boolean => {
    two!.news();
    freeze(one!, durationMs);
    cluster.advance(3_000);
    return two!.news().includes('down 1.1');
  };
  cluster.advance(100);
  expect([400, 400, 700, 700, 3_000, 700].map(isLostAfter)).toEqual([true, false, true, false, true, false]);
  cluster.advance(300_000);
  expect(isLostAfter(400)).toBe(true);
});

// A starting process often blocks once: when it dies a few seconds later, that must
// be noticed without extra time.
test('the extension ends within seconds after one misjudgement, later after several, and stays while it is needed', () => {
  const cluster = new Cluster(4, [1, 2]);
  const [one, two] = cluster.nodes;
  const isLostAfter = (calmMs: number, durationMs = 400): boolean => {
    cluster.advance(calmMs);
    two!.news();
    freeze(one!, durationMs);
    cluster.advance(1_000);
    return two!.news().includes('down 1.1');
  };
  expect([100, 5_000, 5_000].map((calmMs) => isLostAfter(calmMs))).toEqual([true, true, false]);
  // Each of these silences exceeds the configured limit, so the extension stays.
  for (let count = 0; count < 20; count++) expect(isLostAfter(12_000)).toBe(false);
  expect(isLostAfter(20_000)).toBe(true);

  // The experience does not apply to the next process.
  one!.restart();
  cluster.advance(1_000);
  two!.news();
  freeze(one!, 400);
  cluster.advance(1_000);
  expect(two!.news()).toContain('down 1.2');
});

test('a node that another one has given up gets no extension, until it is heard', () => {
  const cluster = new Cluster(4, [1, 2]);
  const [one, two] = cluster.nodes;
  const isLost = (): boolean => two!.news().includes('down 1.1');
  const haltFor = (durationMs: number, doubtAfterMs: number): void => {
    two!.news();
    freeze(one!, durationMs);
    cluster.advance(doubtAfterMs);
    two!.links.doubt(1);
    cluster.advance(durationMs - doubtAfterMs);
  };
  cluster.advance(100);
  haltFor(400, 0);
  expect(isLost()).toBe(true);
  cluster.advance(500);
  // It has more time now, and a doubt right after its last message has no effect.
  haltFor(400, 10);
  expect(isLost()).toBe(false);
  cluster.advance(500);
  haltFor(400, 200);
  expect(isLost()).toBe(true);
  cluster.advance(500);
  haltFor(400, 350);
  expect(isLost()).toBe(true);
  // Another misjudgement.
  cluster.advance(500);
  haltFor(400, 10);
  expect(isLost()).toBe(false);
});

test('messages, notices, questions and answers', () => {
  const cluster = new Cluster(5, [1, 2]);
  const [one, two] = cluster.nodes;
  const responses: string[] = [];
  const request = (nodeId: number, topic: string, words: string, timeoutMs = 100): void =>
    one!.links.request(nodeId, topic, Buffer.from(words), timeoutMs, (error, response) =>
      responses.push(error === null ? `${words}: ${response}` : `${words}: ${error.code}, ${error.message}`),
    );
  two!.links.onRequest('never', () => {});
  request(2, 'echo', 'too early');
  expect(responses).toEqual([]);
  cluster.advance(100);
  request(2, 'echo', 'first');
  request(2, 'never', 'second');
  request(2, 'unheard of', 'third');
  request(7, 'echo', 'fourth');
  one!.say(2, 'hello');
  const message = { kind: 'heartbeat', term: 3, commitIndex: 4, readSequence: 5 } as const;
  one!.links.send(key, { ...message, from: one!.links.self, to: { nodeId: 2, incarnation: 'disk 2' } });
  one!.links.send(key, {
    ...message,
    from: one!.links.self,
    to: { nodeId: 2, incarnation: 'an older disk' },
  });
  cluster.advance(200);
  request(2, 'never', 'fifth', 10_000);
  cluster.advance(1);
  two!.machine.crash('process');
  cluster.advance(100);
  expect(responses).toMatchInlineSnapshot(`
[
  "too early: NOT_SENT, Request echo to node 2: there is no contact",
  "fourth: NOT_SENT, Request echo to node 7: there is no contact",
  "first: first",
  "third: NOT_SENT, Request unheard of to node 2: its version does not support this request",
  "second: TIMED_OUT, Request never to node 2: no response within 100 ms",
  "fifth: LOST, Request never to node 2: the connection was lost before the response",
]
`);
  expect(two!.news().slice(2)).toEqual(['1 says hello']);
  expect(
    two!.received.map((one) => `${one.key.partition} ${renderMessage(one.message)}`),
  ).toMatchInlineSnapshot(`
[
  "3 1~disk 1->2~disk 2 heartbeat term=3 commit=4 read=5",
]
`);
});

test('a node with another cluster, a used id or an unknown version is refused, and logs the reason once', () => {
  const refusal = (options: NodeOptions): unknown => {
    const cluster = new Cluster(6, [1, 2], (node) => (node.nodeId === 2 ? options : {}));
    cluster.advance(10_000);
    return cluster.nodes.map((node) => node.news());
  };
  expect({
    cluster: refusal({ clusterId: () => 'two' }),
    version: refusal({ formats: [6, 7] }),
  }).toMatchInlineSnapshot(`
{
  "cluster": [
    [
      "warn Refusing a link from node 2: node 2 belongs to cluster two, node 1 to one. If one of them has started on an empty disk, it has founded a second cluster: stop it, move its data directory aside, which alone has what clients wrote to it since, and start it again while the other node runs",
      "warn Refused by node 2 (10.0.0.2:9092): node 1 belongs to cluster one, node 2 to two. If one of them has started on an empty disk, it has founded a second cluster: stop it, move its data directory aside, which alone has what clients wrote to it since, and start it again while the other node runs",
    ],
    [
      "warn Refused by node 1 (10.0.0.1:9092): node 2 belongs to cluster two, node 1 to one. If one of them has started on an empty disk, it has founded a second cluster: stop it, move its data directory aside, which alone has what clients wrote to it since, and start it again while the other node runs",
      "warn Refusing a link from node 1: node 1 belongs to cluster one, node 2 to two. If one of them has started on an empty disk, it has founded a second cluster: stop it, move its data directory aside, which alone has what clients wrote to it since, and start it again while the other node runs",
    ],
  ],
  "version": [
    [
      "warn Refusing a link from node 2: node 2 speaks versions 6 to 7 of the link between brokers, node 1 4 to 5. Their releases are too far apart for a rolling upgrade: stop all nodes, and start them with the newer release (docs/operate/upgrading.md)",
      "warn Refused by node 2 (10.0.0.2:9092): node 1 speaks versions 4 to 5 of the link between brokers, node 2 6 to 7. Their releases are too far apart for a rolling upgrade: stop all nodes, and start them with the newer release (docs/operate/upgrading.md)",
    ],
    [
      "warn Refused by node 1 (10.0.0.1:9092): node 2 speaks versions 6 to 7 of the link between brokers, node 1 4 to 5. Their releases are too far apart for a rolling upgrade: stop all nodes, and start them with the newer release (docs/operate/upgrading.md)",
      "warn Refusing a link from node 1: node 1 speaks versions 4 to 5 of the link between brokers, node 2 6 to 7. Their releases are too far apart for a rolling upgrade: stop all nodes, and start them with the newer release (docs/operate/upgrading.md)",
    ],
  ],
}
`);
});

test.each([
  ['0.8.0', [3, 3], false],
  ['0.9.0', [3, 4], true],
  ['the next release', [5, 6], true],
] as const)('a node of %s, with the versions %j, is accepted: %s', (_release, formats, isAccepted) => {
  const cluster = new Cluster(6, [1, 2], (node) => (node.nodeId === 2 ? { formats } : {}));
  cluster.advance(10_000);
  const news = cluster.nodes[0]!.news().join('\n');
  expect(news.includes('too far apart for a rolling upgrade')).toBe(!isAccepted);
  expect(cluster.nodes[0]!.links.peer(2)?.hearsUs === true).toBe(isAccepted);
});

test('a second node with the same id is refused for as long as the first one lives', () => {
  const cluster = new Cluster(7, [1, 2]);
  const [one, two] = cluster.nodes;
  cluster.advance(100);
  one!.news();
  const impostor = new LinkedNode(cluster, 2, () => ({ incarnation: 'another disk' }), '10.0.0.9');
  cluster.advance(5_000);
  expect([one!.news(), impostor.news()]).toMatchInlineSnapshot(`
[
  [
    "warn Refusing a link from node 2: another broker with node.id=2 is in contact",
  ],
  [
    "warn Refused by node 1 (10.0.0.1:9092): another broker with node.id=2 is in contact",
  ],
]
`);
  two!.machine.crash('process');
  one!.links.setAddress(2, '10.0.0.9', 9092);
  cluster.advance(2_000);
  expect([one!.news(), impostor.news()]).toMatchInlineSnapshot(`
[
  [
    "warn At the address of node 2 (10.0.0.9:9092) is another broker with this id than in contact",
    "warn Lost node 2 (10.0.0.9:9092): another process took its place",
    "down 2.1",
    "info In contact with node 2 (10.0.0.9:9092)",
    "up 9.1",
  ],
  [
    "info In contact with node 1 (10.0.0.1:9092)",
    "up 1.1",
  ],
]
`);
});

test('a second process on a copy of the disk is refused, and does not displace the first', () => {
  const cluster = new Cluster(7, [1, 2]);
  cluster.advance(100);
  const { events } = cluster.nodes[0]!;
  events.length = 0;
  const clone = new LinkedNode(cluster, 2, () => ({}), '10.0.0.99');
  cluster.advance(2_000);
  expect(events).toEqual(['warn Refusing a link from node 2: another broker with node.id=2 is in contact']);
  expect(clone.events.join()).toContain('Refused by node 1');
});

test('a link with too many unsent bytes breaks, and whenRoom reports when there is room', () => {
  const cluster = new Cluster(8, [1, 2]);
  const [one, two] = cluster.nodes;
  cluster.advance(100);
  one!.news();
  freeze(two!, 100);
  const room: string[] = [];
  const tell = (sizeBytes: number): void => one!.links.tell(2, 'bulk', Buffer.alloc(sizeBytes));
  tell(1_000_000);
  cluster.advance(1);
  tell(1_000_000);
  one!.links.whenRoom(2, 500_000, () => room.push('room'));
  cluster.advance(90);
  expect([room, one!.links.peer(2)!.unsentSizeBytes > 500_000]).toEqual([[], true]);
  cluster.advance(100);
  expect(room).toEqual(['room']);
  for (let count = 0; count < 7; count++) tell(1_000_000);
  cluster.advance(100);
  expect(one!.news()).toMatchInlineSnapshot(`
[
  "warn The link to node 2 (10.0.0.2:9092) fails: 5000070 bytes wait to be sent: it does not keep up",
  "up 2.1",
]
`);
});

test('the links with the largest buffers close when all together exceed their limit', () => {
  const cluster = new Cluster(1, [1, 2, 3, 4, 5], () => ({ limits: { ...limits, silenceMsMax: 5_000 } }));
  cluster.advance(100);
  const [one, ...others] = cluster.nodes;
  one!.news();
  // Each is below the limit of one link; the limit of all is 10 MiB.
  const body = Buffer.alloc(500_000);
  for (const other of others) {
    freeze(other, 1_000);
    // Fills the socket.
    one!.links.tell(other.nodeId, 'unknown', body);
    cluster.advance(1);
    const count = other.nodeId === 3 ? 8 : 6;
    for (let sent = 0; sent < count; sent++) one!.links.tell(other.nodeId, 'unknown', body);
  }
  cluster.advance(200);
  expect(one!.news()).toEqual([
    'warn Closing the links with node 3 (10.0.0.3:9092): the buffers of all links exceed 10485760 bytes, and these are the largest',
  ]);
  cluster.advance(3_000);
  expect(cluster.isConnected()).toBe(true);
});

test('brokers can connect while clients have reached the limit of connections', () => {
  const cluster = new Cluster(9, [1], () => ({ config: { 'max.connections': '2' } }));
  const [one] = cluster.nodes;
  const closed: number[] = [];
  for (const client of [1, 2, 3]) {
    const handler = { readBuffer: () => Buffer.alloc(8), onData() {}, onClose: () => closed.push(client) };
    one!.machine.connect(9092, handler, () => {});
    cluster.advance(10);
  }
  const two = new LinkedNode(cluster, 2, () => ({}));
  two.links.setAddress(1, one!.address, 9092);
  cluster.advance(1_000);
  expect(closed).toEqual([]);
  expect([one!.news(), two.news()]).toMatchInlineSnapshot(`
[
  [
    "warn New connections are queued: max.connections=2 are open",
    "info In contact with node 2 (10.0.0.2:9092)",
    "up 2.1",
  ],
  [
    "info In contact with node 1 (10.0.0.1:9092)",
    "up 1.1",
  ],
]
`);
});

test('a body that its handler cannot decode closes the link, and the contact starts again', () => {
  const cluster = new Cluster(1, [1, 2]);
  const [one, two] = cluster.nodes as [LinkedNode, LinkedNode];
  two.links.onTold('json', (_from, body) => JSON.parse(body.toString()));
  cluster.advance(500);
  two.news();
  one.links.tell(2, 'json', Buffer.from('{"password":'));
  cluster.advance(500);
  expect(two.news()).toEqual([expect.stringContaining('message of type "json": invalid JSON'), 'up 1.1']);
  expect(cluster.isConnected()).toBe(true);
});

// Its timer would keep a process alive after an embedded cluster has stopped.
test('a request in flight does not time out after the links are closed', () => {
  const cluster = new Cluster(5, [1, 2]);
  const [one, two] = cluster.nodes;
  two!.links.onRequest('never', () => {});
  cluster.advance(100);
  const outcomes: unknown[] = [];
  one!.links.request(2, 'never', Buffer.alloc(0), 100, (error) => outcomes.push(error?.code));
  one!.links.close();
  cluster.advance(200);
  expect(outcomes).toEqual([]);
});

test('a doubt about a silent node has no effect after the links are closed', () => {
  const cluster = new Cluster(4, [1, 2]);
  const [one, two] = cluster.nodes;
  cluster.advance(100);
  // After this misjudgement, only a doubt ends a silence of 350 ms.
  freeze(one!, 400);
  cluster.advance(900);
  freeze(one!, 400);
  cluster.advance(350);
  expect(two!.links.peer(1)!.isHeard).toBe(true);
  two!.news();
  two!.links.doubt(1);
  two!.links.close();
  cluster.advance(1_000);
  expect(two!.news()).toEqual([]);
});

test('the Raft messages of one turn leave before the next turn, even behind another frame', () => {
  const cluster = new Cluster(1, [1, 2]);
  const [one, two] = cluster.nodes as [LinkedNode, LinkedNode];
  cluster.advance(110);
  const { host } = one.machine;
  const { links } = one;
  let unsentSizeBytes = -1;
  host.endOfTurn(() => {
    host.endOfTurn(() => {
      unsentSizeBytes = links.peer(2)!.unsentSizeBytes;
    });
    one.say(2, 'first');
    links.send(key, {
      kind: 'pre-vote',
      from: links.self,
      to: two.links.self,
      term: 1,
      lastIndex: 0,
      lastTerm: 0,
    });
  });
  cluster.advance(10);
  expect([unsentSizeBytes, two.received.length]).toEqual([0, 1]);
});

test('a node is still heard while the end of its turn is postponed', () => {
  const cluster = new Cluster(1, [1, 2]);
  cluster.advance(110);
  cluster.nodes[0]!.machine.host.endOfTurn = () => {};
  cluster.advance(1_000);
  expect(cluster.isConnected()).toBe(true);
});
