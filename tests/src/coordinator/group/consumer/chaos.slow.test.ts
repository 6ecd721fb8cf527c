/**
 * Consumers of both protocols join, leave, die and commit at random, while topics grow, the broker restarts and its
 * disk fills. At no time may two of them have the same partition, and committed offsets never go back.
 */
import assert from 'node:assert/strict';
import {
  decodeConsumerProtocolAssignment,
  ErrorCode,
  encodeConsumerProtocolAssignment,
  encodeConsumerProtocolSubscription,
} from '../../../../../protocol';
import type { JoinedGroup, SyncedGroup } from '../../../../../src/coordinator/group/classic/types';
import type { ConsumerHeartbeatResponse } from '../../../../../src/coordinator/group/consumer/types';
import { SeededRandom } from '../../../../sim/random';
import { ConsumerWorld, topicIdOf } from './consumer-world';

const SESSION_MS = 6_000;
const settings = {
  'group.consumer.min.session.timeout.ms': '1000',
  'group.consumer.session.timeout.ms': `${SESSION_MS}`,
  'group.consumer.min.heartbeat.interval.ms': '100',
  'group.consumer.heartbeat.interval.ms': '500',
  'group.initial.rebalance.delay.ms': '0',
};

/** What consumers believe. */
class Ledger {
  readonly owners = new Map<string, string>();
  /** Acknowledged offsets. */
  readonly committed = new Map<string, number>();
  movedCount = 0;

  take(topicPartition: string, consumer: string): void {
    const owner = this.owners.get(topicPartition);
    assert(
      owner === undefined || owner === consumer,
      `${topicPartition} is given to ${consumer}, but ${owner} has it`,
    );
    if (owner === undefined) this.movedCount++;
    this.owners.set(topicPartition, consumer);
  }

  release(topicPartition: string, consumer: string): void {
    if (this.owners.get(topicPartition) === consumer) this.owners.delete(topicPartition);
  }

  placesOf(consumer: string): string[] {
    return [...this.owners]
      .filter(([, owner]) => owner === consumer)
      .map(([topicPartition]) => topicPartition);
  }
}

const placeOf = (topic: string, partition: number): string => `${topic}/${partition}`;

abstract class Consumer {
  epoch = 0;
  isBusy = false;

  constructor(
    readonly world: ConsumerWorld,
    readonly ledger: Ledger,
    readonly name: string,
    readonly topics: readonly string[],
  ) {}

  abstract get memberId(): string;
  abstract step(): void;
  abstract leave(): void;

  /** Gives up what is not in `topicPartitions`, then takes the rest. */
  own(topicPartitions: readonly string[]): void {
    for (const topicPartition of this.ledger.placesOf(this.name)) {
      if (!topicPartitions.includes(topicPartition)) this.ledger.release(topicPartition, this.name);
    }
    for (const topicPartition of topicPartitions) this.ledger.take(topicPartition, this.name);
  }

  owned(): { topic: string; partitions: number[] }[] {
    const topics = new Map<string, number[]>();
    for (const topicPartition of this.ledger.placesOf(this.name)) {
      const [topic = '', partition] = topicPartition.split('/');
      topics.set(topic, [...(topics.get(topic) ?? []), Number(partition)]);
    }
    return [...topics].map(([topic, partitions]) => ({ topic, partitions }));
  }

  /** Goes on from the committed offsets, which must be the last ones that were acknowledged. */
  commit(): void {
    const topicPartitions = this.ledger.placesOf(this.name);
    if (topicPartitions.length === 0 || this.isBusy) return;
    const positions = topicPartitions.map((topicPartition) => {
      const [topic = '', partition] = topicPartition.split('/');
      return [topic, Number(partition), (this.ledger.committed.get(topicPartition) ?? 0) + 1] as const;
    });
    this.isBusy = true;
    this.world.commit({ memberId: this.memberId, generationId: this.epoch }, positions, ({ topics }) => {
      this.isBusy = false;
      for (const [at, { partitions }] of topics.entries()) {
        const [topic, partition, offset] = positions[at]!;
        if (partitions[0]!.errorCode !== ErrorCode.NONE) continue;
        const topicPartition = placeOf(topic, partition);
        assert(
          offset > (this.ledger.committed.get(topicPartition) ?? 0),
          `${topicPartition} goes back to ${offset}`,
        );
        this.ledger.committed.set(topicPartition, offset);
      }
    });
  }
}

/** Follows the rules of the consumer protocol. */
class NewConsumer extends Consumer {
  /** The last answer was an error, or changed the assignment: the next heartbeat says everything. */
  isFull = true;
  /** What it was told to have. It needs a while to give up the rest, and its heartbeats go on meanwhile. */
  #wanted: readonly string[] | null = null;
  #isReady = false;

  get memberId(): string {
    return this.name;
  }

