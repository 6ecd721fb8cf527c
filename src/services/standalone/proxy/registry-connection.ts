/** The connection of a proxy to its schema registry. */
import type { RegistryOptions } from '../../../client/registry/registry-client';
import { registryOptions } from '../../../client/registry/registry-settings';
import { parseJaasLine } from '../../../security/sasl/jaas';
import { explained } from '../../../security/tls/client-settings';
import { takeTlsValues } from '../common/server-tls';
import type { Settings } from '../common/settings';

const PREFIX = 'schema.registry.';
const SOURCE_KEY = 'basic.auth.credentials.source';
const USER_KEY = 'basic.auth.user.info';
const TIMEOUT_MS = 30_000;

/** @throws RefusedSettingError, ClientSecurityError */
export function registryOptionsOf(settings: Settings): Promise<RegistryOptions> {
  const url = settings.text(`${PREFIX}url`) ?? 'http://localhost:8081';
  const values = new Map([[`${PREFIX}url`, url]]);
  for (const key of [SOURCE_KEY, USER_KEY, 'bearer.auth.credentials.source', 'bearer.auth.token']) {
    // Confluent's proxy accepts all these spellings.
    const value = settings.text(PREFIX + key, `client.${PREFIX}${key}`, `client.${key}`, key);
    if (value !== null) values.set(key, value);
  }
  if (values.get(SOURCE_KEY) === 'SASL_INHERIT') {
    const key = 'client.sasl.jaas.config';
    const line = settings.text(key, 'sasl.jaas.config') ?? settings.refuse(key, 'SASL_INHERIT needs it');
    const { options } = explained(settings.nameOf(key), () => parseJaasLine(line));
    values
      .set(SOURCE_KEY, 'USER_INFO')
      .set(USER_KEY, `${options.get('username')}:${options.get('password')}`);
  }
  if (/https:/i.test(url))
    for (const [key, value] of takeTlsValues(settings, PREFIX)) values.set(PREFIX + key, value);
  return registryOptions(values, TIMEOUT_MS);
}
