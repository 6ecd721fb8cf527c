/** Deletion of topics, by name or by id (KIP-516). */

import { ErrorCode, zeroUuid } from '../../../protocol';
import type { MutationOrigin } from '../../quotas/client-quotas';
import type { MetadataRecord } from '../records';
import { isProtectedSchemasTopic, schemasTopicMessage } from '../schemas-topic';
import type { CheckedTopic, DeletedTopic } from '../types';
import { checkedTopic } from './checked-topic';
import { charged } from './mutations';
import type { ControllerContext, ControllerOutcome, ControllerState } from './state';

export interface DoomedTopic extends CheckedTopic {
  readonly name: string | null;
  /** Zero UUID if the topic was requested by name. */
  readonly topicId: string;
}

export interface DeleteTopics {
  readonly topics: readonly DoomedTopic[];
  readonly origin?: MutationOrigin | undefined;
}

/**
 * Each topic has its own result, in the order of the request. A topic that is requested more than once,
 * whether by name or by id, is refused, as in Kafka.
 */
export function deleteTopics(
  state: ControllerState,
  { origin, topics: doomed }: DeleteTopics,
  context: Pick<ControllerContext, 'charge' | 'highestEpoch'>,
): ControllerOutcome<readonly DeletedTopic[]> {
  const counts = new Map<string, number>();
  for (const one of doomed) {
    const key = keyOf(state, one);
    counts.set(key, (counts.get(key) ?? 0) + 1);
  }
  const records: MetadataRecord[] = [];
  const results: DeletedTopic[] = [];
  for (const one of doomed) {
    const key = keyOf(state, one);
    const count = counts.get(key)!;
    if (count === 0) continue;
    if (count > 1) counts.set(key, 0);
    const result =
      count > 1
        ? failed(
            requestedTwice(state, one, doomed),
            ErrorCode.INVALID_REQUEST,
            'The request names this topic more than once.',
          )
        : checkDeletion(state, one);
    if (result.errorCode !== ErrorCode.NONE) {
      results.push(result);
      continue;
    }
    const { topicId } = result;
    const topic = state.image.topicsById.get(topicId)!;
    const { problem, wait } = charged(context, origin, topic.partitions.length);
    results.push({ ...result, ...problem, ...wait });
    if (problem !== null) continue;
    const leaderEpoch = context.highestEpoch(topic);
    records.push({ kind: 'remove-topic', topicId, leaderEpoch });
  }
  return { records, response: results };
}

function checkDeletion(state: ControllerState, doomed: DoomedTopic): DeletedTopic {
  const { name, topicId } = doomed;
  if (name !== null && topicId !== zeroUuid) {
    return failed(
      doomed,
      ErrorCode.INVALID_REQUEST,
      'A topic is deleted by its name or by its id, not by both.',
    );
  }
  if (name === null && topicId === zeroUuid) {
    return failed(doomed, ErrorCode.INVALID_REQUEST, 'Neither a topic name nor a topic id was specified.');
  }
  const topic = find(state, doomed);
  if (topic === undefined) return unknownTopic(doomed);
  // Also while it is mirrored: the registry could create it again before the mirror does, and reissue its ids.
  if (isProtectedSchemasTopic(topic.name, state.image))
    return failed(doomed, ErrorCode.POLICY_VIOLATION, schemasTopicMessage('it cannot be deleted'));
  return { name: topic.name, topicId: topic.id, errorCode: ErrorCode.NONE, errorMessage: null };
}

export function unknownTopic(doomed: DoomedTopic): DeletedTopic {
  return doomed.name === null
    ? failed(doomed, ErrorCode.UNKNOWN_TOPIC_ID, `No topic has the id ${doomed.topicId}.`)
    : failed(doomed, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, `No topic is named '${doomed.name}'.`);
}

function find(state: ControllerState, doomed: DoomedTopic) {
  const { name, topicId } = doomed;
  return name === null ? state.image.topicsById.get(topicId) : checkedTopic(state.image, name, doomed);
}

/** The result for a topic that was requested both by name and by id contains both. */
function requestedTwice(state: ControllerState, one: DoomedTopic, all: readonly DoomedTopic[]): DoomedTopic {
  const topic = find(state, one);
  if (topic === undefined) return one;
  const isMixed = all.some(
    (other) => (other.name === null) !== (one.name === null) && find(state, other) === topic,
  );
  return isMixed ? { name: topic.name, topicId: topic.id } : one;
}

/** Equal for requests that mean the same topic. */
function keyOf(state: ControllerState, doomed: DoomedTopic): string {
  return find(state, doomed)?.id ?? `${doomed.name ?? ''}\u0000${doomed.topicId}`;
}

function failed({ name, topicId }: DoomedTopic, errorCode: ErrorCode, errorMessage: string): DeletedTopic {
  return { name, topicId, errorCode, errorMessage };
}
