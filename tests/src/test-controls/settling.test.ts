import type { RunningBroker } from '../../../src/broker/broker';
import { ControlledDisk } from '../../../src/test-controls/disk-controls';
import { Faults } from '../../../src/test-controls/faults';
import { MovedTime } from '../../../src/test-controls/moved-time';
import { Settling } from '../../../src/test-controls/settling';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { elapse } from '../../support/memory-client';

/** Two disks, on a host whose event loop takes `turnMs` for each turn. */
function started(turnMs = 10, brokers: readonly RunningBroker[] = []) {
  const world = createWorld(1);
  const machine = new SimulatedMachine(world);
  const clock = machine.host.monotonic;
  const host = { ...machine.host, endOfTurn: (run: () => void) => void clock.after(turnMs, run) };
  const disks = [1, 2].map(
    (nodeId) => new ControlledDisk(host.disk, { nodeId, clock, faults: new Faults() }),
  );
  const settling = new Settling({
    disks: new Map(disks.entries()),
    host: () => host,
    brokers: () => brokers,
  });
  /** Keeps the broker busy for some turns. */
  const work = (turns: number, done = (): void => {}): void =>
    turns === 0 ? done() : settling.endOfTurn(host)(() => work(turns - 1, done));
  const stallDisk = (): void => {
    machine.disk.faults.isStalled = true;
    disks[0]!.disk.makeDirectory('a', () => {});
  };
  /** The turns until a wait ends, followed by its error if it fails. */
  const turnsOf = async (wait: Promise<void>): Promise<string> => {
    const startMs = clock.nowMs();
    const result = wait
      .then(
        () => '',
        ({ message }: Error) => `: ${message}`,
      )
      .then((error) => `${Math.round((clock.nowMs() - startMs) / turnMs)}${error}`);
    await elapse(world, 50 * turnMs, turnMs);
    return result;
  };
  return { clock, disks, settling, stallDisk, time: new MovedTime(host.brokerTime), turnsOf, work };
}

test.each([
  [0, '3'],
  [4, '6'],
  [40, '10'],
])('with work for %d turns, the brokers count as still after %s', async (turns, expected) => {
  const { settling, turnsOf, work } = started();
  work(turns);
  expect(await turnsOf(settling.still())).toBe(expected);
});

test('a pending operation of any disk counts as work', async () => {
  const { settling, stallDisk, turnsOf } = started();
  stallDisk();
  expect(await turnsOf(settling.still())).toBe('10');
});

test('so does an operation that rests before it reaches the disk', async () => {
  const { settling, turnsOf } = started(10, [brokerWith({ isResting: true })]);
  expect(await turnsOf(settling.still())).toBe('10');
});

test('the wait for the disks fails after 10 s', async () => {
  const { disks, settling, stallDisk, turnsOf } = started(1_000);
  await settling.quiet(disks);
  stallDisk();
  expect(await turnsOf(settling.quiet(disks))).toBe('11: disk operations did not complete within 10 s');
});

test('an advance completes the work of each timer before the next, and then lets time pass again', async () => {
  const { settling, time, turnsOf, work } = started();
  const events: string[] = [];
  work(2, () => events.push('earlier work'));
  time.after(1, () => {
    events.push('first');
    void Promise.resolve().then(() => work(2, () => events.push('its work')));
  });
  time.after(2, () => events.push('second'));
  time.after(60_200, () => events.push('later'));
  await turnsOf(settling.advance(time, time.elapsedMs() + 60_000).then(() => void events.push('done')));
  expect(events).toEqual(['earlier work', 'first', 'its work', 'second', 'done', 'later']);
});

test.each([
  [199, '6'],
  [200, '9'],
])('an advance over %d idle timers yields to clients for %s turns', async (count, expected) => {
  const { settling, time, turnsOf } = started();
  for (let at = 0; at < count; at++) time.after(1_000, () => {});
  expect(await turnsOf(settling.advance(time, time.elapsedMs() + 60_000))).toBe(expected);
});

/** What the waits read of a broker. */
const brokerWith = (upkeep: object, reason: string | null = null) =>
  ({ upkeep, notReadyReason: () => reason }) as unknown as RunningBroker;

test.each([
  [1, '1'],
  [4, '4'],
  [40, '10'],
])('if a running broker needs %d turns to flush, the wait takes %s', async (turns, expected) => {
  let count = 0;
  const { settling, turnsOf } = started(10, [
    brokerWith({ flush: () => true }),
    brokerWith({ flush: () => count++ >= turns }),
    brokerWith({ flush: () => false }, 'stopping'),
  ]);
  expect(await turnsOf(settling.flushed())).toBe(expected);
});

test.each([
  [0, '2'],
  [4_500, '6'],
  [40_000, '12'],
])('with a compaction of %d ms on any broker, an advance takes %s s', async (durationMs, expected) => {
  const upkeep = { isCompacting: true };
  const { clock, settling, time, turnsOf } = started(1_000, [
    brokerWith({ isCompacting: false }),
    brokerWith(upkeep),
  ]);
  clock.after(durationMs, () => {
    upkeep.isCompacting = false;
  });
  expect(await turnsOf(settling.advance(time, time.elapsedMs() + 1))).toBe(expected);
});
