import { ErrorCode } from '../../../protocol';
import type { TurnQueue } from '../../host/turn-queue';
import { Deadline, type DeadlineWheel } from '../deadlines';
import type {
  ChangeListener,
  ChangeWatch,
  ExtensiblePark,
  FetchPosition,
  Isolation,
  Partition,
  Partitions,
} from '../types';

/**
 * A fetch that wakes reads all its partitions. One record can wake a hundred consumers of a thousand partitions, and
 * producers would wait for all of them. So fetches of many partitions wake a few in each turn of the event loop.
 */
export const WOKEN_PARTITIONS_PER_TURN = 1_000;
const FEW_PARTITIONS_MAX = 32;

/** The parked fetches of one partition, and the fetch sessions in which it is idle, as linked lists. */
export class Watchers {
  #first: Watcher | null = null;
  /** Only `IdleWatch` writes this. It is a field, because every turn of a partition reads it. */
  firstIdle: IdleWatch | null = null;

  /** See `Partition.watchOnce`. A listener may add a watcher for its parked fetch. */
  endIdle(): void {
    while (this.firstIdle !== null) this.firstIdle.trigger();
  }

  get first(): Watcher | null {
    return this.#first;
  }

  /**
   * The batches of [fromOffset, toOffset) became readable: `sizeBytes` bytes. `woken` collects the fetches
   * that are due.
   */
  grew(
    isolation: Isolation,
    fromOffset: number,
    toOffset: number,
    sizeBytes: number,
    woken: FetchPark[],
  ): void {
    for (let watcher = this.#first; watcher !== null; watcher = watcher.next) {
      const { park, offset } = watcher;
      if (park.isolation !== isolation || offset >= toOffset || park.isWoken) continue;
      // The fetch begins within the new batches, so fewer bytes count for it. Half is a guess; waking too
      // early does no harm.
      watcher.count(offset > fromOffset ? Math.max(1, Math.floor(sizeBytes / 2)) : sizeBytes);
      if (park.missingSizeBytes <= 0) wakeLater(park, woken);
    }
  }

