/** Controller operation that adds partitions to topics (KIP-195). */

import { ErrorCode } from '../../../protocol';
import type { MutationOrigin } from '../../quotas/client-quotas';
import { counted } from '../../text/counted';
import { type ApiError, refused } from '../api-error';
import { uncordonedBrokers } from '../cordoned';
import type { MetadataRecord } from '../records';
import { checkSchemasPartitions } from '../schemas-topic';
import { targetOf } from '../transitions';
import type { GrownTopic, Result, TopicImage } from '../types';
import { checkReplicas } from './assignments';
import { checkedTopic } from './checked-topic';
import { checkMirroredPartitions } from './mirrors';
import { charged } from './mutations';
import { canPlace, placeable, placeElectable, tooFewBrokers } from './placement';
import type { ControllerContext, ControllerOutcome, ControllerState } from './state';
import { PARTITIONS_PER_REQUEST_MAX } from './topics';

export interface CreatePartitions {
  readonly topics: readonly GrownTopic[];
  readonly validateOnly: boolean;
  readonly origin?: MutationOrigin | undefined;
}

/** Includes the new partitions, because the response waits for their leaders. */
export interface CreatePartitionsResponse {
  readonly verdicts: readonly Result[];
  readonly created: readonly { readonly topicId: string; readonly index: number }[];
}

/** Each topic succeeds or fails separately. */
export function createPartitions(
  state: Pick<ControllerState, 'deletedEpochs' | 'image'>,
  request: CreatePartitions,
  context: Pick<ControllerContext, 'charge' | 'config' | 'idFloors' | 'random'>,
): ControllerOutcome<CreatePartitionsResponse> {
  const records: MetadataRecord[] = [];
  const created: { topicId: string; index: number }[] = [];
  const counts = new Map<string, number>();
  for (const { name } of request.topics) counts.set(name, (counts.get(name) ?? 0) + 1);
  let requested = 0;
  for (const { name, count } of request.topics) {
    const present = state.image.topicsByName.get(name)?.partitions.length;
    if (present !== undefined) requested += Math.max(0, count - present);
  }
  const isTooMuch = requested > PARTITIONS_PER_REQUEST_MAX;
  const verdicts = request.topics.map((grown): Result => {
    if (counts.get(grown.name) !== 1) {
      return refused(ErrorCode.INVALID_REQUEST, 'The request names this topic more than once.');
    }
    const topic = checkedTopic(state.image, grown.name, grown);
    if (topic === undefined) return { errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, errorMessage: null };
    const wrong =
      checkCount(topic, grown) ??
      checkMirroredPartitions(topic, grown) ??
      checkSchemasPartitions(topic.name, grown.count, state.image) ??
      (isTooMuch ? tooMuch : null);
    if (wrong !== null) return wrong;
    const replicas = replicasOf(state, topic, grown, context);
    if ('errorCode' in replicas) return replicas;
    const { problem, wait } = charged(context, request.origin, replicas.length);
    if (problem !== null) return { ...problem, ...wait };
    if (!request.validateOnly) {
      const { wantedFactor } = topic.partitions[0]!;
      for (const [at, nodeIds] of replicas.entries()) {
        const index = topic.partitions.length + at;
        const epochFloor = Math.max(state.deletedEpochs.of(topic.name), context.idFloors?.leaderEpoch ?? 0);
        records.push({
          kind: 'partition',
          topicId: topic.id,
          index,
          replicas: nodeIds,
          epochFloor,
          wantedFactor,
        });
        created.push({ topicId: topic.id, index });
      }
    }
    return { errorCode: ErrorCode.NONE, errorMessage: null, ...wait };
  });
  return { records, response: { verdicts, created } };
}

const tooMuch = refused(
  ErrorCode.POLICY_VIOLATION,
  `One request creates at most ${PARTITIONS_PER_REQUEST_MAX} partitions.`,
);

function checkCount({ name, partitions }: TopicImage, { count }: GrownTopic): ApiError | null {
  const present = partitions.length;
  if (count > present) return null;
  return refused(
    ErrorCode.INVALID_PARTITIONS,
    count === present
      ? `Topic '${name}' has ${counted(present, 'partition')} already.`
      : `Topic '${name}' has ${counted(present, 'partition')} and cannot shrink to ${count}.`,
  );
}

function replicasOf(
  { image }: Pick<ControllerState, 'image'>,
  topic: TopicImage,
  { count, assignments }: GrownTopic,
  { config, isUnfit, random, reaches }: Pick<ControllerContext, 'config' | 'isUnfit' | 'random' | 'reaches'>,
): readonly (readonly number[])[] | ApiError {
  const wrong = (message: string): ApiError => refused(ErrorCode.INVALID_REPLICA_ASSIGNMENT, message);
  const newCount = count - topic.partitions.length;
  const replicationFactor = targetOf(topic.partitions[0]!).length;
  if (assignments === null) {
    const brokers = placeable(uncordonedBrokers(image), config, replicationFactor, isUnfit);
    if (!canPlace(brokers, replicationFactor)) return tooFewBrokers(replicationFactor, brokers);
    const start = random.below(brokers.length) + brokers.length * count;
    return placeElectable(brokers, newCount, replicationFactor, start, reaches);
  }
  if (assignments.length !== newCount) {
    return wrong(
      `${counted(newCount, 'partition')} ${newCount === 1 ? 'is' : 'are'} to be added, and ${assignments.length} ${assignments.length === 1 ? 'is' : 'are'} assigned.`,
    );
  }
  for (const [at, nodeIds] of assignments.entries()) {
    const index = topic.partitions.length + at;
    const problem = checkReplicas(index, nodeIds, image);
    if (problem !== null) return wrong(problem);
    if (nodeIds.length !== replicationFactor) {
      return wrong(
        `Partition ${index} has ${nodeIds.length} replicas, but earlier partitions have ${replicationFactor}.`,
      );
    }
  }
  return assignments;
}
