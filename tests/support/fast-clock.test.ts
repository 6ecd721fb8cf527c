import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { useFastClock } from './fast-clock';

useFastClock();

async function elapsedMsOver(turnCount: number): Promise<number> {
  const startMs = performance.now();
  for (let count = 0; count < turnCount; count++) await nextTurn();
  return performance.now() - startMs;
}

test('the clock follows the turns of the event loop, and stands still while bytes are under way', async () => {
  const server = createServer({ pauseOnConnect: true }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = connect((server.address() as AddressInfo).port, '127.0.0.1');
  const [[accepted]] = await Promise.all([once(server, 'connection'), once(client, 'connect')]);
  try {
    expect(await elapsedMsOver(100)).toBeGreaterThanOrEqual(99);
    client.write('late');
    expect(await elapsedMsOver(100)).toBe(0);
    await once((accepted as Socket).resume(), 'data');
    expect(await elapsedMsOver(100)).toBeGreaterThanOrEqual(99);
  } finally {
    client.destroy();
    accepted.destroy();
    server.close();
  }
});
