import { defaultBrokerConfig } from '../../../../src/config/broker-config';
import { MemoryBudget } from '../../../../src/config/memory-limits';
import { LeaderTable } from '../../../../src/metadata/leaders';
import { ElectionWaits } from '../../../../src/metadata/log/election-waits';
import { pingCall } from '../../../../src/metadata/log/peer-messages';
import type { TopicImage, WantedLeaders } from '../../../../src/metadata/types';
import { Lifetime, simulatedMonotonicClock } from '../../../sim/scheduler';
import { peerGroup } from '../../broker/peer-group';

/** Node 0 is the broker under test. Node 1 leads every partition in epoch 5. */
function setUp(settings: Record<string, string> = {}) {
  const { network, peersOf, scheduler } = peerGroup(3);
  const lifetime = new Lifetime();
  const host = {
    monotonic: simulatedMonotonicClock(scheduler, lifetime, 1),
    endOfTurn: (run: () => void) => scheduler.endOfTurn(lifetime, run),
    heapLimitBytes: () => 1 << 30,
  };
  const memory = new MemoryBudget({ config: defaultBrokerConfig(settings), host, logger: { warn() {} } });
  const leaders = new LeaderTable();
  const replicas = new Map<string, ReturnType<typeof replicaOf>>();
  const waits = new ElectionWaits({
    host,
    peers: peersOf(0),
    memory,
    leaders,
    replicas: { get: (topicId, index) => replicas.get(`${topicId}-${index}`) },
  });
  const { lostNodes } = waits;
  peersOf(0).listener = {
    onMessage() {},
    onPeerUp: (peer) => lostNodes.onPeerUp(peer),
    onPeerDown: (peer) => lostNodes.onPeerDown(peer),
  };
  const pings = [0, 0, 0];
  for (const nodeId of [1, 2]) {
    pingCall.handle(peersOf(nodeId), (_request, respond) => {
      pings[nodeId]!++;
      respond(null);
    });
  }
  const announce = ({ id }: TopicImage, index: number, leaderId: number, leaderEpoch: number): void =>
    leaders.note([{ topicId: id, index, leaderId, leaderEpoch, inSyncReplicas: [] }]);
  const create = (id: string, { count = 1, hosts = [1, 2, 0], isInternal = false } = {}): TopicImage => {
    const partitions = Array.from({ length: count }, (_, index) => ({
      index,
      replicas: hosts,
      voters: [],
      epochFloor: 0,
    }));
    const topic = { id, name: id, partitions, configs: new Map(), isInternal };
    for (const { index } of partitions) announce(topic, index, 1, 5);
    return topic;
  };
  const setReplica = ({ id }: TopicImage, state: Partial<ReturnType<typeof replicaOf>>): void => {
    const replica = { ...replicaOf(id), ...state };
    replicas.set(`${id}-${replica.index}`, replica);
    waits.onLeadershipChanged(replica);
  };
  /** `afterMs` is null while it waits, and 0 if it did not wait. */
  const request = (wanted: WantedLeaders) => {
    const result: { afterMs: number | null } = { afterMs: null };
    const startMs = scheduler.nowMs;
    const isWaiting = waits.maybeWait(wanted, () => {
      expect(result.afterMs).toBeNull();
      result.afterMs = scheduler.nowMs - startMs;
    });
    if (!isWaiting) result.afterMs = 0;
    return result;
  };
  const waitedMs = (...topics: TopicImage[]): number => {
    const result = request({ topics });
    while (result.afterMs === null) scheduler.advance(1);
    return result.afterMs;
  };
  const usedBytes = (): number => memory.table('max.request.memory.bytes').usedBytes;
  const parts = { leaders, network, peersOf, pings, scheduler, waits };
  return { ...parts, announce, create, request, setReplica, usedBytes, waitedMs };
}

function replicaOf(topicId: string) {
  return { topicId, index: 0, leaderId: 1, leaderEpoch: 5, isHandingOver: false, isInUse: true };
}

