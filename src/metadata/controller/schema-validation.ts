/** Schema validation is turned on only where it can be enforced. */
import { ErrorCode } from '../../../protocol';
import { resolveSchemaValidation } from '../../config/schema-validation';
import { type ApiError, refused } from '../api-error';
import { SCHEMAS_TOPIC_NAME } from '../schemas-topic';
import { isInternalTopicName } from '../topic-names';
import type { MetadataImage } from '../types';

type Settings = ReadonlyMap<string, string>;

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
  if ([...brokers.values()].some(({ hasRegistry }) => hasRegistry === true)) return null;
  return invalid('no broker has the schema registry on (registry.port)');
}
