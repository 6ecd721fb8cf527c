import { Generations } from '../../../src/broker/generations';
import { type KnownCommit, readGenerations, writeGenerations } from '../../../storage';
import { createWorld, SimulatedMachine } from '../../sim/host';
import { lineLogger } from '../../support/fixtures';
import { PeerNetwork } from '../../support/simulated-peers';

type Stored = Parameters<typeof writeGenerations>[1];

let world: ReturnType<typeof createWorld>;
let network: PeerNetwork;
let one: Node;
let witness: Node;
const pass = (durationMs = 500): void => world.scheduler.advance(durationMs);

/** Runs events until the callback is called. */
function completed<T = void>(begin: (done: (value: T) => void) => void): T {
  const results: T[] = [];
  begin((value) => results.push(value));
  world.scheduler.runUntil(() => results.length > 0, 10_000);
  expect(results).toHaveLength(1);
  return results[0]!;
}

class Node {
  readonly machine = new SimulatedMachine(world);
  readonly lines: string[] = [];
  generations!: Generations;
  incarnation = 'first';
  commits: readonly KnownCommit[] = [];
  rollbacks = 0;
  #boots = 0;

  constructor(readonly nodeId: number) {
    this.restart();
  }

  get stored(): Stored {
    return completed((done) => readGenerations(this.machine.host.disk, done));
  }

  /** @param generation  Replaces the one on the disk. */
  restart(generation?: number): void {
    network.leave(this.nodeId);
    this.machine.crash('process');
    const { disk, host } = this.machine;
    if (generation !== undefined)
      completed<unknown>((done) =>
        writeGenerations(host.disk, { generation, isRolledBack: false, peers: [] }, done),
      );
    const { incarnation, nodeId } = this;
    for (const other of [1, 2, 3]) network.cut(nodeId, other);
    const peers = network.join({ nodeId, incarnation, bootId: `boot-${++this.#boots}` }, disk.lifetime);
    const generations = new Generations({
      host,
      peers,
      logger: lineLogger(this.lines),
      commits: {
        load: (commits) => {
          this.commits = commits;
        },
        collect: () => this.commits,
      },
      onRolledBack: () => void this.rollbacks++,
    });
    peers.listener = {
      onPeerUp: (peer) => generations.onPeerUp(peer),
      onPeerDown: () => generations.onPeerDown(),
      onMessage() {},
    };
    this.generations = generations;
    completed((done) => generations.load(done));
    network.heal();
    pass();
  }

  write(): void {
    this.generations.noteWrite();
    pass();
  }
}

beforeEach(() => {
  world = createWorld(1);
  network = new PeerNetwork(world.scheduler, world.random.split());
  [one, witness] = [new Node(1), new Node(2)];
  one.write();
  one.write();
});

const witnessed = (): number | undefined => witness.stored.peers[0]?.generation;

test('only writes begin a generation, and idle nodes do nothing', () => {
  expect([one.stored, witness.stored]).toEqual([
    { generation: 2, isRolledBack: false, peers: [], commits: [] },
    {
      commits: [],
      generation: 0,
      isRolledBack: false,
      peers: [{ nodeId: 1, incarnation: 'first', bootId: 'boot-1', generation: 2 }],
    },
  ]);
  const { eventCount } = world.scheduler;
  witness.generations.onPeerDown();
  completed((done) => one.generations.close(done));
  one.write();
  expect([world.scheduler.eventCount, one.rollbacks]).toEqual([eventCount, 0]);
});

test.each([
  [2, 'first', 2, false],
  [3, 'first', 3, false],
  [1, 'first', 3, true],
  [0, 'first', 3, true],
  [1, 'second', 1, false],
])(
  'a start at generation %i of the %s disk continues at %i; rolled back: %s',
  (startedAt, incarnation, generation, isRolledBack) => {
    witness.restart();
    one.incarnation = incarnation;
    one.restart(startedAt);
    expect(one.stored).toMatchObject({ generation, isRolledBack });
    expect([witnessed(), one.rollbacks, witness.lines.length]).toEqual([
      generation,
      Number(isRolledBack),
      Number(isRolledBack),
    ]);
  },
);

test('a rollback is noticed although the node has passed the lost generation meanwhile', () => {
  network.leave(2);
  one.restart(1);
  for (let count = 0; count < 3; count++) one.write();
  witness.restart();
  expect(one.stored).toMatchObject({ generation: 5, isRolledBack: true });
});

test('repeated objections count once, and are logged once for each start', () => {
  network.leave(2);
  one.restart(1);
  one.machine.disk.faults.writeErrorRate = 1;
  witness.restart();
  network.breakLink(1, 2);
  pass();
  expect([one.rollbacks, witness.lines.length, witnessed()]).toEqual([1, 1, 2]);
});

