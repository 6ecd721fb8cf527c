/**
 * A limit that principals share. One of them may use all of it, so a broker with a single user loses nothing. A reserve
 * above the limit is for the others: each may take half of what the rest leave, so none can lock the next one out.
 */

const RESERVE_FACTOR = 1.25;

export class Shares {
  #total = 0;
  readonly #byPrincipal = new Map<string, number>();

  constructor(readonly limit: () => number) {}

  get total(): number {
    return this.#total;
  }

  maybeTake(principal: string, amount = 1): boolean {
    const limit = this.limit();
    const own = this.#byPrincipal.get(principal) ?? 0;
    const leftByOthers = Math.ceil(limit * RESERVE_FACTOR) - (this.#total - own);
    const fits = this.#total + amount <= limit || own + amount <= Math.ceil(leftByOthers / 2);
    if (amount > 0 && !fits) return false;
    this.#total += amount;
    if (own + amount === 0) this.#byPrincipal.delete(principal);
    else this.#byPrincipal.set(principal, own + amount);
    return true;
  }

  release(principal: string, amount = 1): void {
    this.maybeTake(principal, -amount);
  }
}