  /** Every fetch has to check the partition again. */
  changed(woken: FetchPark[]): void {
    this.endIdle();
    for (let watcher = this.#first; watcher !== null; watcher = watcher.next) wakeLater(watcher.park, woken);
  }

  /** The log now starts at `startOffset`. */
  startMoved(startOffset: number, woken: FetchPark[]): void {
    this.endIdle();
    for (let watcher = this.#first; watcher !== null; watcher = watcher.next) {
      if (watcher.offset < startOffset) wakeLater(watcher.park, woken);
    }
  }

  add(watcher: Watcher): void {
    watcher.next = this.#first;
    if (this.#first !== null) this.#first.previous = watcher;
    this.#first = watcher;
  }

  remove(watcher: Watcher): void {
    if (watcher.previous === null) this.#first = watcher.next;
    else watcher.previous.next = watcher.next;
    if (watcher.next !== null) watcher.next.previous = watcher.previous;
  }
}

function wakeLater(park: FetchPark, woken: FetchPark[]): void {
  if (park.isWoken) return;
  park.isWoken = true;
  woken.push(park);
}

/** One partition of one parked fetch. */
class Watcher {
  previous: Watcher | null = null;
  next: Watcher | null = null;

  constructor(
    readonly park: FetchPark,
    readonly watchers: Watchers,
    readonly offset: number,
    /** How many more bytes of this partition count for the fetch. */
    private roomBytes: number,
  ) {}

  count(sizeBytes: number): void {
    const countedBytes = Math.min(sizeBytes, this.roomBytes);
    this.roomBytes -= countedBytes;
    this.park.missingSizeBytes -= countedBytes;
  }
}

/** A partition in which fetches can be parked. */
export interface Watched extends Partition {
  readonly watchers: Watchers;
}

/** See `Partition.watchOnce`. */
export class IdleWatch implements ChangeWatch {
  private previous: IdleWatch | null = null;
  next: IdleWatch | null;
  private countedFetches: number;

  constructor(
    private readonly partition: Watched,
    private readonly listener: ChangeListener,
  ) {
    const { watchers } = partition;
    this.next = watchers.firstIdle;
    if (this.next !== null) this.next.previous = this;
    watchers.firstIdle = this;
    this.countedFetches = listener.fetchCount;
  }

  /** As in Kafka, a fetch counts for each partition of its session. */
  countFetches(): void {
    const { fetchCount } = this.listener;
    this.partition.traffic.fetchRequests += fetchCount - this.countedFetches;
    this.countedFetches = fetchCount;
  }

  trigger(): void {
    this.countFetches();
    if (this.previous === null) this.partition.watchers.firstIdle = this.next;
    else this.previous.next = this.next;
    if (this.next !== null) this.next.previous = this.previous;
    this.listener.onChange(this.partition);
  }
}

/** A fetch that waits for min_bytes. It is woken once. */
export class FetchPark extends Deadline implements ExtensiblePark {
  /** It is in a list of fetches to wake, or was woken or cancelled. */
  isWoken = false;
  readonly #watchers: Watcher[] = [];
  #wake: (() => void) | null;

  constructor(
    readonly wheel: DeadlineWheel,
    private readonly turns: TurnQueue,
    readonly isolation: Isolation,
    public missingSizeBytes: number,
    wake: () => void,
  ) {
    super();
    this.#wake = wake;
  }

  add({ partition, offset, sizeBytesMax = Number.POSITIVE_INFINITY }: FetchPosition): void {
    if (this.#wake === null) return;
    const { watchers } = partition as Watched;
    const watcher = new Watcher(this, watchers, offset, sizeBytesMax);
    watcher.count(partition.readableSizeBytes(offset, this.isolation));
    watchers.add(watcher);
    this.#watchers.push(watcher);
  }

  cancel(): void {
    this.#leave();
    this.#wake = null;
  }

  override onDeadline(): void {
    this.wake();
  }

  wake(): void {
    const partitionCount = this.#watchers.length;
    if (partitionCount <= FEW_PARTITIONS_MAX) return this.wakeNow();
    this.isWoken = true;
    this.wheel.remove(this);
    this.turns.run(partitionCount, () => this.wakeNow());
  }

  wakeNow(): void {
    this.#leave();
    const wake = this.#wake;
    this.#wake = null;
    wake?.();
  }

  #leave(): void {
    this.isWoken = true;
    this.wheel.remove(this);
    for (const watcher of this.#watchers) watcher.watchers.remove(watcher);
    this.#watchers.length = 0;
  }
}

/** The replica has handed over its leadership, and wakes its fetches when it knows the next leader. Earlier, clients would back off. */
export const awaitsSuccessor = (partition: Pick<Partition, 'isHandingOver' | 'isLeader'>): boolean =>
  partition.isHandingOver && !partition.isLeader;

/**
 * See `Partitions.parkFetch`. A fetch that is due, or that would get an error, is woken before this returns.
 */
export function parkFetch(
  wheel: DeadlineWheel,
  turns: TurnQueue,
  request: Parameters<Partitions['parkFetch']>[0],
  wake: () => void,
): ExtensiblePark {
  const { positions, isolation, sizeBytesMin, waitMs, readsFollowers } = request;
  let hasNews = waitMs <= 0;
  for (const { partition, offset } of positions) {
    const refusal = readsFollowers === true ? partition.checkReplica(-1) : partition.checkLeader(-1);
    hasNews ||= refusal !== ErrorCode.NONE && !awaitsSuccessor(partition);
    hasNews ||= offset < partition.startOffset || offset > partition.endOffset;
  }
  const park = new FetchPark(wheel, turns, isolation, sizeBytesMin, wake);
  if (!hasNews) for (const position of positions) park.add(position);
  if (hasNews || park.missingSizeBytes <= 0) park.wakeNow();
  else wheel.add(park, waitMs);
  return park;
}
