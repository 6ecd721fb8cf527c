/** Decides which stored settings a dump or a recording may show. */
import { withoutUserInfo } from '../text/url';
import { ResourceType } from './config-entry';
import { isSensitiveKey } from './dynamic-broker-keys';
import { MIRROR_RESOURCE_TYPE, mirrorSecretKeys } from './mirror-config';

/** The value of a resource's setting, without the credentials in a URL; null if all of it is a secret. */
export function publicValueOf(resourceType: number, name: string, value: string): string | null {
  if (resourceType === MIRROR_RESOURCE_TYPE) return mirrorSecretKeys.includes(name) ? null : value;
  if (resourceType !== ResourceType.broker) return value;
  return isSensitiveKey(name) ? null : withoutUserInfo(value);
}
