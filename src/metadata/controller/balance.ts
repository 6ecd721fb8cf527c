/** Plans replica and leader moves. Used by both the controller and the command line. */
import type { DiskSpace } from '../../../storage';
import { type RackedBroker, Racks } from '../racks';

export interface BalancedBroker extends RackedBroker {
  readonly isAlive: boolean;
  /** The broker is being drained, or has been down for too long. */
  readonly isLeaving: boolean;
  /** The broker keeps its replicas, but takes no others. */
  readonly isCordoned?: boolean | undefined;
  /** Absent or -1: unknown, and assumed to be enough. */
  readonly space?: DiskSpace | undefined;
}

export interface BalancedPartition {
  readonly name: string;
  readonly index: number;
  /** Preferred leader first. For a partition that is being reassigned, the target replicas. */
  readonly replicas: readonly number[];
  readonly sizeBytes: number;
  /** Client read and write traffic. */
  readonly bytesPerSecond: number;
  /** Brokers that a reassignment in progress is still adding. */
  readonly adding?: readonly number[] | undefined;
  /** Brokers that still have the replica, and need no room to keep it. */
  readonly removing?: readonly number[] | undefined;
  /** Default: all replicas. */
  readonly inSyncReplicas?: readonly number[];
  /** It has a leader, and no move in progress. */
  readonly isMovable: boolean;
}

export interface PlannedMove {
  readonly partition: BalancedPartition;
  readonly replicas: readonly number[];
}

export interface PlanOptions {
  /** false: only drains the leaving brokers. */
  readonly evens: boolean;
  readonly movesMax: number;
  /** Brokers count as balanced if they differ by at most this many empty partitions. */
  readonly slackCount: number;
  /** The desired replication factor of a partition. Default: its current one. */
  readonly factorOf?: (partition: BalancedPartition) => number;
}

/** Brokers count as balanced if they differ by at most this fraction of their mean. */
const TOLERANCE = 0.1;
/** Below these totals, bytes and traffic count for less: nothing should move for a few kilobytes. */
const SIZE_BYTES_MIN = 2 ** 28;
const BYTES_PER_SECOND_MIN = 2 ** 23;

const SPARE_BYTES_MAX = 2 ** 31;
const SPARE_SHARE = 1 / 4;

/** The part of a disk that planned moves leave free, for the writes of clients. */
export const spareBytesOf = ({ totalBytes }: DiskSpace): number =>
  Math.min(totalBytes * SPARE_SHARE, SPARE_BYTES_MAX);

interface Item {
  readonly partition: BalancedPartition;
  /** 1 for the partition, and its bytes and its traffic as multiples of the mean. */
  readonly weight: number;
  replicas: readonly number[];
}

/** Only `factorOf` changes the number of replicas. Balancing moves never make racks more crowded. */
export function planMoves(
  brokers: readonly BalancedBroker[],
  partitions: readonly BalancedPartition[],
  options: PlanOptions,
): readonly PlannedMove[] {
  const plan = new Plan(brokers, partitions, options);
  plan.resize();
  plan.evacuate();
  // While a broker is down for a restart, replicas moved now would only be moved back later.
  if (options.evens && brokers.every(({ isAlive, isLeaving }) => isAlive || isLeaving)) {
    plan.spreadOverRacks();
    plan.evenReplicas();
    plan.evenLeaders();
  }
  return plan.moves;
}

const replaced = (replicas: readonly number[], from: number, to: number): readonly number[] =>
  replicas.map((id) => (id === from ? to : id));

class Plan {
  readonly #brokers: ReadonlyMap<number, BalancedBroker>;
  /** Without the leaving brokers, whose replicas must not keep others out of a rack. */
  readonly #racks: Racks;
  readonly #options: PlanOptions;
  /** Heaviest first. */
  readonly #movable: readonly Item[];
  readonly #moved = new Set<Item>();
  /** Weights of all replicas and of the preferred leaders, for the brokers that can take more. */
  readonly #held = new Map<number, number>();
  readonly #led = new Map<number, number>();
  /** Bytes that each broker can still take. What leaves a broker is not counted: it is freed only later. */
  readonly #roomBytes = new Map<number, number>();

