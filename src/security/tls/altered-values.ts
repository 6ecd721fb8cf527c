/**
 * Resolves `${provider:path:key}` in altered TLS settings. The result is used for TLS and nothing else: the metadata
 * log and DescribeConfigs keep the variable, so a client cannot read files or the environment of the broker back.
 */

import type { BrokerConfig } from '../../config/broker-config';
import { listenerKey, listenerValue } from '../../config/listener-keys';
import { fillVariables } from '../../config/variables';
import type { OwnersFiles } from '../../host/host';
import { decodeText } from '../../text/encoding';
import { RefusedSettingError } from '../refused-setting';

export const FILE_SIZE_BYTES_MAX = 16 << 20;

export const isOfProviders = ([name]: readonly [string, string]): boolean =>
  name.startsWith('config.providers');

/**
 * The provider settings from the file and from altered settings. Altered settings cannot evade a restriction
 * in the file.
 */
function providerSettings({ dynamic, settings }: BrokerConfig): readonly (readonly [string, string])[] {
  const ofFile = [...settings].filter(isOfProviders);
  const isRestricted = ofFile.some(([name]) => /\.param\.(allowed\.paths|allowlist\.pattern)$/.test(name));
  if (isRestricted) return ofFile;
  const all = [...ofFile, ...dynamic.cluster, ...dynamic.broker].filter(isOfProviders);
  const names = all.filter(([name]) => name === 'config.providers').map(([, value]) => value);
  return [...all, ['config.providers', names.join(',')]];
}

/** The value of a key for one listener. @throws RefusedSettingError if a variable in it cannot be resolved. */
export function resolvedValue(
  config: BrokerConfig,
  listenerName: string,
  key: string,
  files: Pick<OwnersFiles, 'read'>,
): string | null {
  const name = listenerKey(listenerName, key);
  const altered = config.dynamic.broker.get(name);
  if (!altered?.includes('${')) return listenerValue(config, listenerName, key);
  const { problems, settings } = fillVariables(new Map([...providerSettings(config), [name, altered]]), {
    variable: config.environmentVariable,
    file: (path) => decodeText(files.read(path), 'replace'),
  });
  const refusal = (message: string): Error => new RefusedSettingError(message, message);
  if (problems.length > 0) throw refusal(`${name} has a variable that cannot be resolved`);
  const resolved = settings.get(name)!;
  // A client can see its own principal, and would read the variable through it.
  if (key === 'ssl.principal.mapping.rules' && resolved !== altered)
    throw refusal(`${name} cannot have variables when it is altered`);
  return resolved;
}

/** Changes only when the listener's altered TLS settings do. */
export function alteredFingerprint({ dynamic }: BrokerConfig, listenerName: string): string {
  const prefix = listenerKey(listenerName, 'ssl.');
  return JSON.stringify([...dynamic.broker].filter(([name]) => name.startsWith(prefix)).sort());
}

/** The message of an error about the listener, for the log. A client chooses the variables, so their values stay out. */
export function loggedMessage(error: unknown, config: BrokerConfig, listenerName: string): string {
  if (!mayQuoteVariable(config, listenerName)) return (error as Error).message;
  const withoutValues = error instanceof RefusedSettingError ? error.withoutValues : null;
  return withoutValues ?? 'a setting is invalid; write the settings without variables to see why';
}

/** Whether an error message about the listener could quote the value of a variable. Secrets are never quoted. */
export function mayQuoteVariable({ dynamic }: BrokerConfig, listenerName: string): boolean {
  const prefix = listenerKey(listenerName, 'ssl.');
  return [...dynamic.broker].some(
    ([name, value]) =>
      name.startsWith(prefix) && value.includes('${') && !/\.(password|key|chain|certificates)$/.test(name),
  );
}
