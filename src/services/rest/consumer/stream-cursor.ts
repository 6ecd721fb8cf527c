/**
 * Where the event stream of a consumer instance has got to. The client never acknowledges an event, so a stream does not
 * move the consumer's positions, which are what gets committed.
 *
 * An event's id is a list of `TAG:OFFSET`. A tag stands for a partition of one topic id since its last seek. So an id stays
 * valid through rebalances and in another instance, but neither overrides a seek nor applies to a topic that was created again.
 */
import { createHash } from 'node:crypto';
import { partitionKey } from '../../../client/admin/offsets';
import type { PartitionOffset } from '../../../client/consume/assignment';
import type { Snapshot } from '../../../client/consume/managed-consumer';
import { badRequest } from '../errors';
import { eventsOf } from './events';
import type { Page } from './page';

/** One read of an instance. */
export interface Reading {
  readonly from: readonly PartitionOffset[];
  /** Moves past the page, and prints it. */
  finish(page: Page): string;
}

const TAG_LENGTH = 8;

export class StreamCursor {
  /** By tag. A partition that is absent starts at the consumer's position. */
  #offsets: ReadonlyMap<string, number>;

  /** @throws RestError */
  constructor(
    readonly streamId: string | undefined,
    lastEventId = '',
  ) {
    const parts = lastEventId === '' ? [] : lastEventId.split(',');
    this.#offsets = new Map(
      parts.map((part) => {
        const [, tag, offset] = /^([\w-]+):(\d{1,15})$/.exec(part) ?? [];
        if (tag?.length !== TAG_LENGTH)
          throw badRequest("Last-Event-ID is not the id of an instance's event");
        return [tag, Number(offset)];
      }),
    );
  }

  /** Returns to the consumer's positions. */
  reset(): void {
    this.#offsets = new Map();
  }

  /** @param seekIds  By `partitionKey`, a unique text for the last seek. */
  begin(positions: Snapshot['positions'], seekIds: ReadonlyMap<string, string>): Reading {
    const tags = new Map(
      positions.map((position) => {
        const key = partitionKey(position);
        const hash = createHash('sha256').update(JSON.stringify([key, position.topicId, seekIds.get(key)]));
        return [key, hash.digest('base64url').slice(0, TAG_LENGTH)];
      }),
    );
    const tagOf = (position: PartitionOffset): string => tags.get(partitionKey(position))!;
    const idOf = (next: Iterable<PartitionOffset>): string =>
      Array.from(next, (position) => `${tagOf(position)}:${position.offset}`).join();
    const from = positions.map((one) => ({ ...one, offset: this.#offsets.get(tagOf(one)) ?? one.offset }));
    return {
      from,
      finish: (page) => {
        this.#offsets = new Map(page.positions.map((position) => [tagOf(position), position.offset]));
        return eventsOf(from, page, idOf);
      },
    };
  }
}
