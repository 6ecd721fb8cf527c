/** Removes secrets from recorded requests. */

import { publicValueOf } from '../../config/secret-configs';
import type { JsonObject } from './readable';

const HIDDEN = '[hidden]';

const each = (list: unknown, change: (element: JsonObject) => JsonObject): readonly JsonObject[] =>
  (list as readonly JsonObject[]).map(change);

/** Returns the body with its secrets replaced, or null if it has none. SASL requests are not recorded at all. */
export function withoutSecrets(api: string, body: JsonObject): JsonObject | null {
  let isHidden = false;
  const hide = (object: JsonObject, field: string, shown = HIDDEN): JsonObject => {
    isHidden = true;
    return { ...object, [field]: shown };
  };
  const hideSettings = (resource: JsonObject): JsonObject => ({
    ...resource,
    configs: each(resource.configs, (config) => {
      if (config.value === null) return config;
      const shown = publicValueOf(
        resource.resourceType as number,
        config.name as string,
        config.value as string,
      );
      return shown === config.value ? config : hide(config, 'value', shown ?? HIDDEN);
    }),
  });
  let result = body;
  if (api === 'AlterConfigs' || api === 'IncrementalAlterConfigs')
    result = { ...body, resources: each(body.resources, hideSettings) };
  else if (api === 'AlterUserScramCredentials')
    result = { ...body, upsertions: each(body.upsertions, (upsertion) => hide(upsertion, 'saltedPassword')) };
  else if ('hmac' in body) result = hide(body, 'hmac');
  return isHidden ? result : null;
}
