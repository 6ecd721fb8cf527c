/** State and result of the controller's operations, which are pure functions of state and request. */

import type { BrokerConfig } from '../../config/broker-config';
import type { Random } from '../../host/host';
import type { IdFloors } from '../../host/id-floors';
import type { MutationOrigin, MutationResult } from '../../quotas/client-quotas';
import type { DeletedEpochs } from '../deleted-epochs';
import type { DeletedTopics } from '../deleted-topics';
import type { ClusterImage } from '../image';
import type { MetadataRecord } from '../records';
import type { TopicImage } from '../types';

/** Includes uncommitted records: the next operation must not use a name or block of ids again. */
export interface ControllerState {
  readonly image: ClusterImage;
  /** First id of the next block of producer ids. */
  readonly nextProducerId: number;
  /** Collision key (topic-names.ts) -> names of existing topics that have it. */
  readonly namesByCollisionKey: ReadonlyMap<string, ReadonlySet<string>>;
  readonly deletedEpochs: Pick<DeletedEpochs, 'entries' | 'of'>;
  readonly deletedTopics: Pick<DeletedTopics, 'has'>;
}

export interface ControllerContext {
  readonly config: BrokerConfig;
  readonly random: Random;
  readonly idFloors?: IdFloors | undefined;
  /** A new topic may have the id of a deleted one: see `Host.keptTopicId`. */
  readonly reusesTopicIds?: boolean;
  /** The voters of the metadata log, unless the image names others. */
  readonly configuredVoterIds: readonly number[];
  isAlive(nodeId: number): boolean;
  /** The Raft group of the metadata log does not count this node's vote, as after `cluster recover` declared it lost. */
  readonly lacksVote?: (nodeId: number) => boolean;
  /** The broker is running, but should get no leaderships. */
  readonly isUnfit?: (nodeId: number) => boolean;
  /** Whether two nodes are connected. */
  readonly reaches?: (fromId: number, toId: number) => boolean;
  /** The leader epoch of the metadata log. */
  controllerEpoch?(): number;
  /** No client has seen a higher epoch of this topic; -1: not known. */
  highestEpoch(topic: TopicImage): number;
  /** Charges new or deleted partitions to the requesting client's quota. */
  charge(origin: MutationOrigin | undefined, partitionCount: number): MutationResult;
}

/** An Outcome (replicated/machine.ts) with decoded records, which tests can compare. */
export interface ControllerOutcome<Response> {
  readonly records: readonly MetadataRecord[];
  readonly response: Response;
}