describe('in a healthy cluster', () => {
  test('requests share one ping to each leader that they name, and nothing is sent without a request', () => {
    const { create, network, pings, request, scheduler } = setUp();
    const topic = create('t', { count: 10 });
    scheduler.advance(10_000);
    expect(network.messageCount).toBe(0);
    const requests = [request({ topics: [topic] }), request({ topics: [topic] })];
    scheduler.advance(20);
    expect(requests.map(({ afterMs }) => afterMs! > 0)).toEqual([true, true]);
    expect(pings).toEqual([0, 1, 0]);
    request({ topics: [topic] });
    scheduler.advance(20);
    expect(pings).toEqual([0, 2, 0]);
  });

  test('nothing waits for a partition that this broker leads, has one replica, or has never had a leader', () => {
    const { announce, create, leaders, setReplica, waitedMs } = setUp();
    const [own, single, unborn] = [create('own'), create('single', { hosts: [1] }), create('unborn')];
    announce(own, 0, 0, 6);
    leaders.forget(unborn.id);
    setReplica(unborn, { leaderId: -1 });
    expect(waitedMs(own, single, unborn)).toBe(0);
  });

  test('a starting leader, which rejects the ping, is not taken for lost', () => {
    const { create, peersOf, waitedMs } = setUp();
    peersOf(1).removeHandler(pingCall.name);
    expect(waitedMs(create('t'))).toBeLessThan(20);
  });
});

describe('when a leader dies', () => {
  test('a request that arrives before the link closes waits until each of its partitions has a leader', () => {
    const { announce, create, network, request, scheduler, usedBytes } = setUp();
    const topic = create('t', { count: 3 });
    network.leave(1);
    const [all, last] = [request({ topics: [topic] }), request({ topics: [topic], indexes: [2] })];
    scheduler.advance(100);
    announce(topic, 2, 2, 6);
    announce(topic, 0, 2, 6);
    scheduler.advance(100);
    expect([all.afterMs, last.afterMs]).toEqual([null, expect.closeTo(100, 0)]);
    expect(usedBytes()).toBeGreaterThan(0);
    announce(topic, 1, 0, 6);
    scheduler.advance(100);
    expect(all.afterMs).toBeCloseTo(200, 0);
    expect(usedBytes()).toBe(0);
  });

  test("a local replica's knowledge of the next leader is enough, unless that is a coordinator", () => {
    const { create, network, request, scheduler, setReplica } = setUp();
    const topics = [create('t'), create('offsets', { isInternal: true })];
    network.leave(1);
    const requests = topics.map((topic) => request({ topics: [topic] }));
    for (const state of [{}, { leaderId: -1, leaderEpoch: 6 }, { leaderId: 2, leaderEpoch: 6 }]) {
      for (const topic of topics) setReplica(topic, state);
      scheduler.advance(50);
    }
    expect(requests.map(({ afterMs }) => afterMs)).toEqual([expect.closeTo(100, 0), null]);
  });

  test('a replica that lags behind the announcements ends no wait', () => {
    const { create, network, setReplica, waitedMs } = setUp();
    const topic = create('t');
    setReplica(topic, { leaderId: 2, leaderEpoch: 4 });
    network.leave(1);
    expect(waitedMs(topic)).toBeCloseTo(1_000, -1);
  });

  test('an election that does not end delays requests only for a second after the loss', () => {
    const { create, network, scheduler, waitedMs } = setUp();
    const topic = create('t');
    network.leave(1);
    scheduler.advance(700);
    expect(waitedMs(topic)).toBeCloseTo(300, -1);
    expect(waitedMs(topic)).toBe(0);
  });

  test('a topic that no client writes to is awaited for less time', () => {
    const { create, network, setReplica, waitedMs } = setUp();
    const [idle, busy] = [create('idle', { count: 2 }), create('busy', { count: 2 })];
    for (const topic of [idle, busy]) setReplica(topic, { isInUse: false });
    setReplica(busy, { index: 1 });
    network.leave(1);
    expect([waitedMs(idle), waitedMs(busy)]).toEqual([expect.closeTo(400, -1), expect.closeTo(600, -1)]);
  });

  test('only partitions that can elect a leader are awaited', () => {
    const { create, network, request, scheduler } = setUp();
    const topics = [[1], [1, 2, 0], [1, 2], [1, 0]].map((hosts) => create(hosts.join(), { hosts }));
    network.leave(1);
    network.leave(2);
    scheduler.advance(50);
    expect(topics.map((topic) => request({ topics: [topic] }).afterMs)).toEqual([0, 0, 0, null]);
  });
});

test('a peer that hangs unnoticed delays requests for a second, and once more when it is declared lost', () => {
  const { create, network, scheduler, waitedMs } = setUp();
  const topic = create('t');
  network.silenceMs = 5_000;
  network.cut(0, 1);
  expect([waitedMs(topic), waitedMs(topic)]).toEqual([expect.closeTo(1_000, -1), 0]);
  scheduler.advance(4_100);
  expect([waitedMs(topic), waitedMs(topic)]).toEqual([expect.closeTo(900, -2), 0]);
});

