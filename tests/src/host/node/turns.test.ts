import { connect, type Socket } from 'node:net';
import type { Listener } from '../../../../src/host/host';
import { nodeHost } from '../../../../src/host/node/host';
import { ACCEPTING_MS_MAX, ACCEPTS_PER_TURN, nodeTurns } from '../../../../src/host/node/turns';
import type { Disk } from '../../../../storage';

/** One connection arrives in each iteration of the event loop. Resolves with the number before the turn's end. */
function acceptedInTurn(waitingCount: number, acceptMs: number): Promise<number> {
  let acceptedCount = 0;
  const turns = nodeTurns(() => acceptedCount * acceptMs);
  let isOver = false;
  const accept = (): void => {
    if (isOver || acceptedCount === waitingCount) return;
    // Scheduled first, because Node accepts before it runs the immediates of an iteration.
    setImmediate(accept);
    turns.onAccepted();
    acceptedCount++;
  };
  accept();
  return new Promise((resolve) =>
    turns.endOfTurn(() => {
      isOver = true;
      resolve(acceptedCount);
    }),
  );
}

describe('a turn of the event loop', () => {
  test('ends after the last waiting connection', async () => {
    expect(await acceptedInTurn(20, 0)).toBe(20);
  });

  // One more connection arrives in the iteration that ends the turn.
  test('ends although connections keep arriving', async () => {
    expect(await acceptedInTurn(1_000, 0)).toBe(ACCEPTS_PER_TURN + 1);
    // The time counts from the end of the first iteration, by which two connections have arrived.
    expect(await acceptedInTurn(1_000, ACCEPTING_MS_MAX / 5)).toBe(2 + 5 + 1);
  });

  test('runs the callbacks that it held back in order, before later ones', async () => {
    const turns = nodeTurns(() => 0);
    const order: string[] = [];
    await new Promise<void>((resolve) => {
      turns.endOfTurn(() => order.push('before'));
      turns.onAccepted();
      turns.endOfTurn(() => {
        order.push('first');
        turns.endOfTurn(resolve);
      });
      turns.endOfTurn(() => order.push('second'));
    });
    expect(order).toEqual(['before', 'first', 'second']);
  });

  test('accepts many waiting connections of a listener', async () => {
    const clientCount = 50;
    // On a loaded machine the time limit would end the turn.
    const clock = jest.spyOn(performance, 'now').mockReturnValue(0);
    const host = nodeHost(undefined as unknown as Disk);
    const sockets: Socket[] = [];
    let listener: Listener | null = null;
    let acceptedCount = 0;
    try {
      const inFirstTurn = await new Promise<number>((resolve, reject) => {
        const accept = (): null => {
          if (acceptedCount++ === 0) host.endOfTurn(() => resolve(acceptedCount));
          return null;
        };
        host.network.listen({ host: '127.0.0.1', port: 0 }, accept, (error, bound) => {
          if (bound === null) return reject(error);
          listener = bound;
          while (sockets.length < clientCount)
            sockets.push(connect(bound.port, '127.0.0.1').on('error', () => {}));
        });
      });
      expect(inFirstTurn).toBeGreaterThan(clientCount / 5);
    } finally {
      clock.mockRestore();
      for (const socket of sockets) socket.destroy();
      (listener as Listener | null)?.close(() => {});
    }
  });
});
