import type { Pace } from '../context';

/** Limit on parallel reads for one follower; they share the disk with the reads of clients. */
const READS_MAX = 4;
/** Above this many unsent bytes, the next read waits for the network, which may be slower than the disk. */
const UNSENT_SIZE_BYTES_MAX = 8 * 1024 * 1024;

/** See `Peers.whenRoom`. */
type WhenRoom = (nodeId: number, sizeBytesMax: number, run: () => void) => void;

/** Reads, and calls `over` when it has finished. */
type Read = (over: () => void) => void;

interface Lane {
  running: number;
  readonly waiting: Read[];
}

/**
 * Limits the reads of entries for followers that are behind, over all partitions of a broker: a few at a time
 * for each node, in the order of the requests, and no faster than the node receives them. Raft limits what is
 * in flight only for each partition. All partitions together would overflow the link to the node; the link
 * would be closed, and everything would be sent again.
 */
export class EntryReads {
  readonly #whenRoom: WhenRoom;
  readonly #lanes = new Map<number, Lane>();

  constructor(whenRoom: WhenRoom) {
    this.#whenRoom = whenRoom;
  }

  /** Calls `read` when a slot is free. Calling `over` releases the slot. */
  take(nodeId: number, read: Read): void {
    const lane = this.#lanes.get(nodeId) ?? { running: 0, waiting: [] };
    this.#lanes.set(nodeId, lane);
    lane.waiting.push(read);
    this.#next(nodeId, lane);
  }

  #next(nodeId: number, lane: Lane): void {
    if (lane.running === READS_MAX) return;
    const read = lane.waiting.shift();
    if (read === undefined) return;
    lane.running++;
    this.#whenRoom(nodeId, UNSENT_SIZE_BYTES_MAX, () =>
      read(() => {
        lane.running--;
        this.#next(nodeId, lane);
      }),
    );
  }
}

/** A read waits for its throttle first, so that a throttled read does not occupy a slot. */
export function paced(pace: Pace, reads: EntryReads): Pace {
  return (key, nodeId, read) =>
    pace(key, nodeId, (charge) =>
      reads.take(nodeId, (over) =>
        read((entries) => {
          charge(entries);
          over();
        }),
      ),
    );
}
