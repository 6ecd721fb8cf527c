import { InitProducerIdRequest } from '../../../protocol';
import type { Handler } from '../../../src/handlers/handler';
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
