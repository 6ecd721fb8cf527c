/** Runs this broker's part of every mirror that is not promoted yet. See docs/guides/mirror.md. */

import type { MirrorContext } from '../../../broker/mirrors';
import type { Cluster } from '../../../client/cluster';
import { MIRROR_GENERATION, MIRROR_RESOURCE_TYPE, MIRROR_STATE } from '../../../config/mirror-config';
import { neededSettings } from '../../../config/topic-config';
import type { TopicImage } from '../../../metadata/types';
import type { MirrorMetrics } from '../../../telemetry/mirrors';
import { CopyError } from '../../common/errors';
import { NEEDED_COMMAND, PARTITION_STATUS, SYNC_STATUS, TOPIC_STATUS } from '../../common/status';
import { sourceClient } from './clients';
import { Definition } from './definition';
import type { LastSeen } from './group-sync';
import { LedPartitions } from './led-partitions';
import { problemOf } from './problems';
import { Supervisor } from './supervisor';
import { Timers } from './timers';

const versionOf = (settings: ReadonlyMap<string, string>): string =>
  `${settings.get(MIRROR_STATE)} ${settings.get(MIRROR_GENERATION)}`;

const CAP = 'log.total.retention.bytes';

/** What the size cap of this broker counts of the topics once they are promoted. */
const cappedBytes = ({ replicaOf }: MirrorContext, topics: Iterable<TopicImage>): number =>
  [...topics]
    .flatMap(({ id, partitions }) => partitions.flatMap(({ index }) => replicaOf(id, index) ?? []))
    .filter(({ config }) => config.cleanupPolicies.delete && config.unlimitedRetention !== 'own')
    .reduce((sum, { log }) => sum + log.sizeBytes, 0);

/** One mirror, for as long as its settings and its state stay the same. */
class RunningMirror {
  readonly definition: Definition;
  readonly version: string;
  readonly #timers: Timers;
  readonly #source: Cluster | Error;
  readonly #partitions: LedPartitions;
  readonly #supervisor: Supervisor;

  constructor(
    private readonly context: MirrorContext,
    name: string,
    readonly lastSeen: LastSeen,
  ) {
    this.definition = new Definition(name, context.services.metadata);
    this.version = versionOf(this.definition.settings);
    this.#timers = new Timers(context.services.host.monotonic);
    try {
      this.#source = sourceClient(context, name, this.definition.settings, this.#timers);
    } catch (error) {
      this.#source = new CopyError(problemOf(error));
    }
    this.#partitions = new LedPartitions(context, this.definition, this.#source, this.#timers);
    this.#supervisor = new Supervisor(context, this.definition, this.#source, this.#timers, lastSeen);
  }

  *status(): Generator<readonly [string, string]> {
    const sync = this.#supervisor.status;
    if (sync !== null) yield [SYNC_STATUS, JSON.stringify(sync)];
    const { config, metadata, nodeId } = this.context.services;
    for (const { configs, name, partitions } of this.definition.topics) {
      yield [TOPIC_STATUS + name, String(partitions.length)];
      const needed = neededSettings(configs, config).join(' --set ');
      if (needed !== '') yield [NEEDED_COMMAND + name, `pyralog topic alter TOPICS --set ${needed}`];
    }
    const isCapped = config.int(CAP) >= 0 && cappedBytes(this.context, this.definition.topics) > 0;
    const sizeBytes = isCapped ? cappedBytes(this.context, metadata.image.topicsById.values()) : -1;
    const command = `kafka-configs --bootstrap-server HOST:PORT --entity-type brokers --entity-name ${nodeId} --alter --add-config ${CAP}=${Math.ceil(1.1 * sizeBytes)}`;
    if (sizeBytes > config.int(CAP)) yield [`${NEEDED_COMMAND}@${nodeId}`, command];
    for (const [name, status] of this.#partitions.statuses())
      yield [PARTITION_STATUS + name, JSON.stringify(status)];
  }

  metrics(): MirrorMetrics {
    const { errorCount, problemCount } = this.#supervisor;
    return {
      mirror: this.definition.name,
      errorCount,
      problemCount,
      partitions: [...this.#partitions.metrics()],
    };
  }

  close(): void {
    this.#timers.close();
    this.#partitions.close();
    this.#supervisor.close();
    if (!(this.#source instanceof Error)) this.#source.destroy();
  }
}

export class Mirrors {
  readonly #running = new Map<string, RunningMirror>();

  constructor(private readonly context: MirrorContext) {}

  /** Call it whenever the settings of a mirror have changed. */
  update(): void {
    const before = new Map(this.#running);
    for (const [name, mirror] of before) {
      if (versionOf(mirror.definition.settings) === mirror.version) continue;
      mirror.close();
      this.#running.delete(name);
    }
    for (const { configs, name, type } of this.context.services.metadata.image.resources.values()) {
      if (
        type !== MIRROR_RESOURCE_TYPE ||
        configs.get(MIRROR_STATE) === 'promoted' ||
        this.#running.has(name)
      )
        continue;
      this.#running.set(
        name,
        new RunningMirror(
          this.context,
          name,
          before.get(name)?.lastSeen ?? { groups: [], copied: new Map() },
        ),
      );
    }
  }

  statusOf(name: string): Iterable<readonly [string, string]> {
    return this.#running.get(name)?.status() ?? [];
  }

  metrics(): readonly MirrorMetrics[] {
    return Array.from(this.#running.values(), (mirror) => mirror.metrics());
  }

  close(): void {
    for (const mirror of this.#running.values()) mirror.close();
    this.#running.clear();
  }
}
