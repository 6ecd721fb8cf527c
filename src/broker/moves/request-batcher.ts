import type { Host } from '../../host/host';

type Done = (hasSucceeded: boolean) => void;

/** Batches many partitions into one request at a time. The request for an item starts after the item was added. */
export class RequestBatcher<Item> {
  readonly #host: Pick<Host, 'endOfTurn'>;
  readonly #itemsMax: number;
  readonly #send: (items: readonly Item[], done: Done) => void;
  readonly #waiting: { readonly item: Item; readonly done: Done }[] = [];
  #isRunning = false;
  #isClosed = false;

  constructor(
    host: Pick<Host, 'endOfTurn'>,
    itemsMax: number,
    send: (items: readonly Item[], done: Done) => void,
  ) {
    this.#host = host;
    this.#itemsMax = itemsMax;
    this.#send = send;
  }

  /** `done` is called at the end of a turn, once everything in the response has been applied. */
  add(item: Item, done: Done): void {
    this.#waiting.push({ item, done });
    if (this.#isRunning) return;
    this.#isRunning = true;
    this.#host.endOfTurn(() => this.#next());
  }

  /** Pending items are never completed. */
  close(): void {
    this.#isClosed = true;
  }

  #next(): void {
    const round = this.#waiting.splice(0, this.#itemsMax);
    this.#isRunning = round.length > 0 && !this.#isClosed;
    if (!this.#isRunning) return;
    const respond = (hasSucceeded: boolean): void => {
      if (this.#isClosed) return;
      for (const { done } of round) done(hasSucceeded);
      this.#next();
    };
    this.#send(
      round.map(({ item }) => item),
      (hasSucceeded) => this.#host.endOfTurn(() => respond(hasSucceeded)),
    );
  }
}
