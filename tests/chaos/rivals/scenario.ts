import type { SeededRandom } from '../../sim/random';
import type { Site } from '../exactly-once/applications';
import type { Client, Clients } from './clients';

export interface Setting extends Site {
  readonly clients: Clients;
  readonly programFolder: string;
  readonly random: SeededRandom;
  /** Until this returns false, a scenario continues even if it has done what it was asked for. */
  hasFaultsLeft(): boolean;
}

export interface Outcome {
  readonly summary: string;
  readonly problems: readonly string[];
}

export interface Scenario {
  /** Rises with each commit of its clients. */
  progress(): number | Promise<number>;
  run(): Promise<Outcome>;
}

/** Counts the errors that clients have reported. They show that the losers were refused, and by what. */
export class ErrorCounts {
  readonly #counts = new Map<string, number>();

  add(client: Client, message: string): void {
    // franz-go's messages continue with an explanation or an address.
    const key = `${client} ${/\b[A-Z]+_[A-Z_]+\b/.exec(message)?.[0] ?? message.split(/[:\d]/)[0]!.trim()}`;
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
  }

  toString(): string {
    return [...this.#counts.keys()]
      .sort()
      .map((key) => `\n    ${key}: ${this.#counts.get(key)}`)
      .join('');
  }
}
