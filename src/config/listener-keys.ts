/** Per-listener keys: `listener.name.NAME.KEY`. */

const ofOneListener = /^listener\.name\.[^.]+\.(.+)$/;
/** Some keys also name a SASL mechanism: `listener.name.x.plain.sasl.jaas.config`. */
const mechanism = /^[\w-]+\.(?=sasl\.|connections\.max\.reauth\.ms$)/;

/** `listener.name.internal.ssl.key.password` -> `ssl.key.password`; null if it is not a per-listener key. */
export function baseKeyOfListenerKey(name: string): string | null {
  return ofOneListener.exec(name)?.[1]?.replace(mechanism, '') ?? null;
}

/** The key with which one listener overrides `key`. */
export const listenerKey = (listenerName: string, key: string): string =>
  `listener.name.${listenerName.toLowerCase()}.${key}`;

/** The effective value of a key for one listener. */
export function listenerValue(
  { value }: { value(key: string): string | null },
  listenerName: string,
  key: string,
): string | null {
  return value(listenerKey(listenerName, key)) ?? value(key);
}

/** Whether altering the key can change the TLS of a listener. */
export const affectsTls = (name: string): boolean =>
  /^listener\.name\..+\.ssl\.|^config\.providers/.test(name);
