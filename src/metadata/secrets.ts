/** Which records of the metadata log leave a password, a key, a user or a token behind in an earlier record. */
import { holdsSecret } from '../config/broker-description';
import { ResourceType } from '../config/config-entry';
import { MIRROR_RESOURCE_TYPE, mirrorSecretKeys } from '../config/mirror-config';
import { configsOf } from './image';
import type { MetadataRecord } from './records';
import type { MetadataImage } from './types';

/** @param image  The state before the record. */
export function removesSecret(record: MetadataRecord, image: MetadataImage): boolean {
  if (record.kind === 'scram-credential')
    return image.users.get(record.user)?.credentials.has(record.mechanism) === true;
  if (record.kind !== 'resource-config')
    return record.kind === 'remove-scram-credential' || record.kind === 'remove-token';
  const { name, resourceName, resourceType, value } = record;
  const before = configsOf(image, resourceType, resourceName).get(name);
  if (before === undefined || before === value) return false;
  if (resourceType === MIRROR_RESOURCE_TYPE) return mirrorSecretKeys.includes(name);
  return resourceType === ResourceType.broker && holdsSecret(name, before);
}
