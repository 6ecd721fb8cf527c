/** Finds where a consumer starts in each of its partitions. */
import { committedOffsets } from '../../client/admin/groups';
import {
  availableOffsets,
  latestTimestamp,
  listOffsets,
  offsetsByKey,
  partitionKey,
  partitionName,
} from '../../client/admin/offsets';
import type { Point } from '../../client/admin/points';
import { type Cluster, pause, type Topic } from '../../client/cluster';
import type { Assigned } from '../../client/consume/group-member';
import type { Position } from '../../client/consume/reader';
import { tell } from './output';
import { offsetsAt } from './points';

const LOOK_UP_INTERVAL_MS = 250;
/** A position such as `end` is looked up directly after an election, as in a new topic, so that no record is missed. */
export const ELECTION_WAIT_MS = 2_000;
const ELECTION_POLL_MS = 20;

interface StartOptions {
  readonly group: string | null;
  readonly point: Point;
  readonly endsAtEnd: boolean;
}

export class StartPositions {
  readonly #cluster: Cluster;
  readonly #options: StartOptions;
  #missing: readonly Assigned[];
  #lookUpAtMs = 0;
  readonly #electionEndMs = performance.now() + ELECTION_WAIT_MS;
  #hasWarned = false;

  constructor(cluster: Cluster, options: StartOptions, assigned: readonly Assigned[]) {
    this.#cluster = cluster;
    this.#options = options;
    this.#missing = assigned;
  }

  /**
   * Returns positions that no earlier call has returned. With `endsAtEnd`, the first call returns all or fails. Otherwise
   * a partition that gets no leader soon is left for a later call. @throws ResponseError, BrokerConnectionError
   */
  async find(): Promise<readonly Position[]> {
    if (this.#missing.length === 0 || performance.now() < this.#lookUpAtMs) return [];
    let { missing, positions } = await this.#lookUp(this.#missing);
    while (missing.length > 0 && performance.now() < this.#electionEndMs) {
      await pause(ELECTION_POLL_MS);
      const more = await this.#lookUp(missing);
      positions = [...positions, ...more.positions];
      missing = more.missing;
    }
    this.#missing = missing;
    if (missing.length > 0) this.#postpone();
    return positions;
  }

  async #lookUp(wanted: readonly Assigned[]): Promise<{ positions: Position[]; missing: Assigned[] }> {
    const cluster = this.#cluster;
    const { endsAtEnd, group, point } = this.#options;
    const committed = offsetsByKey(group === null ? [] : await committedOffsets(cluster, group));
    const positions: Position[] = [];
    const missing: Assigned[] = [];
    for (const { partitions, topic } of wanted) {
      const lookUp = async (described: Topic) => ({
        defaults: await offsetsAt(
          cluster,
          described,
          point,
          partitions,
          endsAtEnd ? undefined : availableOffsets,
        ),
        ends: endsAtEnd ? await listOffsets(cluster, described, latestTimestamp, partitions) : null,
      });
      const { defaults, ends } = await cluster.retryingOn(topic, lookUp, endsAtEnd ? partitions : []);
      for (const partition of partitions.filter((index) => defaults.has(index))) {
        const offset = committed.get(partitionKey({ topic, partition })) ?? defaults.get(partition)!;
        positions.push({ topic, partition, offset, endOffset: ends?.get(partition) ?? null });
      }
      const others = partitions.filter((index) => !defaults.has(index));
      if (others.length > 0) missing.push({ topic, partitions: others });
    }
    return { positions, missing };
  }

  #postpone(): void {
    this.#cluster.rotate();
    this.#lookUpAtMs = performance.now() + LOOK_UP_INTERVAL_MS;
    if (this.#hasWarned) return;
    this.#hasWarned = true;
    const names = this.#missing.flatMap(({ partitions, topic }) =>
      partitions.map((partition) => partitionName({ topic, partition })),
    );
    tell(`pyralog: waiting for a leader of ${names.join(', ')}\n`);
  }
}
