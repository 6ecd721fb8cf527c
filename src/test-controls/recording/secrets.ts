/** Removes secrets from recorded requests. */

import { ResourceType } from '../../client/admin/configs';
import { isSensitiveKey } from '../../config/dynamic-broker-keys';
import { MIRROR_RESOURCE_TYPE, mirrorSecretKeys } from '../../config/mirror-config';
import type { JsonObject } from './readable';

const HIDDEN = '[hidden]';

const each = (list: unknown, change: (element: JsonObject) => JsonObject): readonly JsonObject[] =>
  (list as readonly JsonObject[]).map(change);

/** Returns the body with its secrets replaced, or null if it has none. SASL requests are not recorded at all. */
export function withoutSecrets(api: string, body: JsonObject): JsonObject | null {
  let isHidden = false;
  const hide = (object: JsonObject, field: string): JsonObject => {
    isHidden = true;
    return { ...object, [field]: HIDDEN };
  };
  const hideSetting = (config: JsonObject): JsonObject =>
    config.value !== null && isSensitiveKey(config.name as string) ? hide(config, 'value') : config;
  const hideOfMirror = (config: JsonObject): JsonObject =>
    mirrorSecretKeys.includes(config.name as string) ? hide(config, 'value') : config;
  const hideSettings = (resource: JsonObject): JsonObject => {
    const isMirror = resource.resourceType === MIRROR_RESOURCE_TYPE;
    if (!isMirror && resource.resourceType !== ResourceType.broker) return resource;
    return { ...resource, configs: each(resource.configs, isMirror ? hideOfMirror : hideSetting) };
  };
  let result = body;
  if (api === 'AlterConfigs' || api === 'IncrementalAlterConfigs')
    result = { ...body, resources: each(body.resources, hideSettings) };
  else if (api === 'AlterUserScramCredentials')
    result = { ...body, upsertions: each(body.upsertions, (upsertion) => hide(upsertion, 'saltedPassword')) };
  else if ('hmac' in body) result = hide(body, 'hmac');
  return isHidden ? result : null;
}
