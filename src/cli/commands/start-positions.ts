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
import type { Cluster, Topic } from '../../client/cluster';
import type { Assigned } from '../../client/consume/group-member';
import type { Position } from '../../client/consume/reader';
import { tell } from './output';
import { offsetsAt } from './points';

const LOOK_UP_INTERVAL_MS = 250;
/** An election, as in a new topic, should end without a warning. */
const WARNING_DELAY_MS = 2_000;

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
  #warnAtMs = performance.now() + WARNING_DELAY_MS;

  constructor(cluster: Cluster, options: StartOptions, assigned: readonly Assigned[]) {
    this.#cluster = cluster;
    this.#options = options;
    this.#missing = assigned;
  }

  /**
   * Returns positions that no earlier call has returned. With `endsAtEnd`, the first call returns all or fails. Otherwise
   * a partition without a leader is left for a later call. @throws ResponseError, BrokerConnectionError
   */
  async find(): Promise<readonly Position[]> {
    if (this.#missing.length === 0 || performance.now() < this.#lookUpAtMs) return [];
    const cluster = this.#cluster;
    const { endsAtEnd, group, point } = this.#options;
    const committed = offsetsByKey(group === null ? [] : await committedOffsets(cluster, group));
    const positions: Position[] = [];
    const missing: Assigned[] = [];
    for (const { partitions, topic } of this.#missing) {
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
    this.#missing = missing;
    if (missing.length > 0) this.#postpone();
    return positions;
  }

  #postpone(): void {
    this.#cluster.rotate();
    this.#lookUpAtMs = performance.now() + LOOK_UP_INTERVAL_MS;
    if (performance.now() < this.#warnAtMs) return;
    this.#warnAtMs = Number.POSITIVE_INFINITY;
    const names = this.#missing.flatMap(({ partitions, topic }) =>
      partitions.map((partition) => partitionName({ topic, partition })),
    );
    tell(`pyralog: waiting for a leader of ${names.join(', ')}\n`);
  }
}
