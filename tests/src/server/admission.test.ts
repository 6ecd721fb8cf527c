import { encodeRequest, InitProducerIdRequest } from '../../../protocol';
import type { Handler } from '../../../src/handlers/common/handler';
import { DEFAULT_MEMORY_PLAN } from '../../../src/host/memory-plan';
import { elapse, elapseUntil, MemoryClient } from '../../support/memory-client';
import { idempotent, producerId, type Rig, startServer } from './rig';

const quick: Handler = {
  apiKey: 22,
  handle: () => ({ response: producerId(0) }),
  errorResponse: () => producerId(-1),
};
const twoListeners = {
  listeners: 'OUTER://:9092,INNER://:9094',
  'listener.security.protocol.map': 'OUTER:PLAINTEXT,INNER:PLAINTEXT',
  'inter.broker.listener.name': 'INNER',
};

async function connectMany({ address, world }: Rig, port: number, count: number): Promise<MemoryClient[]> {
  const clients: MemoryClient[] = [];
  while (clients.length < count) {
    const client = await MemoryClient.connect(world, port, address);
    client.send(InitProducerIdRequest, 4, idempotent);
    clients.push(client);
  }
  await elapse(world, 10);
  return clients;
}

const servedCount = (clients: readonly MemoryClient[]): number =>
  clients.filter(({ frames }) => frames.length > 0).length;

test('above max.connections of a listener its clients wait, and other listeners are served', async () => {
  const rig = await startServer([quick], { ...twoListeners, 'listener.name.outer.max.connections': '2' });
  const outer = await connectMany(rig, 9092, 4);
  const inner = await connectMany(rig, 9094, 3);
  expect([servedCount(outer), servedCount(inner)]).toEqual([2, 3]);
  inner[0]!.close();
  outer[0]!.close();
  await elapse(rig.world, 2_000, 50);
  expect(outer.map(({ frames }) => frames.length)).toEqual([1, 1, 1, 0]);
  expect(rig.lines).toEqual(['New connections are queued: listener.name.outer.max.connections=2 are open']);
});

test('a queue that keeps filling and emptying is logged once in ten seconds', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' });
  let [served] = await connectMany(rig, 9092, 1);
  for (let second = 0; second < 15; second++) {
    const [waiting] = await connectMany(rig, 9092, 1);
    served!.close();
    await elapse(rig.world, 1_000, 50);
    expect(waiting!.frames).toHaveLength(1);
    served = waiting;
  }
  expect(rig.lines).toEqual(Array(2).fill('New connections are queued: max.connections=1 are open'));
});

test('waiting clients are served when the limit is raised', async () => {
  const rig = await startServer([quick], { 'listener.name.plaintext.max.connections': '1' });
  const clients = await connectMany(rig, 9092, 3);
  expect(servedCount(clients)).toBe(1);
  rig.config.apply({
    broker: new Map(),
    cluster: new Map([['listener.name.plaintext.max.connections', '3']]),
  });
  await elapseUntil(rig.world, () => servedCount(clients) === 3, 1_100);
});

test.each([
  ['listener.name.outer.max.connection.creation.rate', 1],
  ['max.connection.creation.rate', 0],
])('above %s new connections are delayed and not closed', async (key, servedElsewhere) => {
  const rig = await startServer([quick], { ...twoListeners, [key]: '1' });
  const clients = await connectMany(rig, 9092, 13);
  // The rate is measured over ten windows.
  expect(servedCount(clients)).toBe(10);
  expect(servedCount(await connectMany(rig, 9094, 1))).toBe(servedElsewhere);
  await elapse(rig.world, 1_100, 50);
  expect(servedCount(clients)).toBe(11);
  await elapse(rig.world, 2_100, 50);
  expect(servedCount(clients)).toBe(13);
});

/** Of 160 descriptors, 50 are for clients that are served, 7 for those that wait, and 3 for those on trial. */
const FEW = { descriptorCount: 160 };
const openCount = (clients: readonly MemoryClient[]): number =>
  clients.filter(({ isClosed }) => !isClosed).length;

