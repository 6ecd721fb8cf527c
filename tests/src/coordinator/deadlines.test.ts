import { Deadline, DeadlineHeap } from '../../../src/coordinator/deadlines';
import { MovedTime } from '../../../src/test-controls/moved-time';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { SeededRandom } from '../../sim/random';

class Rig {
  readonly world = createWorld(1);
  readonly machine = new SimulatedMachine(this.world);
  readonly heap = new DeadlineHeap(this.machine.brokerTime);
  readonly passed: string[] = [];

  deadline(name: string): Deadline {
    return new Deadline(() => this.passed.push(`${name} at ${this.world.scheduler.nowMs}`));
  }

  pass(durationMs: number): void {
    this.world.scheduler.advance(durationMs);
  }
}

test('each passes once, in the order of their times', () => {
  const rig = new Rig();
  rig.heap.set(rig.deadline('late'), 300);
  rig.heap.set(rig.deadline('early'), 100);
  const cancelled = rig.deadline('cancelled');
  rig.heap.set(cancelled, 200);
  rig.heap.cancel(cancelled);
  rig.heap.cancel(cancelled);
  rig.pass(1_000);
  expect(rig.passed).toEqual(['early at 100', 'late at 300']);
  expect(rig.heap.count).toBe(0);
});

test('one that is put off passes later, one that is brought forward earlier', () => {
  const rig = new Rig();
  const session = rig.deadline('session');
  const phase = rig.deadline('phase');
  rig.heap.set(session, 100);
  rig.heap.set(phase, 1_000);
  rig.pass(90);
  rig.heap.set(session, 100);
  rig.heap.set(phase, 10);
  rig.pass(20);
  expect(rig.passed).toEqual(['phase at 100']);
  rig.pass(80);
  expect(rig.passed).toEqual(['phase at 100', 'session at 190']);
});

// Two deadlines that set each other without a delay would otherwise block the event loop.
test('what is set while one passes waits for its own turn', () => {
  const rig = new Rig();
  let runs = 0;
  const again: Deadline = new Deadline(() => {
    runs++;
    rig.heap.set(again, 0);
  });
  rig.heap.set(again, 0);
  rig.pass(10);
  expect(runs).toBe(10);
});

test('when broker time is advanced, all passes that became due', () => {
  const rig = new Rig();
  rig.heap.set(rig.deadline('day'), 86_400_000);
  rig.heap.set(rig.deadline('week'), 7 * 86_400_000);
  rig.machine.brokerTime.advance(6 * 86_400_000);
  rig.pass(0);
  expect(rig.passed).toEqual(['day at 0']);
});

test('nothing passes after the close', () => {
  const rig = new Rig();
  rig.heap.set(rig.deadline('one'), 100);
  rig.heap.close();
  rig.pass(1_000);
  expect(rig.passed).toEqual([]);
});

test.each([1, 2, 3, 4])('agrees with a sorted list (seed %i)', (seed) => {
  const rig = new Rig();
  const random = new SeededRandom(seed);
  const due = new Map<Deadline, number>();
  const now = (): number => rig.world.scheduler.nowMs;
  const all = Array.from({ length: 50 }, () => {
    const one: Deadline = new Deadline(() => {
      if (due.get(one) !== now()) throw new Error(`due at ${due.get(one)}, passed at ${now()}`);
      due.delete(one);
    });
    return one;
  });
  for (let step = 0; step < 3_000; step++) {
    const one = random.pick(all);
    const dice = random.below(10);
    if (dice < 6) {
      const delayMs = 1 + random.below(500);
      rig.heap.set(one, delayMs);
      due.set(one, now() + delayMs);
    } else if (dice < 7) {
      rig.heap.cancel(one);
      due.delete(one);
    } else {
      rig.pass(random.below(30));
    }
    for (const time of due.values()) if (time < now()) throw new Error(`due at ${time}, missed at ${now()}`);
    if (rig.heap.count !== due.size) throw new Error(`${rig.heap.count} are waiting, and ${due.size} should`);
  }
  rig.pass(500);
  expect(due.size).toBe(0);
});

// A machine that wakes, or the first answer of a time server, must not end the sessions of living members.
test.each([-3_600_000, 3_600_000])('a wall clock that is set by %i ms delays and hastens nothing', (byMs) => {
  const rig = new Rig();
  rig.heap.set(rig.deadline('rebalance'), 3_000);
  rig.pass(1_000);
  rig.machine.brokerTime.set(byMs);
  rig.heap.set(rig.deadline('session'), 10_000);
  rig.pass(10_000);
  expect(rig.passed).toEqual(['rebalance at 3000', 'session at 11000']);
});

test('expensive tasks run in order, each in a turn of its own', () => {
  const rig = new Rig();
  for (const name of ['a', 'b', 'c']) rig.heap.inOwnTurn(rig.deadline(name).run);
  rig.pass(10);
  expect(rig.passed).toEqual(['a at 1', 'b at 2', 'c at 3']);
});

test('expire runs the deadlines of the chosen members once, unless an earlier one cancels them', () => {
  const rig = new Rig();
  const ofMember = (memberId: string): Deadline =>
    new Deadline(
      () => {
        rig.passed.push(`${memberId} at ${rig.world.scheduler.nowMs}`);
        rig.heap.cancel(cancelled);
      },
      { groupId: 'g', memberId },
    );
  const cancelled = ofMember('cancelled');
  for (const [at, deadline] of [
    ofMember('gone'),
    cancelled,
    ofMember('live'),
    rig.deadline('other'),
  ].entries())
    rig.heap.set(deadline, 100 + at);
  rig.heap.expire(({ memberId }) => memberId !== 'live');
  rig.pass(1_000);
  expect(rig.passed).toEqual(['gone at 0', 'live at 102', 'other at 103']);
});

test("only a member's timeout that is due can be spared", () => {
  const rig = new Rig();
  const startMs = rig.machine.brokerTime.elapsedMs();
  const heap = new DeadlineHeap(
    new MovedTime(rig.machine.brokerTime, (_member, timeoutMs) => startMs + timeoutMs + 50),
  );
  const ofMember = (memberId: string) => new Deadline(rig.deadline(memberId).run, { groupId: 'g', memberId });
  const renewed = ofMember('renewed');
  heap.set(rig.deadline('other'), 90);
  heap.set(ofMember('spared'), 100);
  heap.set(renewed, 100);
  rig.pass(80);
  heap.set(renewed, 100);
  rig.pass(1_000);
  expect(rig.passed).toEqual(['other at 90', 'spared at 150', 'renewed at 180']);
});
