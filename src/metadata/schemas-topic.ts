/**
 * The topic of the schema registry. It is protected on all brokers while any registered broker has the registry on, and
 * is an ordinary topic otherwise, so that another registry can use it.
 */
import { ErrorCode } from '../../protocol';
import { type ApiError, refused } from './api-error';
import type { MetadataImage } from './types';

export const SCHEMAS_TOPIC_NAME = '_schemas';

/** Any other value could lose an acknowledged schema, whose id would then be issued again. */
export const SCHEMAS_TOPIC_CONFIGS: readonly { readonly name: string; readonly value: string }[] = [
  { name: 'cleanup.policy', value: 'compact' },
  { name: 'unclean.leader.election.enable', value: 'false' },
  { name: 'write.caching', value: 'false' },
];

type Brokers = Pick<MetadataImage, 'brokers'>;

export const isProtectedSchemasTopic = (name: string, { brokers }: Brokers): boolean =>
  name === SCHEMAS_TOPIC_NAME && [...brokers.values()].some(({ hasRegistry }) => hasRegistry === true);

/** @param rule  Completes "so …". */
export const schemasTopicMessage = (rule: string): string =>
  `${SCHEMAS_TOPIC_NAME} belongs to the schema registry (registry.port), so ${rule}.`;

export function checkSchemasPartitions(name: string, count: number, image: Brokers): ApiError | null {
  if (count === 1 || !isProtectedSchemasTopic(name, image)) return null;
  return refused(ErrorCode.POLICY_VIOLATION, schemasTopicMessage('it must have exactly one partition'));
}

/** @param values  All settings of the topic after a change. */
export function checkSchemasConfigs(
  name: string,
  values: ReadonlyMap<string, string>,
  image: Brokers,
): ApiError | null {
  if (!isProtectedSchemasTopic(name, image)) return null;
  const lost = SCHEMAS_TOPIC_CONFIGS.find((config) => values.get(config.name) !== config.value);
  if (lost === undefined) return null;
  return refused(ErrorCode.POLICY_VIOLATION, schemasTopicMessage(`it must keep ${lost.name}=${lost.value}`));
}