test.each([
  [FEW, {}, 74, /max.connections=74 are open, .* open files/],
  [
    FEW,
    { 'max.connections': '500' },
    106,
    /cannot be reached.*\n.*106 of max.connections=500 are open, .* open files/,
  ],
  [
    { memory: () => ({ ...DEFAULT_MEMORY_PLAN, connectionCount: 80 }) },
    {},
    80,
    /max.connections=80 are open, .* memory/,
  ],
  [
    {
      memory: () => ({
        ...DEFAULT_MEMORY_PLAN,
        connectionCount: 80,
        connectionsBytes: 3 << 20,
        stateHeapBytes: 1,
      }),
    },
    {},
    64,
    /64 of max.connections=80 are open, .* no memory/,
  ],
])('a leak stays within the resources of the machine (%#)', async (resources, settings, count, warning) => {
  const rig = await startServer([quick], settings, undefined, resources);
  const clients = await connectMany(rig, 9092, 130);
  expect([servedCount(clients), openCount(clients)]).toEqual([count, count + 10]);
  await elapse(rig.world, 2_100, 100);
  expect([openCount(clients), rig.counters.connectionsRefused]).toEqual([count + 7, 123 - count]);
  expect(rig.lines.join('\n')).toMatch(warning);
  expect(rig.lines.filter((line) => line.startsWith('Refusing'))).toHaveLength(1);
});

test('a client that keeps connecting does not end the trial of another address', async () => {
  const rig = await startServer([quick], {}, undefined, FEW);
  await connectMany(rig, 9092, 84);
  const other = await rig.connect('192.0.2.9');
  const later = await connectMany(rig, 9092, 10);
  expect([other.isClosed, openCount(later)]).toEqual([false, 2]);
});

test('a connection that found the queue full is served if others close during its trial', async () => {
  const rig = await startServer([quick], {}, undefined, FEW);
  const leaked = await connectMany(rig, 9092, 94);
  const late = await connectMany(rig, 9092, 1);
  for (const client of leaked) client.close();
  await elapse(rig.world, 2_100, 100);
  expect([servedCount(late), openCount(late)]).toEqual([1, 1]);
});

async function healthChecks(rig: Rig, count: number): Promise<MemoryClient[]> {
  const clients: MemoryClient[] = [];
  const header = { correlationId: 1, clientId: 'pyralog-health' };
  while (clients.length < count) {
    clients.push(await rig.connect());
    clients.at(-1)!.sendBytes(Buffer.concat(encodeRequest(InitProducerIdRequest, 4, header, idempotent)));
    await elapse(rig.world, 10);
  }
  return clients;
}

test.each([74, 94])('beside %d clients, a few health checks are served for a limited time', async (count) => {
  const rig = await startServer([quick], {}, undefined, FEW);
  await connectMany(rig, 9092, count);
  for (let round = 0; round < 2; round++) {
    const checks = await healthChecks(rig, 5);
    expect(servedCount(checks)).toBe(4);
    await elapse(rig.world, 10_100, 100);
    expect(openCount(checks.slice(0, 4))).toBe(0);
  }
});

test.each(['max.connections.per.ip', 'listener.name.plaintext.max.connections'])(
  '%s applies to health checks',
  async (key) => {
    const rig = await startServer([quick], { 'max.connections': '1', [key]: '1' });
    expect(servedCount(await healthChecks(rig, 2))).toBe(1);
  },
);

test('a limit is reported once while it is reached', async () => {
  const rig = await startServer([quick], { ...twoListeners, 'max.connections': '2' });
  const [first] = await connectMany(rig, 9092, 2);
  expect(rig.counters.reachedConnectionLimits()).toEqual(['max.connections=2 are open']);
  first!.close();
  await elapse(rig.world, 10);
  expect(rig.counters.reachedConnectionLimits()).toEqual([]);
});

test('listeners share the places for waiting connections', async () => {
  const rig = await startServer([quick], { ...twoListeners, 'max.connections': '1' }, undefined, FEW);
  const clients = await connectMany(rig, 9092, 10);
  await elapse(rig.world, 2_100, 100);
  expect(openCount(clients)).toBe(1 + 3);
});

test('a full queue is logged every ten seconds, and other rejections every time', async () => {
  const warningsOf = async (key: string): Promise<number[]> => {
    const rig = await startServer([quick], { [key]: '1' }, undefined, FEW);
    const counts: number[] = [];
    for (const clientCount of [9, 1, 1, 1]) {
      await connectMany(rig, 9092, clientCount);
      await elapse(rig.world, 6_000, 500);
      counts.push(rig.lines.splice(0).filter((line) => line.startsWith('Refusing')).length);
    }
    return counts;
  };
  expect(await warningsOf('max.connections')).toEqual([1, 0, 1, 0]);
  expect(await warningsOf('max.connections.per.ip')).toEqual([8, 1, 1, 1]);
});

test('a health check waits for the creation rate', async () => {
  const rig = await startServer([quick], { 'max.connection.creation.rate': '1' });
  expect(servedCount(await healthChecks(rig, 12))).toBe(10);
});

test('a health check that has closed leaves the limit as it was', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' });
  const clients = await connectMany(rig, 9092, 2);
  (await healthChecks(rig, 1))[0]!.close();
  await elapse(rig.world, 10);
  expect(servedCount(clients)).toBe(1);
});

