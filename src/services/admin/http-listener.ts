/** The listeners whose users may log in to an HTTP port: the console, the schema registry or the HTTP API. */
import type { BrokerConfig } from '../../config/broker-config';
import { HTTP_LISTENER_KEY, type ListenerConfig } from '../../config/listeners';
import { RefusedSettingError } from '../../security/refused-setting';

/**
 * Returns the listener that the settings name, or else all listeners for clients.
 *
 * @param ownKey  A setting for this port alone, which takes precedence.
 * @throws RefusedSettingError
 */
export function httpListenersOf(
  { listeners, value }: BrokerConfig,
  ownKey?: string,
): readonly ListenerConfig[] {
  const key = ownKey !== undefined && value(ownKey)?.trim() ? ownKey : HTTP_LISTENER_KEY;
  const name = value(key)?.trim().toUpperCase() ?? '';
  if (name === '') return listeners;
  const named = listeners.find((listener) => listener.name === name);
  if (named !== undefined) return [named];
  throw new RefusedSettingError(
    `${key}=${name}: there is no such listener for clients. This node has ${listeners.map((one) => one.name).join(', ')}`,
  );
}