  constructor(
    brokers: readonly BalancedBroker[],
    partitions: readonly BalancedPartition[],
    options: PlanOptions,
  ) {
    this.#brokers = new Map(brokers.map((broker) => [broker.id, broker]));
    this.#racks = new Racks(brokers.filter(({ isLeaving }) => !isLeaving));
    this.#options = options;
    for (const { id } of brokers.filter(({ isAlive, isLeaving }) => isAlive && !isLeaving)) {
      this.#held.set(id, 0);
      this.#led.set(id, 0);
    }
    for (const { id, isCordoned, space } of brokers)
      if (isCordoned === true) this.#roomBytes.set(id, -1);
      else if (space !== undefined && space.totalBytes >= 0)
        this.#roomBytes.set(id, space.usableBytes - spareBytesOf(space));
    for (const { adding = [], sizeBytes } of partitions) this.#reserve(adding, sizeBytes);
    const meanOf = (field: 'sizeBytes' | 'bytesPerSecond', totalMin: number): number =>
      Math.max(
        totalMin,
        partitions.reduce((sum, one) => sum + one[field], 0),
      ) / partitions.length;
    const meanSize = meanOf('sizeBytes', SIZE_BYTES_MIN);
    const meanTraffic = meanOf('bytesPerSecond', BYTES_PER_SECOND_MIN);
    const items = partitions.map((partition) => ({
      partition,
      weight: 1 + partition.sizeBytes / meanSize + partition.bytesPerSecond / meanTraffic,
      replicas: partition.replicas,
    }));
    for (const item of items) this.#count(item, 1);
    this.#movable = items
      .filter(({ partition }) => partition.isMovable)
      .sort((left, right) => right.weight - left.weight);
  }

