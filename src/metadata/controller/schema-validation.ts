/** Schema validation is turned on only where every broker can enforce it. */
import { ErrorCode } from '../../../protocol';
import { resolveSchemaValidation } from '../../config/schema-validation';
import { type ApiError, refused } from '../api-error';
import { SCHEMAS_TOPIC_NAME } from '../schemas-topic';
import { isInternalTopicName } from '../topic-names';
import type { BrokerImage, MetadataImage } from '../types';

type Settings = ReadonlyMap<string, string>;

/** Validation came with the release that supports the second level of `share.version`. */
const isOfOlderRelease = ({ isControllerOnly, olderShareLevel }: BrokerImage): boolean =>
  olderShareLevel !== undefined && isControllerOnly !== true;

/** Validation that is on already does not stand in the way of other changes, even if the registry is off by now. */
export function checkTopicValidation(
  name: string,
  before: Settings,
  after: Settings,
  { brokers }: Pick<MetadataImage, 'brokers'>,
): ApiError | null {
  const parts = resolveSchemaValidation(after);
  if (parts === null) return null;
  const enabled = resolveSchemaValidation(before) ?? [];
  if (parts.every(({ part }) => enabled.some((one) => one.part === part))) return null;
  const invalid = (reason: string): ApiError =>
    refused(ErrorCode.INVALID_CONFIG, `Schema validation cannot be turned on for ${name}: ${reason}.`);
  if (name === SCHEMAS_TOPIC_NAME || isInternalTopicName(name))
    return invalid('the broker itself writes its records');
  const older = [...brokers.values()].find(isOfOlderRelease);
  if (older !== undefined)
    return invalid(`broker ${older.id} runs an older release, which would not enforce it`);
  if ([...brokers.values()].some(({ hasRegistry }) => hasRegistry === true)) return null;
  return invalid('no broker has the schema registry on (registry.port)');
}

/** A broker of an older release would append the records of a validated topic unchecked. */
export function checkBrokerValidates(
  broker: BrokerImage,
  { topicsByName }: Pick<MetadataImage, 'topicsByName'>,
): ApiError | null {
  if (!isOfOlderRelease(broker)) return null;
  const topic = [...topicsByName.values()].find(({ configs }) => resolveSchemaValidation(configs) !== null);
  if (topic === undefined) return null;
  return refused(
    ErrorCode.UNSUPPORTED_VERSION,
    `Broker ${broker.id} runs an older release, which does not support the schema validation of topic ${topic.name}.`,
  );
}
