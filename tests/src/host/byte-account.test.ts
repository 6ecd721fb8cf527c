import { ByteAccount, type Stalled, type Waiter } from '../../../src/host/byte-account';
import { createWorld, SimulatedMachine } from '../../sim/host';

/** An account that holds all of its 100 bytes. Each of its two stalled holders has 10 of them. */
function fullAccount(relievedBytes = 0) {
  const world = createWorld(1);
  const events: string[] = [];
  const free = (event: string, sizeBytes = 10): void => {
    events.push(event);
    account.remove(sizeBytes);
  };
  const account: ByteAccount = new ByteAccount({
    clock: new SimulatedMachine(world).host.monotonic,
    intervalMs: 100,
    relieve: () => free('relieved', relievedBytes),
    stalled() {
      events.push('checked');
      return ['first', 'second'].map((name): Stalled => [{ abort: free }, name]);
    },
  });
  account.add(100);
  const wait = (sizeBytes: number, options: Partial<Waiter> = {}): object => {
    const maybeTake = (): boolean => {
      const fits = account.fits(sizeBytes, 100);
      if (fits) account.add(sizeBytes);
      return fits;
    };
    account.wait(maybeTake, { ...options, maybeTake, granted: () => events.push(String(sizeBytes)) });
    return maybeTake;
  };
  const eventsWithin = (durationMs: number): string => {
    world.scheduler.advance(durationMs);
    return events.splice(0).join(' ');
  };
  return { account, eventsWithin, wait };
}

test.each([101, Number.NaN])('releasing %d of 100 bytes breaks an invariant', (sizeBytes) => {
  expect(() => fullAccount().account.remove(sizeBytes)).toThrow('but 100 are held');
});

test.each([
  [0, 0, '20'],
  [1, 1, '20'],
  [1, 2, '20'],
  [2, 1, '20 30'],
])(
  'behind a waiter of rank %i that does not fit is one of rank %i, so "%s" are served',
  (rank, next, served) => {
    const { account, eventsWithin, wait } = fullAccount();
    wait(20);
    wait(31, { rank });
    wait(30, { rank: next });
    account.remove(50);
    expect(eventsWithin(1)).toBe(served);
  },
);

test('urgent waiters go first, in the order of their arrival', () => {
  const { account, eventsWithin, wait } = fullAccount();
  for (const sizeBytes of [1, 2, 3, 4]) wait(sizeBytes, { isUrgent: sizeBytes % 2 === 0 });
  account.remove(10);
  expect(eventsWithin(1)).toBe('2 4 1 3');
});

test('a waiter that leaves makes way for the next one, and the checks end with the last wait', () => {
  const { account, eventsWithin, wait } = fullAccount();
  const leaving = wait(50);
  wait(10);
  account.remove(10);
  account.stopWaiting(leaving);
  expect(eventsWithin(1_000)).toBe('10');
});

test.each([
  [20, 'checked relieved 20'],
  [10, 'checked relieved first 20'],
  [0, 'checked relieved first second 20'],
])(
  'if %i of 20 wanted bytes are given back, only the rest comes from stalled holders',
  (sizeBytes, events) => {
    const { eventsWithin, wait } = fullAccount(sizeBytes);
    wait(20);
    expect([90, 1_000].map(eventsWithin)).toEqual(['', events]);
  },
);
