import type { Host } from '../host/host';

/** Time for which one connection may run handlers before the others get their turn. */
const TURN_US = 10_000;
/** What a request costs at least, including the work outside its handler. */
const REQUEST_US_MIN = 20;

/** Limits the requests that one connection starts in one turn of the event loop. */
export class TurnBudget {
  #spentUs = 0;

  /** @param resume  Called in a later turn if the budget ran out. */
  constructor(
    private readonly host: Pick<Host, 'endOfTurn'>,
    private readonly resume: () => void,
  ) {}

  get isSpent(): boolean {
    return this.#spentUs >= TURN_US;
  }

  /** The renewal is scheduled at half of the budget, so a client that sends little in each turn never waits for it. */
  spend(handlerUs: number): void {
    const isScheduled = this.#spentUs >= TURN_US / 2;
    this.#spentUs += Math.max(REQUEST_US_MIN, handlerUs);
    if (!isScheduled && this.#spentUs >= TURN_US / 2) this.host.endOfTurn(this.#renew);
  }

  readonly #renew = (): void => {
    const wasSpent = this.isSpent;
    this.#spentUs = 0;
    if (wasSpent) this.resume();
  };
}
