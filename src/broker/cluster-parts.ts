/** The parts that only a broker of a cluster has, and that exist before the metadata log opens. */

import type { Fitness } from '../cluster/fitness';
import type { BrokerServices } from '../handlers/common/handler';
import type { ReportedLag } from '../metadata/log/lag';
import { readUnappliedNodes } from '../metadata/log/unapplied-nodes';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import type { BoundListener } from '../server/server';
import type { BrokerCluster } from './cluster';
import { Generations } from './generations';
import { leaderRecorder } from './leader-events';
import { LinkAccess } from './links/link-access';
import type { BrokerPartsOptions } from './parts-options';
import { RemoteHighWatermarks } from './remote-high-watermarks';

export class ClusterParts {
  readonly cluster: BrokerCluster;
  readonly linkAccess: LinkAccess;
  readonly generations: Generations;
  readonly remoteHighWatermarks: RemoteHighWatermarks;
  readonly recordLeader: ReturnType<typeof leaderRecorder>;
  readonly #options: BrokerPartsOptions;

  constructor(
    options: BrokerPartsOptions,
    {
      cluster,
      fitness,
      lag,
      registry,
      services,
    }: {
      readonly cluster: BrokerCluster;
      readonly fitness: Fitness;
      readonly lag: ReportedLag;
      readonly registry: PartitionRegistry;
      readonly services: BrokerServices;
    },
  ) {
    const { driver, events, host, levels } = options;
    const logger = levels.named('cluster');
    const peers = cluster.links;
    this.#options = options;
    this.cluster = cluster;
    this.linkAccess = new LinkAccess({ ...options, cluster, logger });
    this.recordLeader = leaderRecorder(peers, events);
    this.generations = new Generations({
      host,
      peers,
      logger,
      commits: {
        load: (commits) => registry.knownCommits.load(commits),
        collect: () => registry.knownCommits.collect(registry.all()),
      },
      onRolledBack: () => registry.rollbackGuard!.begin(() => this.generations.caughtUp()),
    });
    driver.onWritten = this.generations.noteWrite;
    // First, so that a node announces its generation before it sends anything else.
    cluster.listen(this.generations);
    // Before the replicas, whose messages must not overtake its report.
    cluster.listen(lag);
    cluster.listen(fitness);
    cluster.listen(registry.peerListener);
    services.counters.links = peers.traffic;
    this.remoteHighWatermarks = new RemoteHighWatermarks({
      peers,
      partitions: registry,
      metadata: () => services.metadata,
    });
  }

  /** Finds, joins or founds the cluster. Resolves when the metadata log may be opened. */
  async join(listeners: readonly BoundListener[]): ReturnType<BrokerCluster['form']> {
    const { cluster, generations } = this;
    const { config, store } = this.#options;
    await new Promise<void>((resolve) => generations.load(resolve));
    const formed = await cluster.form(listeners);
    const found = store.log({ topicId: METADATA_TOPIC_ID, partition: 0 });
    const namesNoVoters = config.cluster?.voters.length === 0;
    if (found?.quarantine === null)
      cluster.meet(await new Promise((resolve) => readUnappliedNodes(found, namesNoVoters, resolve)));
    if (found !== undefined) await generations.whenWitnessed(cluster.links);
    return formed;
  }

  /** Announces the last generation of this process to the other brokers, unless the disk stalls. */
  leave(): Promise<void> {
    const { config, host } = this.#options;
    const { promise, resolve } = Promise.withResolvers<void>();
    const stall = host.monotonic.after(config.int('disk.stall.timeout.ms'), resolve);
    this.generations.announceLast(resolve);
    return promise.finally(() => stall.cancel());
  }
}