test('a peer that keeps its link but misses a ping is not taken for lost', () => {
  const { create, peersOf, scheduler, waitedMs, waits } = setUp();
  const topic = create('t');
  peersOf(1).removeHandler(pingCall.name);
  pingCall.handle(peersOf(1), () => {});
  expect([waitedMs(topic), waitedMs(topic)]).toEqual([expect.closeTo(1_000, -1), 0]);
  scheduler.advance(60_000);
  expect(waits.lostNodes.isPresent(1)).toBe(true);
});

test('no request waits for more than a second in all', () => {
  const { create, network, waitedMs } = setUp();
  network.silenceMs = 600;
  network.cut(0, 1);
  expect(waitedMs(create('t'))).toBeCloseTo(1_000, -1);
});

test('a link that breaks and opens again delays requests only until then', () => {
  const { create, network, waitedMs } = setUp();
  const topic = create('t');
  network.breakLink(0, 1);
  expect(waitedMs(topic)).toBeLessThan(100);
  expect(waitedMs(topic)).toBeLessThan(20);
});

test('a link that keeps breaking delays requests only at first, and again after a calm minute', () => {
  const { create, network, scheduler, waitedMs } = setUp();
  const topic = create('t');
  const waitedAfterCutMs = (): number => {
    network.cut(0, 1);
    const waited = waitedMs(topic);
    scheduler.advance(2_000);
    const later = waitedMs(topic);
    network.heal();
    scheduler.advance(2_000);
    return waited + later;
  };
  const waits = Array.from({ length: 6 }, waitedAfterCutMs);
  expect([waits[0]! > 500, ...waits.slice(3)]).toEqual([true, 0, 0, 0]);
  scheduler.advance(60_000);
  expect(waitedAfterCutMs()).toBeGreaterThan(500);
});

test.each<[string, (world: ReturnType<typeof setUp>, topic: TopicImage) => void]>([
  ['is stopping', ({ waits }) => waits.lostNodes.onLeaving(1)],
  ['has resigned', ({ announce }, topic) => announce(topic, 0, -1, 5)],
  ['has restarted', ({ leaders }) => leaders.forgetLeader(1)],
  ['has a rival', ({ setReplica }, topic) => setReplica(topic, { leaderId: -1, leaderEpoch: 6 })],
  ['is handing over', ({ setReplica }, topic) => setReplica(topic, { leaderId: 0, isHandingOver: true })],
])('a request waits for the successor of a leader that %s', (_name, change) => {
  const world = setUp();
  const topic = world.create('t');
  change(world, topic);
  const waiting = world.request({ topics: [topic] });
  world.scheduler.advance(200);
  world.announce(topic, 0, 2, 6);
  world.scheduler.advance(1);
  expect(waiting.afterMs).toBeCloseTo(200, 0);
});

test('a request for which there is no memory gets its response at once', () => {
  const { create, network, request, usedBytes } = setUp({ 'max.request.memory.bytes': '1048576' });
  const topics = [create('t')];
  network.leave(1);
  const requests = Array.from({ length: 1_000 }, () => request({ topics }));
  expect([requests[0]!.afterMs, requests[999]!.afterMs]).toEqual([null, 0]);
  expect(usedBytes()).toBeGreaterThan(1_000_000);
  expect(usedBytes()).toBeLessThanOrEqual(1_048_576);
});

test('large responses are built in separate turns', () => {
  const { create, scheduler, waits } = setUp();
  const topics = [create('t', { count: 5_000 })];
  const turns: number[] = [];
  for (let count = 0; count < 6; count++) waits.maybeWait({ topics }, () => turns.push(scheduler.eventCount));
  scheduler.advance(20);
  expect([turns.length, new Set(turns).size]).toEqual([6, 3]);
});

test('a stop ends all waits, and begins no more', () => {
  const { create, network, request, scheduler, usedBytes, waits } = setUp();
  const topics = [create('t')];
  network.leave(1);
  const waiting = request({ topics });
  scheduler.advance(50);
  waits.close();
  expect([waiting.afterMs, request({ topics }).afterMs, usedBytes()]).toEqual([expect.closeTo(50), 0, 0]);
});
