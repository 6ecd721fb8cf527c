import { ErrorCode, errorName } from '../../../protocol';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import { type AppendOutcome, type FetchOutcome, ownedMemory } from '../../../src/partition/types';
import type { SeededRandom } from '../../sim/random';
import { textBatch, topicConfig } from '../../support/fixtures';
import { OTHER_TOPIC_ID, PartitionWorld } from '../../support/partition-world';
import { ReusedFrames } from '../../support/reused-frames';

const doomedId = (number: number) => `11111111-1111-4111-8111-${String(number).padStart(12, '0')}`;

/** Sends all kinds of requests to partitions, and checks that each is answered once. */
class Requester {
  asked = 0;
  answered = 0;
  readonly codes = new Set<string>();
  readonly frames = new ReusedFrames();
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  #once(what: string): (outcome: { readonly errorCode: number; release?(): void }) => void {
    this.asked++;
    let count = 0;
    return (outcome) => {
      expect(++count).toBe(1);
      this.answered++;
      this.codes.add(`${what} ${errorName(outcome.errorCode)}`);
      outcome.release?.();
    };
  }

  append(partition: PartitionReplica): void {
    const random = this.#random;
    const records = textBatch(`k=${'x'.repeat(random.chance(0.4) ? 200_000 : 1_000)}`);
    const acks = random.pick([0, 1, -1] as const);
    const timeoutMs = random.pick([5, 30_000]);
    const request = { acks, timeoutMs, apiVersion: 9, origin: 'client' } as const;
    this.frames.lend(records, (frame) =>
      partition.append({ ...request, ...frame }, { ordered() {}, done: this.#once('append') }),
    );
  }

  read(world: PartitionWorld, partition: PartitionReplica): void {
    const random = this.#random;
    const isolation = 'read_uncommitted';
    const currentLeaderEpoch = -1;
    const offset = random.below(partition.endOffset + 1);
    const rest = { sizeBytesMax: 300_000, atLeastOne: true, lastFetchedEpoch: -1 };
    const done: (outcome: FetchOutcome) => void = this.#once('fetch');
    partition.fetch({ ...rest, offset, isolation, currentLeaderEpoch }, done);
    const timestamp = random.pick([-1, -2, -3, 0, 10_000_000_000_000]);
    partition.listOffset({ timestamp, isolation, currentLeaderEpoch }, this.#once('list'));
    const woken = this.#once('park');
    const positions = [{ partition, offset: partition.endOffset }];
    world.partitions.parkFetch({ positions, isolation, sizeBytesMin: 1, waitMs: 50 }, () => {
      woken({ errorCode: ErrorCode.NONE });
    });
  }
}

// Topics are deleted at random moments. Every request is answered once, the deleted entries no longer count
// as uncommitted, memory is reused only after the last write that reads it, and acknowledged records of other
// topics survive a power cut.
test.each(Array.from({ length: 8 }, (_, at) => at + 1))(
  'topics are created and deleted during appends and reads (seed %i)',
  (seed) => {
    const world = new PartitionWorld({}, seed);
    const { random } = world.world;
    const asker = new Requester(random);
    const kept: string[] = [];
    const other = world.create(0, topicConfig(), OTHER_TOPIC_ID);
    let number = 1;
    let doomed = world.create(0, topicConfig(), doomedId(number));
    for (let step = 0; step < 120; step++) {
      const dice = random.fraction();
      if (dice < 0.35) asker.append(doomed);
      else if (dice < 0.45) asker.read(world, doomed);
      else if (dice < 0.55) {
        const promise = { lease: ownedMemory, acks: -1, timeoutMs: 30_000, apiVersion: 9 } as const;
        const done = ({ baseOffset, errorCode }: AppendOutcome): void => {
          if (errorCode === ErrorCode.NONE) kept.push(`${baseOffset}:n=${step}`);
        };
        const records = textBatch(`n=${step}`);
        other.append({ ...promise, records, origin: 'client' }, { ordered() {}, done });
      } else if (dice < 0.65) {
        world.partitions.delete(doomedId(number++));
        doomed = world.create(0, topicConfig(), doomedId(number));
      } else world.pass(random.pick([0, 0.05, 0.3, 3, 2_000]));
    }
    world.partitions.delete(doomedId(number));
    expect(asker.frames.usedSizeBytes).toBe(0);
    const isOver = random.chance(0.5);
    if (isOver) world.pass(1_000);
    if (isOver) expect(world.driver.uncommittedSizeBytes).toBe(0);
    // Requests for a deleted topic are answered in the same turn, or after the read of a file.
    if (isOver) expect(asker.answered).toBe(asker.asked);
    const told = [...kept];
    world.crash('power');
    const found = world.records(world.create(0, topicConfig(), OTHER_TOPIC_ID)).split(' ');
    expect(found).toEqual(expect.arrayContaining(told));
    expect([...asker.codes].sort()).toEqual(
      expect.arrayContaining(['append NONE', 'append UNKNOWN_TOPIC_OR_PARTITION', 'fetch NONE', 'list NONE']),
    );
  },
);
