/** Counts what has happened to each topic, from its records and from the logs of the brokers. */
import { nextOffsetOf } from '../../../protocol/batch';
import { logRanges, partitionKey } from '../../../src/client/admin/offsets';
import type { Cluster } from '../../../src/client/cluster';
import { fetchClassified } from '../../../src/client/consume/fetch-batches';
import type { Fleet } from '../../support/fleet';
import type { Payer } from './applications';
import { ALL_TOPICS, COMPACTED_TOPICS, TRANSACTIONAL_TOPICS, until } from './pipeline';
import { type Placement, placements } from './placement';

/** The topics to which each event must happen. */
const REQUIRED = {
  commits: TRANSACTIONAL_TOPICS,
  aborts: TRANSACTIONAL_TOPICS,
  compactions: COMPACTED_TOPICS,
  moves: ALL_TOPICS,
  rebuilds: ALL_TOPICS,
  // The copy of a rebuild ends between the first record of an aborted transaction and its marker.
  'cuts in an abort': ['payments', 'balances'],
} as const;

type Event = keyof typeof REQUIRED;

export class Events {
  /** Each list has the name of a topic once for each time that the event happened to it. */
  readonly #seen = { commits: [] as string[], aborts: [] as string[], moves: [] as string[] };
  readonly #scannedOffsets = new Map<string, number>();

  constructor(
    private readonly fleet: Fleet,
    private readonly cluster: Cluster,
    private readonly payer: Payer,
  ) {}

  noteMoves(finished: readonly Placement[]): void {
    this.#seen.moves.push(...finished.map(({ topic }) => topic));
  }

  /** Counts the markers since the last call, except those that were deleted meanwhile. */
  async scanMarkers(): Promise<void> {
    await until('the markers to be read', async () => {
      for (const placement of await placements(this.cluster))
        if (TRANSACTIONAL_TOPICS.includes(placement.topic) && !(await this.#maybeScan(placement)))
          return false;
      return true;
    });
  }

  async #maybeScan({ leaderId, partition, topic }: Placement): Promise<boolean> {
    const key = partitionKey({ topic, partition });
    const { endOffset, startOffset } = (await logRanges(this.cluster, [{ topic, partition }]))[0]!;
    let offset = Math.max(startOffset, this.#scannedOffsets.get(key) ?? 0);
    while (offset < endOffset) {
      const fetched = await fetchClassified(
        await this.cluster.broker(leaderId),
        { topic, partition, offset },
        1 << 20,
      );
      if (fetched === 'throttled' || fetched.batches.length === 0) return false;
      for (const { bytes, kind } of fetched.batches) {
        if (kind === 'commit' || kind === 'abort') this.#seen[`${kind}s`].push(topic);
        offset = nextOffsetOf(bytes, 0);
      }
      this.#scannedOffsets.set(key, offset);
    }
    return true;
  }

  #all(): Record<Event, readonly string[]> {
    const log = this.fleet.nodeIds.map((id) => this.fleet.logTail(id, Number.POSITIVE_INFINITY)).join('\n');
    const topicsOf = (matches: Iterable<RegExpMatchArray>): string[] =>
      [...matches].map(([, topic]) => topic!);
    const rebuilds = [...log.matchAll(/"([\w-]+)-(\d+) is rebuilt on node \d+, from offset \d+ to (\d+)/g)];
    const aborted = this.payer.abortedRanges();
    const isInAbort = ([, topic, index, cut]: RegExpMatchArray): boolean =>
      aborted.some(
        ({ firstOffset, lastOffset, partition }) =>
          partition === `${topic}-${index}` && firstOffset < Number(cut) && Number(cut) <= lastOffset + 1,
      );
    return {
      ...this.#seen,
      compactions: topicsOf(log.matchAll(/"([\w-]+)-\d+ is compacted up to/g)),
      rebuilds: topicsOf(rebuilds),
      'cuts in an abort': topicsOf(rebuilds.filter(isInAbort)),
    };
  }

  total(event: Event): number {
    return this.#all()[event].length;
  }

  /** By topic and event. */
  counts(): Record<string, Partial<Record<Event, number>>> {
    const all = this.#all();
    const rowOf = (topic: string) =>
      (Object.keys(REQUIRED) as Event[])
        .filter((event) => REQUIRED[event].some((name) => name === topic))
        .map((event) => [event, all[event].filter((name) => name === topic).length]);
    return Object.fromEntries(ALL_TOPICS.map((topic) => [topic, Object.fromEntries(rowOf(topic))]));
  }

  missing(): string[] {
    return Object.entries(this.counts()).flatMap(([topic, row]) =>
      Object.entries(row).flatMap(([event, count]) => (count === 0 ? [`${event} in ${topic}`] : [])),
    );
  }
}
