/** Counts what really happened in a run, as opposed to what its plan allowed. */
import { EVENTS, FEATURES, type Feature, type RareEvent } from './features';

type Counts = Readonly<Record<string, number>>;

const PAIRS = FEATURES.flatMap((one, at) => FEATURES.slice(0, at).map((other) => [one, other] as const));
const SEARCHED_SEEDS_MAX = 100_000;

const pairKey = (one: Feature, other: Feature): string => [one, other].sort().join(' + ');

export class Coverage {
  /** The replicas whose log was replaced by a copy, as `TOPIC-INDEX on NODE`. */
  readonly rebuilt = new Set<string>();
  readonly #byPartition = new Map<string, Set<Feature>>();
  readonly #everywhere = new Set<Feature>();
  readonly #events: Record<string, number> = {};

  /** The feature had an effect on the partition, which is named `TOPIC-INDEX`, or with null on the whole cluster. */
  acted(feature: Feature, partition: string | null): void {
    if (partition === null) return void this.#everywhere.add(feature);
    const features = this.#byPartition.get(partition);
    if (features === undefined) this.#byPartition.set(partition, new Set([feature]));
    else features.add(feature);
  }

  occurred(event: RareEvent): void {
    this.#events[event] = (this.#events[event] ?? 0) + 1;
  }

  /** The events, and for each pair of features the number of partitions on which both acted. */
  counts(): Counts {
    const counts = { ...this.#events };
    for (const own of this.#byPartition.values()) {
      const features = new Set([...own, ...this.#everywhere]);
      for (const one of features) {
        for (const other of features)
          if (one <= other) counts[pairKey(one, other)] = (counts[pairKey(one, other)] ?? 0) + 1;
      }
    }
    return counts;
  }
}

/** The pairs and events that the summed counts of many runs lack. Every pair is possible. */
export function coverageGaps(counts: Counts): readonly string[] {
  return [...PAIRS.map(([one, other]) => pairKey(one, other)), ...EVENTS].filter((key) => !counts[key]);
}

/** Yields each seed whose plan has a pair of features that `counts` lacks at that moment. Two rare ones may not meet by chance. */
export function* seedsForGaps(
  counts: Counts,
  first: number,
  featuresOf: (seed: number) => readonly Feature[],
): Generator<number> {
  let open = PAIRS;
  for (let seed = first; seed < first + SEARCHED_SEEDS_MAX; seed++) {
    open = open.filter(([one, other]) => !counts[pairKey(one, other)]);
    if (open.length === 0) return;
    const features = featuresOf(seed);
    if (open.some((pair) => pair.every((feature) => features.includes(feature)))) yield seed;
  }
}

/** A triangle whose columns are numbered like its rows; the diagonal counts each feature alone. */
export function coverageTable(counts: Counts): readonly string[] {
  const cell = (count = 0): string => String(count).padStart(6);
  const row = (label: string, cells: readonly (number | undefined)[]): string =>
    label.padEnd(25) + cells.map(cell).join('');
  return [
    row(
      'partitions with both',
      FEATURES.map((_, at) => at + 1),
    ),
    ...FEATURES.map((one, at) =>
      row(
        `${at + 1} ${one}`,
        FEATURES.slice(0, at + 1).map((other) => counts[pairKey(one, other)]),
      ),
    ),
    ...EVENTS.map((event) => `${cell(counts[event])}  ${event}`),
  ];
}
