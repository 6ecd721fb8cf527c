/**
 * The state of a random walk: topics, members, generations, producers and offsets, all from Kafka's answers.
 * Moves choose from it what to ask for.
 */
import { bucketOf, stringHash } from '../../../src/coordinator/group/assignors/hash-order';
import type { SeededRandom } from '../../sim/random';
import { apiNamed, type Result, valueAt } from '../side';

export interface Partition {
  readonly topic: Topic;
  readonly index: number;
  startOffset: number;
  endOffset: number;
}

export interface Topic {
  readonly name: string;
  readonly partitions: Partition[];
  readonly isCompacted: boolean;
  /** The broker compresses the records; sizes may differ, so reads have no size limit. */
  readonly isRecompressed: boolean;
  /**
   * Records have old timestamps and can be searched by them. Topics with transactions have present ones only:
   * timestamps far apart make Kafka roll segments, and its answers end with a segment.
   */
  readonly isDated: boolean;
  /** Producers with an open transaction in this topic, which is not deleted meanwhile. */
  readonly openBy: Set<unknown>;
}

export interface Member {
  /** Name of its connection, and of the variable with its member id. */
  readonly client: string;
  id: string;
  readonly instance: string | null;
}

export interface Group {
  readonly name: string;
  readonly topic: Topic;
  /** The leader is first. */
  readonly members: Member[];
  generation: string;
  /** Topics with committed offsets. */
  readonly committed: Set<Topic>;
}

export interface ConsumerMember {
  readonly id: string;
  readonly instance: string | null;
  epoch: number;
  /** Partitions of the group's topic. */
  owned: readonly number[];
}

/** A group whose partitions the broker assigns. */
export interface ConsumerGroup {
  readonly name: string;
  /** Also the name of the variable with its id. */
  readonly topic: string;
  readonly partitionCount: number;
  readonly assignor: string;
  readonly members: ConsumerMember[];
}

export interface StreamsMember {
  readonly id: string;
  readonly instance: string | null;
  process: string;
  epoch: number;
  endpointsEpoch: number;
  /** The fields of its last assignment, as it reports them. */
  tasks: string;
  /** It left for a while. */
  isAway: boolean;
}

/** A group whose tasks the broker assigns. */
export interface StreamsGroup {
  readonly name: string;
  /** What it reads; its own topics have the same beginning and as many partitions. */
  readonly topic: string;
  readonly taskCount: number;
  readonly topology: string;
  readonly members: StreamsMember[];
}

export interface ShareMember {
  /** Also the name of its connection. */
  readonly id: string;
  sessionEpoch: number;
  readonly held: { readonly firstOffset: number; readonly lastOffset: number }[];
}

export interface ShareGroup {
  readonly members: readonly ShareMember[];
}

export interface FetchSession {
  readonly id: string;
  readonly version: string;
  epoch: number;
  readonly held: Set<Partition>;
}

/** Kafka's answer to one step. */
export interface Reply {
  /** There is an answer, without an error in it. */
  readonly isWell: boolean;
  at(path: string): unknown;
}

export class World {
  readonly topics: Topic[] = [];
  readonly groups: Group[] = [];
  readonly consumerGroups: ConsumerGroup[] = [];
  readonly streamsGroups: StreamsGroup[] = [];
  shareGroup: ShareGroup | null = null;
  readonly sessions: FetchSession[] = [];
  readonly #names = new Map<string, number>();

  constructor(
    readonly random: SeededRandom,
    /** Runs a line of the scenario language against both brokers and returns Kafka's result. */
    readonly run: (line: string) => Promise<Result | null>,
  ) {}

  async request(line: string): Promise<Reply> {
    const result = await this.run(line);
    return {
      isWell: result !== null && result.outcome === 'answer' && [...result.codes].every((code) => code === 0),
      at: (path) => valueAt(result?.answer, path),
    };
  }

  /** Returns `t1`, `t2`, ... */
  fresh(letter: string): string {
    const number = (this.#names.get(letter) ?? 0) + 1;
    this.#names.set(letter, number);
    return `${letter}${number}`;
  }

  /**
   * A fresh member id that shares no hash bucket with another member. Kafka's order within a bucket depends on the
   * history of its member table, and decides ties of the assignors.
   */
  freshMember(letters: string, members: readonly { readonly id: string }[]): string {
    const bucket = (id: string): number => bucketOf(stringHash(id));
    for (;;) {
      const id = this.fresh(letters);
      if (members.every((member) => bucket(member.id) !== bucket(id))) return id;
    }
  }

  /** Any version of Kafka 4 within the bounds. */
  version(api: string, least = 0, most = 99): string {
    const [low, high] = apiNamed(api).current;
    return `v${this.random.between(Math.max(low, least), Math.min(high, most))}`;
  }

  pick<T>(choices: readonly T[]): T | null {
    return choices.length === 0 ? null : this.random.pick(choices);
  }

  /** One or two of them. */
  pickSome<T>(choices: readonly T[]): readonly T[] {
    const first = this.random.pick(choices);
    const second = this.random.pick(choices);
    return first === second || this.random.chance(0.5) ? [first] : [first, second];
  }

  /** Usually `right`, sometimes one of `wrong`. */
  mostly<T>(right: T, wrong: readonly T[], chanceOfWrong = 0.15): T {
    return this.random.chance(chanceOfWrong) ? this.random.pick(wrong) : right;
  }
}

export interface Move {
  /** Relative frequency. */
  readonly weight: number;
  /** Does nothing if the world has no fitting object. */
  readonly go: (world: World) => Promise<void>;
}
