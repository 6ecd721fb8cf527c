/** Finds the variables that name a setting, but that this way of starting a broker does not read. */
import { type BrokerConfig, brokerKeys } from '../broker-config';
import { lossWarning } from '../retention-settings';
import { realSettingOf } from './ignored-variables';
import { isLeftAlone, settingOf, variableFor } from './variables';

const OWN_PREFIX = 'PYRALOG_';

/**
 * The messages quote no values.
 *
 * @param remedy  Where settings belong; null if the variables of an image are read, which have their own warnings.
 */
export function unreadVariables(
  variables: Readonly<Record<string, string | undefined>>,
  { unresolved, value: effective }: Pick<BrokerConfig, 'unresolved' | 'value'>,
  remedy: string | null,
): string[] {
  const unread = Object.entries(variables).flatMap(([variable, value = '']) => {
    const own = variable.startsWith(OWN_PREFIX) ? settingOf(variable.slice(OWN_PREFIX.length)) : '';
    const setting = brokerKeys.has(own) ? own : remedy === null ? null : realSettingOf(variable);
    if (setting === null || value.trim() === '' || isLeftAlone(variable, value)) return [];
    // A start script or a config provider may have passed it on.
    const isProvided = [...unresolved.values()].some((text) => text.includes(`:${variable}}`));
    const loss = lossWarning(setting, value);
    return isProvided || effective(setting)?.trim() === value.trim() ? [] : [{ loss, setting, variable }];
  });
  if (remedy === null)
    return unread.map(
      ({ loss, setting, variable }) =>
        `${variable} is not read by a broker. To apply it, rename it to ${variableFor('KAFKA_', setting)}${loss}`,
    );
  const names = unread.map(({ setting, variable }) => `${variable} (${setting})`).join(', ');
  const losses = unread.map(({ loss }) => loss).join('');
  return names === '' ? [] : [`Ignoring variables that name settings: ${names}. ${remedy}${losses}`];
}