  get moves(): readonly PlannedMove[] {
    return [...this.#moved]
      .filter(({ partition, replicas }) => replicas.join() !== partition.replicas.join())
      .map(({ partition, replicas }) => ({ partition, replicas }));
  }

  /** Limited by the free space on live brokers. */
  resize(): void {
    const { factorOf } = this.#options;
    if (factorOf === undefined) return;
    for (const item of this.#movable) {
      if (this.#isFull) return;
      const factor = factorOf(item.partition);
      while (item.replicas.length > factor) this.#move(item, this.#bestWithOneLess(item));
      for (let count = item.replicas.length; count < factor; count++)
        this.#move(
          item,
          this.#best(item, (to) => [...item.replicas, to]),
        );
    }
  }

  /** A broker that is not listed was unregistered. */
  evacuate(): void {
    for (const item of this.#movable) {
      if (this.#isFull) return;
      for (const from of item.replicas) {
        if (this.#brokers.get(from)?.isLeaving !== false) this.#move(item, this.#bestWithout(item, from));
      }
    }
  }

  spreadOverRacks(): void {
    for (const item of this.#movable) {
      if (this.#isFull) return;
      if (this.#racks.crowding(item.replicas) === 0) continue;
      for (const from of [...item.replicas].reverse()) {
        const replicas = this.#bestWithout(item, from);
        if (this.#racks.crowding(replicas) < this.#racks.crowding(item.replicas)) this.#move(item, replicas);
      }
    }
  }

  evenReplicas(): void {
    this.#even(this.#held, (item, from, to) => {
      const { replicas } = item;
      if (!replicas.includes(from) || replicas.includes(to) || !this.#fits(item, to)) return null;
      const next = replaced(replicas, from, to);
      return this.#racks.crowding(next) > this.#racks.crowding(replicas) ? null : next;
    });
  }

  evenLeaders(): void {
    this.#even(this.#led, ({ replicas }, from, to) =>
      replicas[0] === from && replicas.includes(to) ? [to, ...replicas.filter((id) => id !== to)] : null,
    );
  }

  /** Each step narrows the gap between two brokers, so the loop terminates and no step is undone. */
  #even(
    weights: ReadonlyMap<number, number>,
    shift: (item: Item, from: number, to: number) => readonly number[] | null,
  ): void {
    const mean = [...weights.values()].reduce((sum, weight) => sum + weight, 0) / weights.size;
    const gapMin = Math.max(mean * TOLERANCE, this.#options.slackCount);
    const step = (): boolean => {
      const ascending = [...weights].sort(([, left], [, right]) => left - right);
      for (const [from, more] of [...ascending].reverse()) {
        for (const [to, less] of ascending) {
          const gap = more - less;
          if (gap <= gapMin) break;
          const item = this.#movable.find((one) => one.weight <= gap * 0.75 && shift(one, from, to) !== null);
          if (item === undefined) continue;
          this.#move(item, shift(item, from, to)!);
          return true;
        }
      }
      return false;
    };
    while (!this.#isFull && step());
  }

  get #isFull(): boolean {
    return this.#moved.size >= this.#options.movesMax;
  }

  /** Drops a replica that is down, leaving or behind; otherwise a follower in the most crowded rack. */
  #bestWithOneLess({ partition, replicas }: Item): readonly number[] {
    const choices = replicas.map((id, at) => ({
      next: replicas.filter((other) => other !== id),
      isSound: Number(this.#held.has(id) && partition.inSyncReplicas?.includes(id) !== false),
      isPreferred: Number(at === 0),
      weight: this.#held.get(id) ?? 0,
    }));
    return choices.sort(
      (left, right) =>
        left.isSound - right.isSound ||
        left.isPreferred - right.isPreferred ||
        this.#racks.crowding(left.next) - this.#racks.crowding(right.next) ||
        right.weight - left.weight,
    )[0]!.next;
  }

  #bestWithout(item: Item, from: number): readonly number[] {
    return this.#best(item, (to) => replaced(item.replicas, from, to));
  }

  /** In the least crowded rack, then on the emptiest broker; unchanged if every broker has a replica or no room. */
  #best(item: Item, withBroker: (to: number) => readonly number[]): readonly number[] {
    const { replicas } = item;
    const choices = [...this.#held]
      .filter(([to]) => !replicas.includes(to) && this.#fits(item, to))
      .map(([to, weight]) => ({ next: withBroker(to), weight }))
      .sort(
        (left, right) =>
          this.#racks.crowding(left.next) - this.#racks.crowding(right.next) || left.weight - right.weight,
      );
    return choices[0]?.next ?? replicas;
  }

  #fits({ partition }: Item, to: number): boolean {
    if (partition.removing?.includes(to) === true) return true;
    return partition.sizeBytes <= (this.#roomBytes.get(to) ?? Number.POSITIVE_INFINITY);
  }

  #reserve(brokerIds: readonly number[], sizeBytes: number): void {
    for (const id of brokerIds) {
      const roomBytes = this.#roomBytes.get(id);
      if (roomBytes !== undefined) this.#roomBytes.set(id, roomBytes - sizeBytes);
    }
  }

  #move(item: Item, replicas: readonly number[]): void {
    if (replicas === item.replicas) return;
    this.#reserve(
      replicas.filter((id) => !item.replicas.includes(id)),
      item.partition.sizeBytes,
    );
    this.#count(item, -1);
    item.replicas = replicas;
    this.#count(item, 1);
    this.#moved.add(item);
  }

  #count({ replicas, weight }: Item, sign: 1 | -1): void {
    const add = (weights: Map<number, number>, id: number): void => {
      if (weights.has(id)) weights.set(id, weights.get(id)! + sign * weight);
    };
    for (const id of replicas) add(this.#held, id);
    add(this.#led, replicas[0]!);
  }
}
