/**
 * The records of reads on their way to the client. The consumer moves past them only when they have reached the client's
 * machine, and goes back if their connection later shows that the client has not read them.
 */
import { offsetsByKey, partitionKey } from '../../../client/admin/offsets';
import type { PartitionOffset } from '../../../client/consume/assignment';
import type { Snapshot } from '../../../client/consume/managed-consumer';
import type { Delivery } from '../../../http/api';

/**
 * How long a request waits for the response to an earlier read. A client may read in parallel, or may have given that
 * response up. In the first case, the end of this wait only repeats records.
 */
const SENDING_WAIT_MS = 1_000;

interface Response {
  /** The positions before and after its records, in the partitions that it moves. */
  readonly from: readonly PartitionOffset[];
  readonly to: readonly PartitionOffset[];
  sent: PromiseWithResolvers<void>;
  state: 'sending' | 'arrived' | 'confirmed' | 'lost';
}

export class Handover {
  /** Changes when the positions go back, which makes a read in progress stale. */
  rewindCount = 0;
  /** Only this response may still advance the positions. */
  #last: Response | null = null;

  /** @param seekIds  Returns the id of each partition's last seek. */
  constructor(private readonly seekIds: () => ReadonlyMap<string, string>) {}

  /** Whether the next read repeats the records of the last one. */
  get willRepeat(): boolean {
    return this.#last?.state === 'sending' || this.#last?.state === 'lost';
  }

  /** Returns the listener for the delivery of a response. @param next  The positions after its records. */
  begin(
    { advance, positions, rewind }: Snapshot,
    next: readonly PartitionOffset[],
  ): (delivery: Delivery) => void {
    const [before, after] = [offsetsByKey(positions), offsetsByKey(next)];
    const isMoved = (one: PartitionOffset): boolean =>
      before.get(partitionKey(one)) !== after.get(partitionKey(one));
    const [from, to] = [positions.filter(isMoved), next.filter(isMoved)];
    this.#last = { from, to, sent: Promise.withResolvers(), state: 'sending' };
    return this.#listenerOf(this.#last, advance, rewind);
  }

  #listenerOf(response: Response, advance: Snapshot['advance'], rewind: Snapshot['rewind']) {
    const seekIds = this.seekIds();
    const isUnsought = (one: PartitionOffset): boolean =>
      seekIds.get(partitionKey(one)) === this.seekIds().get(partitionKey(one));
    return (delivery: Delivery): void => {
      const isLast = response === this.#last;
      if (response.state === 'sending') {
        response.sent.resolve();
        if (!isLast || delivery === 'overdue') return;
        response.state = delivery;
        if (delivery === 'arrived') advance(response.to);
      } else if (
        response.state === 'arrived' &&
        (delivery === 'lost' || (delivery === 'overdue' && isLast))
      ) {
        response.state = delivery === 'lost' ? delivery : 'sending';
        response.sent = Promise.withResolvers();
        rewind(response.from.filter(isUnsought));
        this.rewindCount++;
        if (!isLast) this.#last = null;
      }
    };
  }

  /** Precedes whatever reads, moves or commits the positions. */
  async wait(): Promise<void> {
    if (this.#last?.state !== 'sending') return;
    const { promise, resolve } = this.#last.sent;
    const timer = setTimeout(resolve, SENDING_WAIT_MS);
    await promise;
    clearTimeout(timer);
  }

  /** After a read has begun or the client has sought, no earlier response advances the positions any more. */
  drop(): void {
    this.#last = null;
  }

  /** A client that commits a record of the last response has read it, whatever becomes of the connection. */
  noteCommit(offsets: readonly PartitionOffset[]): void {
    if (this.#last === null) return;
    const [from, to] = [offsetsByKey(this.#last.from), offsetsByKey(this.#last.to)];
    const isOfLast = (one: PartitionOffset): boolean =>
      one.offset > (from.get(partitionKey(one)) ?? one.offset) && one.offset <= to.get(partitionKey(one))!;
    if (this.#last.state === 'arrived' && offsets.some(isOfLast)) this.#last.state = 'confirmed';
  }
}