  step(): void {
    if (this.isBusy) return;
    this.isBusy = true;
    if (this.#wanted !== null && this.#isReady) {
      this.own(this.#wanted);
      this.#wanted = null;
      this.isFull = true;
    }
    this.#isReady = true;
    const owned = this.owned().map(({ partitions, topic }) => ({ topicId: topicIdOf(topic), partitions }));
    const everything = {
      rebalanceTimeoutMs: 4 * SESSION_MS,
      subscribedTopicNames: this.topics,
      topicPartitions: owned,
    };
    const request = { memberId: this.name, memberEpoch: this.epoch, ...(this.isFull ? everything : {}) };
    this.world.heartbeat(request, (response) => {
      this.isBusy = false;
      this.#learn(response);
    });
  }

  #learn({ assignment, errorCode, memberEpoch }: ConsumerHeartbeatResponse): void {
    this.isFull = errorCode !== ErrorCode.NONE;
    if (errorCode === ErrorCode.FENCED_MEMBER_EPOCH || errorCode === ErrorCode.UNKNOWN_MEMBER_ID) {
      this.own([]);
      this.#wanted = null;
      this.epoch = 0;
    }
    if (errorCode !== ErrorCode.NONE) return;
    this.epoch = memberEpoch;
    if (assignment === null) return;
    const names = new Map(['t', 'u'].map((name) => [topicIdOf(name), name]));
    this.#wanted = [...assignment].flatMap(([topicId, partitions]) =>
      partitions.map((partition) => placeOf(names.get(topicId)!, partition)),
    );
    this.#isReady = false;
  }

  leave(): void {
    this.own([]);
    this.world.heartbeat({ memberId: this.name, memberEpoch: -1 }, () => {});
  }
}

/** Speaks the classic protocol, and assigns the partitions if it leads. Gives up everything before it joins again. */
class OldConsumer extends Consumer {
  memberId = '';
  #next: 'join' | 'sync' | 'heartbeat' = 'join';
  #joined: JoinedGroup | null = null;

  step(): void {
    if (this.isBusy) return;
    this.isBusy = true;
    const { classic } = this.world.coordinator;
    const requested = {
      groupId: 'g',
      memberId: this.memberId,
      groupInstanceId: null,
      generationId: this.epoch,
    };
    if (this.#next === 'join') {
      this.own([]);
      const metadata = encodeConsumerProtocolSubscription({ topics: [...this.topics] });
      const request = {
        ...requested,
        clientId: this.name,
        clientHost: '/127.0.0.1',
        protocolType: 'consumer',
        protocols: [{ name: 'range', metadata }],
        sessionTimeoutMs: SESSION_MS,
        rebalanceTimeoutMs: 2 * SESSION_MS,
        requiresKnownMemberId: false,
        canSkipAssignment: false,
        reason: null,
      };
      classic.join(request, (joined) => this.#onJoined(joined));
    } else if (this.#next === 'sync') {
      const request = { ...requested, protocolType: null, protocolName: null, assignments: this.#assign() };
      classic.sync(request, (synced) => this.#onSynced(synced));
    } else {
      classic.heartbeat(requested, (errorCode) => this.#go(errorCode, 'heartbeat'));
    }
  }

  #go(errorCode: ErrorCode, next: 'sync' | 'heartbeat'): void {
    this.isBusy = false;
    if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID) this.memberId = '';
    if (errorCode === ErrorCode.NONE) this.#next = next;
    // After other errors the client asks the next coordinator the same.
    else if (errorCode !== ErrorCode.NOT_COORDINATOR && errorCode !== ErrorCode.COORDINATOR_NOT_AVAILABLE) {
      this.own([]);
      this.#next = 'join';
    }
  }

  #onJoined(joined: JoinedGroup): void {
    if (joined.errorCode === ErrorCode.NONE) {
      this.#joined = joined;
      this.memberId = joined.memberId;
      this.epoch = joined.generationId;
    }
    this.#go(joined.errorCode, 'sync');
  }

  #assign() {
    const { leader, members, memberId } = this.#joined!;
    if (leader !== memberId) return [];
    const topicPartitions = ['t', 'u'].flatMap((name) =>
      (this.world.image.topicsByName.get(name)?.partitions ?? []).map(({ index }) => ({ name, index })),
    );
    return members.map((member, at) => {
      const own = topicPartitions.filter((_, topicPartition) => topicPartition % members.length === at);
      const assignedPartitions = own.map(({ index, name }) => ({ topic: name, partitions: [index] }));
      return {
        memberId: member.memberId,
        assignment: encodeConsumerProtocolAssignment({ assignedPartitions }),
      };
    });
  }

  #onSynced({ assignment, errorCode }: SyncedGroup): void {
    if (errorCode === ErrorCode.NONE && assignment.length > 0) {
      const { assignedPartitions } = decodeConsumerProtocolAssignment(assignment);
      this.own(
        assignedPartitions.flatMap(({ partitions, topic }) =>
          partitions.map((partition) => placeOf(topic, partition)),
        ),
      );
    }
    this.#go(errorCode, 'heartbeat');
  }

  leave(): void {
    this.own([]);
    const members = [{ memberId: this.memberId, groupInstanceId: null, reason: null }];
    if (this.memberId !== '') this.world.coordinator.classic.leave({ groupId: 'g', members }, () => {});
  }
}

