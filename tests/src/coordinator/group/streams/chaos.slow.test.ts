/**
 * Threads of an application join, leave, die and commit at random, while topics grow, the broker restarts and its disk
 * fills. At no time may two of them run the same task, or two of one process have it, and committed offsets never go
 * back.
 */
import assert from 'node:assert/strict';
import { ErrorCode } from '../../../../../protocol';
import {
  byRole,
  NO_TASKS,
  roles,
  type TargetTasks,
} from '../../../../../src/coordinator/group/streams/tasks';
import type { StreamsHeartbeatResponse } from '../../../../../src/coordinator/group/streams/types';
import { SeededRandom } from '../../../../sim/random';
import { StreamsWorld, topologies } from './streams-world';

const SESSION_MS = 6_000;
const PROCESSES = 3;
const settings = {
  'group.streams.min.session.timeout.ms': '1000',
  'group.streams.session.timeout.ms': `${SESSION_MS}`,
  'group.streams.min.heartbeat.interval.ms': '100',
  'group.streams.heartbeat.interval.ms': '500',
};

const placesIn = (tasks: TargetTasks, role: keyof TargetTasks): readonly string[] =>
  [...tasks[role]].flatMap(([part, partitions]) => partitions.map((partition) => `${part}/${partition}`));

/** What threads believe. */
class Ledger {
  /** Who runs a task, and who has it in the directory of a process. */
  readonly runners = new Map<string, string>();
  readonly holders = new Map<string, string>();
  /** Acknowledged offsets. */
  readonly committed = new Map<string, number>();
  movedCount = 0;

  /** A thread gives up what it no longer has, and then takes the rest. */
  change(name: string, processId: string, tasks: TargetTasks): void {
    const running = placesIn(tasks, 'active');
    const held = roles
      .flatMap((role) => placesIn(tasks, role))
      .map((topicPartition) => `${processId} ${topicPartition}`);
    this.#change(this.runners, name, running);
    this.#change(this.holders, name, held);
  }

  #change(owners: Map<string, string>, name: string, topicPartitions: readonly string[]): void {
    for (const [topicPartition, owner] of owners)
      if (owner === name && !topicPartitions.includes(topicPartition)) owners.delete(topicPartition);
    for (const topicPartition of topicPartitions) {
      const owner = owners.get(topicPartition);
      assert(owner === undefined || owner === name, `${name} gets ${topicPartition}, but ${owner} has it`);
      if (owner === undefined) this.movedCount++;
      owners.set(topicPartition, name);
    }
  }
}

/** Follows the rules of the protocol. */
class Thread {
  epoch = 0;
  isBusy = false;
  /** The last answer was an error, or changed the tasks: the next heartbeat says everything. */
  isFull = true;
  #tasks: TargetTasks = NO_TASKS;
  /** What it was told to have. It needs a while to close the rest, and its heartbeats go on meanwhile. */
  #wanted: TargetTasks | null = null;
  #isReady = false;
  isGone = false;

  constructor(
    readonly world: StreamsWorld,
    readonly ledger: Ledger,
    readonly name: string,
    readonly processId: string,
  ) {}

  #have(tasks: TargetTasks): void {
    if (this.isGone) return;
    this.#tasks = tasks;
    this.ledger.change(this.name, this.processId, tasks);
  }

  step(): void {
    if (this.isBusy) return;
    this.isBusy = true;
    if (this.#wanted !== null && this.#isReady) {
      this.#have(this.#wanted);
      this.#wanted = null;
      this.isFull = true;
    }
    this.#isReady = true;
    const listed = (role: keyof TargetTasks) =>
      [...this.#tasks[role]].map(([subtopologyId, partitions]) => ({ subtopologyId, partitions }));
    const tasks = {
      activeTasks: listed('active'),
      standbyTasks: listed('standby'),
      warmupTasks: listed('warmup'),
    };
    const isJoining = this.epoch === 0;
    this.world.beat(
      {
        memberId: this.name,
        memberEpoch: this.epoch,
        ...(isJoining ? { processId: this.processId, topology: topologies.table! } : {}),
        ...(this.isFull ? { rebalanceTimeoutMs: 4 * SESSION_MS, ...tasks } : {}),
      },
      (response) => {
        this.isBusy = false;
        this.#learn(response);
      },
    );
  }

  #learn({ errorCode, memberEpoch, tasks }: StreamsHeartbeatResponse): void {
    this.isFull = errorCode !== ErrorCode.NONE;
    if (errorCode === ErrorCode.FENCED_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID) {
      this.#have(NO_TASKS);
      this.#wanted = null;
      this.epoch = 0;
    }
    if (errorCode !== ErrorCode.NONE) return;
    this.epoch = memberEpoch;
    if (tasks === null) return;
    this.#wanted = byRole((role) => tasks[role]);
    this.#isReady = false;
  }

  /** Goes on from the committed offsets, which must be the last ones that were acknowledged. */
  commit(): void {
    const partitions = this.#tasks.active.get('0') ?? [];
    if (partitions.length === 0 || this.isBusy) return;
    const { committed } = this.ledger;
    const positions = partitions.map(
      (partition) => ['t', partition, (committed.get(`t/${partition}`) ?? 0) + 1] as const,
    );
    this.isBusy = true;
    this.world.commit({ memberId: this.name, generationId: this.epoch }, positions, ({ topics }) => {
      this.isBusy = false;
      for (const [at, { partitions: results }] of topics.entries()) {
        const [, partition, offset] = positions[at]!;
        if (results[0]!.errorCode !== ErrorCode.NONE) continue;
        const topicPartition = `t/${partition}`;
        assert(offset > (committed.get(topicPartition) ?? 0), `${topicPartition} goes back to ${offset}`);
        committed.set(topicPartition, offset);
      }
    });
  }

  /** @param isOrderly  It says so. */
  end(isOrderly: boolean): void {
    this.#have(NO_TASKS);
    // Late answers must not give it anything.
    this.isGone = true;
    if (isOrderly) this.world.beat({ memberId: this.name, memberEpoch: -1 }, () => {});
  }
}

