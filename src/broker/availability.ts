/** Partition problems across the cluster. Replica faults are known only to their brokers, so those are queried. */

import { inOrder } from '../base/in-order';
import { json, noBody, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import type { BrokerConfig } from '../config/broker-config';
import { integerValue } from '../config/keys';
import {
  diagnose,
  type PartitionProblem,
  type PartitionState,
  recoversByItself,
} from '../metadata/availability';
import { undrained } from '../metadata/controller/placement';
import { Racks } from '../metadata/racks';
import { originOf } from '../metadata/transitions';
import type { Metadata, PartitionImage, TopicImage } from '../metadata/types';
import type { PartitionRegistry } from '../partition/hosted/partitions';
import type { ReplicaFault } from '../partition/types';
import { cannotWrite, type FitnessView } from '../telemetry/unfit-reasons';

export interface AvailabilityOptions {
  readonly config: BrokerConfig;
  readonly fitness: FitnessView;
  /** null: a single broker. */
  readonly peers: Pick<Peers, 'request' | 'onRequest' | 'peer' | 'peers'> | null;
  readonly registry: Pick<PartitionRegistry, 'all' | 'get'>;
  readonly metadata: () => Pick<Metadata, 'image' | 'leadership'>;
}

/** Lists the faults of the receiver's replicas, for health checks and metrics. */
const faultsCall = peerCall({
  name: 'partition.faults',
  request: noBody,
  response: json<readonly (readonly [key: string, fault: ReplicaFault])[]>(),
});

/** A health check or a scrape does not wait longer for a broker that hangs. */
const REQUEST_TIMEOUT_MS = 500;

export const keyOf = (topicId: string, index: number): string => `${topicId}/${index}`;

export class Availability {
  readonly #options: AvailabilityOptions;
  /** By node id, as of the last refresh. */
  readonly #faults = new Map<number, ReadonlyMap<string, ReplicaFault>>();

  constructor(options: AvailabilityOptions) {
    this.#options = options;
    faultsCall.handle(options.peers, (_request, respond) => {
      const rows = [...options.registry.all()].flatMap(({ fault, index, topicId }) =>
        fault === null ? [] : [[keyOf(topicId, index), fault] as const],
      );
      respond(rows);
    });
  }

  /** Fetches the faults of the other brokers. One that does not respond has none. */
  refresh(done: () => void): void {
    const { peers } = this.#options;
    const heard = [...(peers?.peers() ?? [])].filter(({ isHeard }) => isHeard);
    inOrder(
      heard,
      ({ identity }, next) =>
        faultsCall.send(peers!, identity.nodeId, null, REQUEST_TIMEOUT_MS, (_error, faults) => {
          this.#faults.set(identity.nodeId, new Map(faults));
          next();
        }),
      () => done(),
    );
  }

  /** Yields once for each partition, null for a healthy one, so that the caller can pause in between. */
  *problems(): Generator<(PartitionProblem & { readonly leaderId: number }) | null> {
    const { config } = this.#options;
    const { brokers, topicsByName } = this.#options.metadata().image;
    const racks = new Racks(undrained(brokers, config));
    for (const topic of topicsByName.values()) {
      const minInSyncCount = this.minInSyncCountOf(topic);
      for (const partition of topic.partitions) {
        const { index } = partition;
        const faultOf = (nodeId: number) => this.faultOf(nodeId, topic.id, index);
        const state = this.#stateOf(topic, partition, minInSyncCount, faultOf);
        const diagnosis = diagnose(state, brokers.size, racks);
        yield diagnosis && { topic: topic.name, partition: index, leaderId: state.leaderId, ...diagnosis };
      }
    }
  }

  /** It goes only by what brokers announce of themselves, because the faults of the last `refresh` may be long over. */
  recoversByItself(topicId: string, index: number, acks: number, failedId = -1): boolean {
    const { fitness, metadata } = this.#options;
    const topic = metadata().image.topicsById.get(topicId);
    const partition = topic?.partitions[index];
    if (topic === undefined || partition === undefined) return false;
    const faultOf = (nodeId: number): ReplicaFault | 'down' | null => {
      const reason = fitness.reasonOf(nodeId);
      if (cannotWrite(reason)) return reason;
      if (nodeId === failedId) return 'disk-failed';
      return this.faultOf(nodeId, topicId, index) === 'down' ? 'down' : null;
    };
    return recoversByItself(
      this.#stateOf(topic, partition, acks === -1 ? this.minInSyncCountOf(topic) : 1, faultOf),
    );
  }

  #stateOf(
    topic: TopicImage,
    partition: PartitionImage,
    minInSyncCount: number,
    faultOf: PartitionState['faultOf'],
  ): PartitionState {
    const { inSyncReplicas, leaderId } = this.#options.metadata().leadership(topic.id, partition.index);
    const permitHolder = partition.transition?.permit?.nodeId ?? -1;
    return { replicas: originOf(partition), leaderId, inSyncReplicas, minInSyncCount, permitHolder, faultOf };
  }

  minInSyncCountOf({ configs }: TopicImage): number {
    const own = configs.get('min.insync.replicas');
    return own === undefined ? this.#options.config.int('min.insync.replicas') : integerValue(own);
  }

  faultOf(nodeId: number, topicId: string, index: number): ReplicaFault | 'down' | null {
    const { config, fitness, peers, registry } = this.#options;
    const reason = fitness.reasonOf(nodeId);
    if (reason === 'disk-stalled') return reason;
    if (nodeId === config.nodeId) return registry.get(topicId, index)?.fault ?? null;
    if (peers?.peer(nodeId)?.isHeard !== true) {
      if (!fitness.isReachedByPeer(nodeId)) return 'down';
      return cannotWrite(reason) ? reason : null;
    }
    return this.#faults.get(nodeId)?.get(keyOf(topicId, index)) ?? null;
  }
}