class Chaos {
  readonly random: SeededRandom;
  readonly world: ConsumerWorld;
  readonly ledger = new Ledger();
  consumers: Consumer[] = [];
  #count = 0;
  #partitionCount = 6;

  constructor(
    seed: number,
    readonly oldShare: number,
  ) {
    this.random = new SeededRandom(seed);
    const interval = { 'group.consumer.assignment.interval.ms': this.random.pick(['0', '1000']) };
    this.world = new ConsumerWorld({ ...settings, ...interval }, seed);
    this.world.topic('t', this.#partitionCount);
    this.world.topic('u', 3);
  }

  run(steps: number): void {
    for (let step = 0; step < steps; step++) this.#step();
    this.#freeDisk();
    this.#settle();
    // No member joins or leaves any more, which would assign a new partition too.
    this.world.topic('t', ++this.#partitionCount);
    this.#settle();
  }

  #settle(): void {
    for (let round = 0; round < 60; round++) {
      for (const consumer of this.consumers) consumer.step();
      this.#pass(300);
    }
    this.#checkWhole();
  }

  #step(): void {
    const { consumers, random, world } = this;
    const dice = random.below(1_000);
    if (dice < 25 && consumers.length < 6) this.#start();
    else if (dice < 40) this.#stop((consumer) => consumer.leave());
    else if (dice < 50) this.#stop((consumer) => consumer.own([]));
    else if (dice < 53) world.topic('t', ++this.#partitionCount);
    else if (dice < 56)
      world.partitions.faults.failNext.push({ operation: 'write', path: /./, code: 'ENOSPC' });
    else if (dice < 62) this.#restart();
    else if (consumers.length > 0) {
      if (dice < 250) random.pick(consumers).commit();
      else for (const consumer of consumers) if (random.chance(0.8)) consumer.step();
    }
    this.#pass(random.below(300));
  }

  #start(): void {
    const name = `c${++this.#count}`;
    const Kind = this.random.chance(this.oldShare) ? OldConsumer : NewConsumer;
    const topics = this.random.chance(0.8) ? ['t', 'u'] : ['t'];
    this.consumers.push(new Kind(this.world, this.ledger, name, topics));
  }

  #stop(end: (consumer: Consumer) => void): void {
    if (this.consumers.length === 0) return;
    const consumer = this.random.pick(this.consumers);
    this.consumers = this.consumers.filter((one) => one !== consumer);
    end(consumer);
    // Late answers must not give it anything.
    consumer.own = () => {};
  }

  #restart(): void {
    this.#freeDisk();
    this.world.restart(this.random.pick(['process', 'power']));
    for (const consumer of this.consumers) {
      if (consumer instanceof NewConsumer) consumer.isFull = true;
      consumer.isBusy = false;
    }
  }

  #freeDisk(): void {
    this.world.partitions.faults.failNext.length = 0;
  }

  #pass(durationMs: number): void {
    this.world.partitions.pass(durationMs);
  }

  /** When all is calm, each partition has an owner, and offsets are those that were acknowledged last. */
  #checkWhole(): void {
    if (this.consumers.length === 0) return;
    const wanted = new Set(this.consumers.flatMap(({ topics }) => topics));
    const topicPartitions = [...wanted].flatMap((name) =>
      this.world.image.topicsByName.get(name)!.partitions.map(({ index }) => placeOf(name, index)),
    );
    expect([...this.ledger.owners.keys()].sort()).toEqual(topicPartitions.sort());
    const fetched = this.world.request<{
      topics: readonly {
        name: string;
        partitions: readonly { partitionIndex: number; committedOffset: number }[];
      }[];
    }>((done) =>
      this.world.coordinator.fetchOffsets(
        { groupId: 'g', memberId: null, memberEpoch: -1, requireStable: false, topics: null },
        done,
      ),
    );
    const offsets = new Map(
      fetched.topics.flatMap(({ name, partitions }) =>
        partitions.map((one) => [placeOf(name, one.partitionIndex), one.committedOffset] as const),
      ),
    );
    for (const [topicPartition, offset] of this.ledger.committed) {
      // A commit without an answer may have been kept.
      expect(offsets.get(topicPartition)).toBeGreaterThanOrEqual(offset);
    }
  }
}

test.each([1, 2, 3, 4])('a partition belongs to one consumer at a time (seed %i)', (seed) => {
  const chaos = new Chaos(seed, 0);
  chaos.run(1_500);
  expect(chaos.ledger.movedCount).toBeGreaterThan(100);
});

test.each([1, 2, 3, 4])('also while the group migrates (seed %i)', (seed) => {
  const chaos = new Chaos(seed, 0.5);
  chaos.run(1_500);
  expect(chaos.ledger.movedCount).toBeGreaterThan(100);
});