class Chaos {
  readonly random: SeededRandom;
  readonly world: StreamsWorld;
  readonly ledger = new Ledger();
  threads: Thread[] = [];
  #count = 0;
  #partitionCount = 5;

  constructor(
    seed: number,
    readonly standbyCount: number,
  ) {
    this.random = new SeededRandom(seed);
    const drawn = {
      'group.streams.assignment.interval.ms': this.random.pick(['0', '1000']),
      'group.streams.initial.rebalance.delay.ms': this.random.pick(['0', '1000']),
      'group.streams.num.standby.replicas': `${standbyCount}`,
    };
    this.world = new StreamsWorld({ ...settings, ...drawn }, seed);
    this.#grow();
  }

  /** The topics of an application have as many partitions. */
  #grow(): void {
    this.#partitionCount++;
    for (const name of ['t', 'table']) this.world.topic(name, this.#partitionCount);
  }

  run(steps: number): void {
    for (let step = 0; step < steps; step++) this.#step();
    this.world.partitions.faults.failNext.length = 0;
    this.#settle();
    // No member joins or leaves any more, which would assign a new task too.
    this.#grow();
    this.#settle();
  }

  #settle(): void {
    for (let round = 0; round < 60; round++) {
      for (const thread of this.threads) thread.step();
      this.world.partitions.pass(300);
    }
    this.#checkWhole();
  }

  #step(): void {
    const { random, threads, world } = this;
    const dice = random.below(1_000);
    if (dice < 25 && threads.length < 7) {
      const processId = `p${random.below(PROCESSES)}`;
      threads.push(new Thread(world, this.ledger, `m${++this.#count}`, processId));
    } else if (dice < 50 && threads.length > 0) {
      const [ended] = threads.splice(random.below(threads.length), 1);
      ended!.end(dice < 40);
    } else if (dice < 53) this.#grow();
    else if (dice < 56) {
      world.partitions.faults.failNext.push({ operation: 'write', path: /./, code: 'ENOSPC' });
    } else if (dice < 62) this.#restart();
    else if (threads.length > 0) {
      if (dice < 250) random.pick(threads).commit();
      else for (const thread of threads) if (random.chance(0.8)) thread.step();
    }
    world.partitions.pass(random.below(300));
  }

  #restart(): void {
    this.world.partitions.faults.failNext.length = 0;
    this.world.restart(this.random.pick(['process', 'power']));
    for (const thread of this.threads) {
      thread.isFull = true;
      thread.isBusy = false;
    }
  }

  /** When all is calm, each task runs, and has its copies on other processes. */
  #checkWhole(): void {
    if (this.threads.length === 0) return;
    const tasks = Array.from({ length: this.#partitionCount }, (_, partition) => `0/${partition}`);
    expect([...this.ledger.runners.keys()].sort()).toEqual(tasks.sort());
    const processCount = new Set(this.threads.map(({ processId }) => processId)).size;
    const copyCount = 1 + Math.min(this.standbyCount, processCount - 1);
    expect(this.ledger.holders.size).toBe(tasks.length * copyCount);
  }
}

test.each([
  [1, 0],
  [2, 0],
  [3, 1],
  [4, 1],
  [5, 2],
])('a task runs on one thread at a time (seed %i, %i standby tasks)', (seed, standbyCount) => {
  const chaos = new Chaos(seed, standbyCount);
  chaos.run(1_500);
  expect(chaos.ledger.movedCount).toBeGreaterThan(100);
});
