/** Checks the state of all partitions by asking every broker. */
import { DescribeQuorumRequest, DescribeQuorumResponse } from '../../protocol';
import type { Cluster, ClusterView } from '../../src/client/cluster';
import type { Fleet } from '../support/fleet';
import { clusterAt, persist } from './clients';

const METADATA = '__cluster_metadata';
const LOOK_AGAIN_MS = 50;

export class Health {
  readonly #clusters: readonly Cluster[];
  readonly #fleet: Pick<Fleet, 'nodeIds'>;

  constructor(fleet: Pick<Fleet, 'nodeIds' | 'address'>) {
    this.#fleet = fleet;
    this.#clusters = fleet.nodeIds.map((nodeId) => clusterAt(fleet.address(nodeId)));
  }

  async close(): Promise<void> {
    for (const cluster of this.#clusters) await cluster.close();
  }

  /**
   * Resolves with null when every broker knows a leader for every partition, or with the
   * missing ones after the timeout.
   */
  led(withinMs: number): Promise<string | null> {
    return this.#until(withinMs, async () => {
      for (const view of await this.#views())
        for (const { name, partitions } of view.topics)
          for (const { index, leaderId } of partitions)
            if (leaderId < 0) return `${name}-${index} has no leader`;
      return null;
    });
  }

  /** The same for complete replicas of every partition, and caught-up voters of the metadata log. */
  whole(withinMs: number): Promise<string | null> {
    return this.#until(withinMs, async () => {
      const views = await this.#views();
      if (views.some(({ brokers }) => brokers.length < this.#fleet.nodeIds.length))
        return 'a broker is missed';
      for (const view of views)
        for (const { name, partitions } of view.topics)
          for (const { index, inSyncReplicas, replicas } of partitions)
            if (inSyncReplicas.length < replicas.length)
              return `${name}-${index} is in sync on ${inSyncReplicas}`;
      return this.#quorumLack();
    });
  }

  #views(): Promise<ClusterView[]> {
    return Promise.all(this.#clusters.map((cluster) => persist(() => cluster.describe(null))));
  }

  async #quorumLack(): Promise<string | null> {
    const response = await persist(async () =>
      (await this.#clusters[0]!.any()).send(
        { request: DescribeQuorumRequest, response: DescribeQuorumResponse },
        { topics: [{ topicName: METADATA, partitions: [{ partitionIndex: 0 }] }] },
      ),
    );
    const quorum = response.topics[0]?.partitions[0];
    if (quorum === undefined || quorum.errorCode !== 0) return 'the metadata has no leader';
    const { currentVoters, highWatermark, observers } = quorum;
    const abreast = currentVoters.filter(({ logEndOffset }) => logEndOffset >= highWatermark);
    if (abreast.length === this.#fleet.nodeIds.length && observers.length === 0) return null;
    return `${abreast.length} of ${currentVoters.length} voters have the metadata, ${observers.length} observe`;
  }

  async #until(withinMs: number, lack: () => Promise<string | null>): Promise<string | null> {
    const deadlineMs = performance.now() + withinMs;
    for (;;) {
      const found = await lack();
      if (found === null || performance.now() > deadlineMs) return found;
      await new Promise((over) => setTimeout(over, LOOK_AGAIN_MS));
    }
  }
}
