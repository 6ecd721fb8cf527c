import { connect, type Socket } from 'node:net';
import type { Listener, Stream, StreamHandler } from '../../../../src/host/host';
import { nodeHost } from '../../../../src/host/node/host';
import { ACCEPTING_MS_MAX, ACCEPTS_PER_TURN, nodeTurns } from '../../../../src/host/node/turns';
import type { Disk } from '../../../../storage';
import { unixTest } from '../../../support/platform';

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

/** Connections arrive one per iteration of 2 ms, while a chain of steps waits for the end of one turn after another. */
function stream(stepMs = 0) {
  let nowMs = 0;
  const turns = nodeTurns(() => nowMs);
  /** Resolves with the number of steps for each connection. It is 1 if no step is held back. */
  const stepsPerConnection = async (count: number): Promise<number> => {
    let stepCount = 0;
    let isOver = false;
    const step = (): void => {
      stepCount++;
      nowMs += stepMs;
      if (!isOver) turns.endOfTurn(step);
    };
    turns.endOfTurn(step);
    for (let accepted = 0; accepted < count; accepted++) {
      nowMs += 2;
      turns.onAccepted();
      await new Promise(setImmediate);
    }
    isOver = true;
    return stepCount / count;
  };
  const pause = async (durationMs: number): Promise<void> => {
    await new Promise<void>(turns.endOfTurn);
    nowMs += durationMs;
  };
  return { stepsPerConnection, pause };
}

/** Connects 50 clients at once. Resolves with the number that the listener took before a turn ended. */
async function takenInTurn(handler: StreamHandler | null): Promise<number> {
  // On a loaded machine the time limit would end the turn.
  const clock = jest.spyOn(performance, 'now').mockReturnValue(0);
  const host = nodeHost(undefined as unknown as Disk);
  const sockets: Socket[] = [];
  const streams: Stream[] = [];
  let listener: Listener | null = null;
  try {
    return await new Promise<number>((resolve, reject) => {
      const accept = (accepted: Stream): StreamHandler | null => {
        if (streams.push(accepted) === 2) host.endOfTurn(() => resolve(streams.length));
        return handler;
      };
      host.network.listen({ host: '127.0.0.1', port: 0 }, accept, (error, bound) => {
        if (bound === null) return reject(error);
        listener = bound;
        while (sockets.length < 50) sockets.push(connect(bound.port, '127.0.0.1').on('error', () => {}));
      });
    });
  } finally {
    clock.mockRestore();
    for (const socket of sockets) socket.destroy();
    (listener as Listener | null)?.close(() => {});
  }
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

  test('waits for a burst of connections, but seldom during a sustained stream', async () => {
    const { stepsPerConnection, pause } = stream();
    expect(await stepsPerConnection(300)).toBeLessThan(0.05);
    await stepsPerConnection(300);
    expect(await stepsPerConnection(1_000)).toBeGreaterThan(0.85);
    // A long pause restores the time for one burst, and no more.
    await pause(3_600_000);
    expect(await stepsPerConnection(300)).toBeLessThan(0.05);
    await stepsPerConnection(300);
    expect(await stepsPerConnection(1_000)).toBeGreaterThan(0.85);
  });

  test.each([5, 20, 50])(
    'shares the time evenly with a sustained stream if its work takes %i ms',
    async (stepMs) => {
      const { stepsPerConnection } = stream(stepMs);
      await stepsPerConnection(2_000);
      const workMsPerConnection = stepMs * (await stepsPerConnection(2_000));
      const acceptingShare = 2 / (2 + workMsPerConnection);
      expect(acceptingShare).toBeGreaterThan(0.45);
      expect(acceptingShare).toBeLessThan(0.7);
    },
  );

  test('accepts many waiting connections of a listener', async () => {
    const handler = { readBuffer: () => Buffer.alloc(1), onData: () => {}, onClose: () => {} };
    expect(await takenInTurn(handler)).toBeGreaterThan(10);
  });

  // On Windows, Node itself accepts 32 connections in one iteration.
  unixTest('does not wait for connections that are refused', async () => {
    expect(await takenInTurn(null)).toBeLessThan(10);
  });
});