test('the rollback mark outlives writes and restarts until the replicas have caught up', () => {
  one.restart(1);
  one.restart();
  one.write();
  expect([one.stored.isRolledBack, one.rollbacks]).toEqual([true, 2]);
  one.generations.caughtUp();
  pass();
  one.restart();
  expect([one.stored.isRolledBack, one.rollbacks]).toEqual([false, 2]);
});

test('the known commits are stored with a generation, and loaded at the next start', () => {
  one.commits = [['topic', 0, 7, 2]];
  one.write();
  pass();
  one.commits = [];
  one.restart();
  expect(one.commits).toEqual([['topic', 0, 7, 2]]);
});

test('a generation is announced only when it is durable, and a failed write is repeated', () => {
  one.machine.disk.faults.writeErrorRate = 1;
  one.write();
  network.breakLink(1, 2);
  pass();
  expect(witnessed()).toBe(2);
  one.machine.disk.faults.writeErrorRate = 0;
  pass(4_000);
  expect(witnessed()).toBe(3);
});

test('the delay of a generation doubles while each write soon follows the last generation', () => {
  const delays = [0, 0, 0, 0, 0, 0, 0, 200].map((pauseMs) => {
    pass(20 + pauseMs);
    const startedMs = world.scheduler.nowMs;
    one.generations.noteWrite();
    world.scheduler.runUntil(() => one.generations.isAnnouncing);
    return Math.floor((world.scheduler.nowMs - startedMs) / 100) * 100;
  });
  expect(delays).toEqual([100, 200, 400, 800, 1_600, 3_200, 3_200, 100]);
});

test.each<[string, () => void]>([
  [
    'its peer goes down',
    () => {
      network.leave(1);
      pass(50);
    },
  ],
  ['it closes', () => completed((done) => witness.generations.close(done))],
  [
    'it closes during a write',
    () => {
      witness.generations.onPeerDown();
      completed((done) => witness.generations.close(done));
    },
  ],
])('a witness stores the last generation at once when %s', (_title, act) => {
  one.generations.noteWrite();
  completed((done) => one.generations.announceLast(done));
  act();
  witness.machine.crash('power');
  expect(witnessed()).toBe(3);
});

test.each([
  ['responds', 0, 0],
  ['is silent', 0, 1],
  ['is down', 300, 0],
])('a stop continues once when the witness %s', (state, delayMs, timeouts) => {
  if (state !== 'responds') network.cut(1, 2);
  pass(delayMs);
  const startedMs = world.scheduler.nowMs;
  const calls: unknown[] = [];
  one.generations.announceLast(() =>
    calls.push([Math.round((world.scheduler.nowMs - startedMs) / 200), one.generations.isAnnouncing]),
  );
  pass();
  expect([calls, one.generations.isAnnouncing]).toEqual([[[timeouts, timeouts > 0]], false]);
});

test.each([0, 150, 1_000])('a rollback is detected after a stop with an fsync of %i ms', (syncMs) => {
  const { generation } = one.stored;
  one.machine.disk.faults.syncMs = syncMs;
  one.generations.noteWrite();
  completed((done) => one.generations.announceLast(done));
  one.machine.disk.faults.syncMs = 0;
  one.restart(generation);
  pass();
  expect(one.rollbacks).toBe(1);
});

test('a closed node begins no generation, and ignores objections', () => {
  network.leave(2);
  one.restart(1);
  one.generations.noteWrite();
  completed((done) => one.generations.close(done));
  witness.restart();
  one.generations.noteWrite();
  completed((done) => one.generations.announceLast(done));
  one.generations.load(() => one.rollbacks++);
  pass();
  expect([one.stored.generation, one.rollbacks]).toEqual([1, 0]);
});

test.each([0, 5, 50, 500].flatMap((syncMs) => [1, 20].map((intervalMs) => [syncMs, intervalMs])))(
  'with an fsync of %i ms and a write every %i ms, a generation lasts about 3.2 s',
  (syncMs, intervalMs) => {
    one.machine.disk.faults.syncMs = syncMs;
    const writeFor = (durationMs: number): number => {
      for (let passedMs = 0; passedMs < durationMs; passedMs += intervalMs) {
        one.generations.noteWrite();
        pass(intervalMs);
      }
      return one.stored.generation;
    };
    const before = writeFor(10_000);
    expect([9, 10, 11]).toContain(writeFor(32_000) - before);
  },
);

test('a file without commits keeps its generation', () => {
  one.commits = [['topic', 0, 1, 1]];
  one.restart(2);
  expect([one.commits, one.rollbacks, one.stored.generation]).toEqual([[], 0, 2]);
});
