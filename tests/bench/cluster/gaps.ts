/** The one measure for crashes, stops and restarts: the longest time for which a partition gets no acknowledgement. */
import { median } from '../../support/statistics';
import { figure } from '../figure';

export interface Timeline {
  /** When the load began and ended, in Unix time. */
  readonly startMs: number;
  readonly endMs: number;
  /** For each partition, the times of its acknowledgements since `startMs`, in ascending order. */
  readonly ackMs: readonly (readonly number[])[];
}

/**
 * For each partition, the longest gap that ends after `fromMs` and no later than `toMs`, or that spans all of that time.
 * The waits before the first acknowledgement and after the last one count too.
 */
export function longestGaps({ ackMs, endMs, startMs }: Timeline, fromMs: number, toMs: number): number[] {
  return ackMs.map((times) => {
    let longestMs = 0;
    let previousMs = startMs;
    for (const atMs of [...times.map((ms) => startMs + ms), endMs]) {
      if (atMs > fromMs && (atMs <= toMs || previousMs <= fromMs))
        longestMs = Math.max(longestMs, atMs - previousMs);
      previousMs = atMs;
    }
    return longestMs;
  });
}

const COLUMNS = ["the broker's median partition", 'its slowest partition', 'slowest other partition'];

/** A Markdown table with the median and the range over the rounds. */
export class GapTable {
  readonly #titles: readonly string[];
  readonly #rounds = new Map<string, number[][]>();

  constructor(titles: readonly string[]) {
    this.#titles = titles;
  }

  /** @param isLed  For each partition, whether the broker that is ended led it. */
  add(labels: readonly string[], gapsMs: readonly number[], isLed: readonly boolean[]): void {
    const led = gapsMs.filter((_, index) => isLed[index]);
    const round = [
      median(led),
      Math.max(0, ...led),
      Math.max(0, ...gapsMs.filter((_, index) => !isLed[index])),
    ];
    const key = labels.join(' | ');
    this.#rounds.set(key, [...(this.#rounds.get(key) ?? []), round]);
    console.error(`${labels.join(', ')}: ${cells([round]).join(', ')}`);
  }

  toString(): string {
    const rows = [
      [...this.#titles, ...COLUMNS],
      [...this.#titles.map(() => '---'), ...COLUMNS.map(() => '--:')],
      ...[...this.#rounds].map(([key, rounds]) => [key, ...cells(rounds)]),
    ];
    return rows.map((row) => `| ${row.join(' | ')} |`).join('\n');
  }
}

function cells(rounds: readonly (readonly number[])[]): string[] {
  return COLUMNS.map((_, column) => {
    const values = rounds.map((round) => round[column]!);
    const range = ` (${figure(Math.min(...values))} to ${figure(Math.max(...values))})`;
    return `${figure(median(values))} ms${values.length > 1 ? range : ''}`;
  });
}