test.each([
  ['106', false],
  ['107', true],
  ['2147483647', false],
])(
  'with descriptors for 106 connections, max.connections=%s causes a warning: %s',
  async (limit, isWarned) => {
    const { lines } = await startServer([quick], { 'max.connections': limit }, undefined, FEW);
    expect(lines.some((line) => line.includes('cannot be reached'))).toBe(isWarned);
  },
);

test('the listener for other brokers has its share of the places for waiting connections', async () => {
  const settings = {
    listeners: 'PLAINTEXT://:9092,CONTROLLER://:9093',
    'controller.listener.names': 'CONTROLLER',
    'controller.quorum.voters': '1@one:9093,2@two:9093',
    'max.connections': '1',
  };
  const rig = await startServer([quick], settings, undefined, FEW);
  await connectMany(rig, 9092, 8);
  expect(rig.lines.at(-1)).toBe(
    'Refusing a connection from 192.0.2.1: 3 connections already wait on listener PLAINTEXT',
  );
});

test('a limit of a listener is reported before that of the broker', async () => {
  const key = 'listener.name.plaintext.max.connections';
  const rig = await startServer([quick], { [key]: '1', 'max.connections': '1' });
  rig.accept();
  expect(rig.counters.reachedConnectionLimits()).toEqual([`${key}=1 are open`]);
});

test('among equal addresses the oldest trial ends first, and the others end with the server', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' }, undefined, FEW);
  await connectMany(rig, 9092, 8);
  const clients: MemoryClient[] = [];
  for (const host of [5, 6, 7, 8]) clients.push(await rig.connect(`192.0.2.${host}`));
  await elapse(rig.world, 10);
  expect(clients.map(({ isClosed }) => isClosed)).toEqual([true, false, false, false]);
  rig.server.closeConnections();
  await elapse(rig.world, 10);
  expect(openCount(clients)).toBe(0);
});

test('a waiting client is rejected if its address has reached its limit by the time of its turn', async () => {
  const rig = await startServer([quick], { 'max.connections': '2', 'max.connections.per.ip': '1' });
  const others = [await rig.connect('192.0.2.8'), await rig.connect('192.0.2.9')];
  const clients = await connectMany(rig, 9092, 2);
  for (const other of others) other.close();
  await elapse(rig.world, 10);
  expect([servedCount(clients), openCount(clients), rig.lines.at(-1)]).toEqual([
    1,
    1,
    'Refusing a connection from 192.0.2.1: max.connections.per.ip=1 are open',
  ]);
});

test('a frame without a header is no health check', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' });
  rig.accept();
  rig.accept().deliver(Buffer.from('00000009001600040000000100', 'hex'));
  expect([...rig.counters.connections]).toHaveLength(1);
});

test('a health check that takes the last free place is an ordinary client', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' });
  const checks = await healthChecks(rig, 1);
  await elapse(rig.world, 11_000, 1_000);
  expect([servedCount(checks), openCount(checks)]).toEqual([1, 1]);
});

test('a health check that found the queue full outlasts its trial', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' }, undefined, FEW);
  await connectMany(rig, 9092, 8);
  const checks = await healthChecks(rig, 1);
  await elapse(rig.world, 3_000, 1_000);
  expect([servedCount(checks), openCount(checks)]).toEqual([1, 1]);
});

test('a connection that exceeded the limit of its address cannot become a health check', async () => {
  const rig = await startServer([quick], { 'max.connections': '1', 'max.connections.per.ip': '1' });
  const [first, late] = [await rig.connect(), await rig.connect(), await rig.connect('192.0.2.9')];
  first.close();
  await elapse(rig.world, 10);
  const header = { correlationId: 1, clientId: 'pyralog-health' };
  late.sendBytes(Buffer.concat(encodeRequest(InitProducerIdRequest, 4, header, idempotent)));
  await elapse(rig.world, 600, 100);
  expect([late.frames, late.isClosed]).toEqual([[], true]);
});

test('the warning about a full queue is repeated after exactly ten seconds', async () => {
  const rig = await startServer([quick], { 'max.connections': '1' }, undefined, FEW);
  for (let count = 0; count < 11; count++) rig.accept();
  const counts = [1_000, 10_999, 11_000].map((nowMs) => {
    Object.assign(rig.host, { monotonic: { ...rig.host.monotonic, nowMs: () => nowMs } });
    rig.accept();
    return rig.lines.filter((line) => line.startsWith('Refusing')).length;
  });
  expect(counts).toEqual([1, 1, 2]);
});
