/** Finds security settings that look as if they protected a listener, but that no listener reads. */
import { listElements } from './keys';
import { listenerKey, listenerValue } from './listener-keys';
import { isRestrictingKey, isSecurityKey } from './security-settings';

const PREFIX = 'listener.name.';
const MECHANISMS: readonly string[] = ['plain', 'scram-sha-256', 'scram-sha-512', 'oauthbearer', 'gssapi'];
/** The security keys that a listener can override, and those that one of its mechanisms can. */
const PER_LISTENER =
  /^(?:ssl\.|sasl\.|connections\.max\.reauth\.ms$|max\.connection(?:s|\.creation\.rate)$|principal\.)/;
const PER_MECHANISM =
  /^(?:sasl\.(?!enabled\.mechanisms|server\.max\.receive\.size)|connections\.max\.reauth\.ms$)/;

export interface Override {
  readonly listener: string;
  /** Without listener and mechanism. */
  readonly key: string;
  /** The name under which the broker reads the setting. */
  readonly effectiveName: string;
}

/** Environment variables cannot tell `.`, `_` and `-` apart, and have no case. */
const dotted = (text: string): string => text.toLowerCase().replace(/[._-]+/g, '.');

/** The protocol of each listener of this node, by name. */
export function listenerProtocols(value: (key: string) => string | null): ReadonlyMap<string, string> {
  const upper = (key: string): readonly string[] => listElements(value(key)?.toUpperCase() ?? '');
  const mapped = new Map(
    upper('listener.security.protocol.map').map(
      (pair) => pair.split(':').map((part) => part.trim()) as [string, string],
    ),
  );
  const names = upper('listeners').map((listener) => listener.replace(/:.*/, ''));
  return new Map(names.map((name) => [name, mapped.get(name) ?? name]));
}

/** The intended target of a `listener.name.*` security setting, however it is spelled; null for other names. */
export function overrideOf(name: string, listeners: Iterable<string>): Override | null {
  // The longest name first: `sasl_ssl` also begins with `sasl`.
  const candidates = [...listeners].sort((one, other) => other.length - one.length);
  const exact = candidates.filter((listener) => name.startsWith(listenerKey(listener, '')));
  const found = candidates.flatMap((listener) => overrideFor(listener, name) ?? []);
  return found.find(({ listener }) => exact.includes(listener)) ?? found[0] ?? null;
}

/** The listeners that the settings name, including those that only other nodes have. */
export function declaredListeners(value: (key: string) => string | null): readonly string[] {
  const keys = ['listeners', 'listener.security.protocol.map', 'controller.listener.names'];
  const entries = keys.flatMap((key) => listElements(value(key)?.toUpperCase() ?? ''));
  return [...new Set(entries.map((entry) => entry.split(':')[0]!.trim()))];
}

/** Whether `name` is a security setting for a listener that the settings name nowhere. */
export const namesUnknownListener = (name: string, value: (key: string) => string | null): boolean =>
  name.startsWith(PREFIX) &&
  overrideOf(name, [name.split('.')[2]!]) !== null &&
  overrideOf(name, declaredListeners(value)) === null;

export const unknownListenerReason = (value: (key: string) => string | null): string =>
  `there is no such listener. This node has ${[...listenerProtocols(value).keys()].join(', ')}; listeners of other nodes belong in listener.security.protocol.map.`;

function overrideFor(listener: string, name: string): Override | null {
  const prefix = dotted(listenerKey(listener, ''));
  if (!dotted(name).startsWith(prefix)) return null;
  const rest = dotted(name).slice(prefix.length);
  const mechanism = MECHANISMS.find((one) => rest.startsWith(`${dotted(one)}.`));
  const key = mechanism === undefined ? rest : rest.slice(mechanism.length + 1);
  if (!isSecurityKey(key)) return null;
  if (!PER_LISTENER.test(key)) return { listener, key, effectiveName: key };
  const isOfMechanism = mechanism !== undefined && PER_MECHANISM.test(key);
  return { listener, key, effectiveName: listenerKey(listener, isOfMechanism ? `${mechanism}.${key}` : key) };
}

/** A misspelled setting is an error if it would restrict clients, and otherwise a warning. Values are never quoted. */
export function checkSecuritySettings(
  settings: ReadonlyMap<string, string>,
  defaultValue: (key: string) => string | null,
): { readonly errors: readonly string[]; readonly warnings: readonly string[] } {
  const value = (key: string): string | null => settings.get(key) ?? defaultValue(key);
  const protocols = listenerProtocols(value);
  // One file may serve nodes with different listeners.
  const declared = declaredListeners((key) => settings.get(key) ?? null);
  const errors: string[] = [];
  const warnings = unusedGlobals(settings, protocols);
  for (const [name, text] of settings) {
    if (!name.startsWith(PREFIX)) continue;
    const override = overrideOf(name, protocols.keys());
    if (override === null) {
      const key = overrideOf(name, [name.split('.')[2]!])?.key;
      if (key === undefined || overrideOf(name, declared) !== null) continue;
      const restricts = isRestrictingKey(key) && !['', defaultValue(key)].includes(text.trim());
      if (restricts && namesUnknownListener(name, value))
        errors.push(`${name} has no effect: ${unknownListenerReason(value)}`);
      else warnings.push(`${name} has no effect: this node has no such listener.`);
      continue;
    }
    const { effectiveName, key, listener } = override;
    const protocol = protocols.get(listener)!;
    if (effectiveName !== name) {
      const effective =
        settings.get(effectiveName) ?? listenerValue({ value }, effectiveName === key ? '' : listener, key);
      if (text.trim() === '' || text.trim() === effective?.trim()) continue;
      (isRestrictingKey(key) ? errors : warnings).push(
        `${name} has no effect: write it as ${effectiveName}.`,
      );
    } else if (isRestrictingKey(key) && !appliesTo(key, protocol) && text.trim() !== defaultValue(key)) {
      // See `protectionErrors`.
      if (key === 'ssl.client.auth' && text === 'required') continue;
      warnings.push(`${name} has no effect: listener ${listener} has the protocol ${protocol}.`);
    }
  }
  return { errors, warnings };
}

const appliesTo = (key: string, protocol: string): boolean =>
  key.startsWith('ssl.')
    ? protocol.endsWith('SSL')
    : !key.startsWith('sasl.') || protocol.startsWith('SASL_');

/** Kafka ignores it too, and files for Kafka rely on that, so it only gets a warning. */
function unusedGlobals(
  settings: ReadonlyMap<string, string>,
  protocols: ReadonlyMap<string, string>,
): string[] {
  const isSet = (key: string): boolean => (settings.get(key)?.trim() ?? '') !== '';
  const warnings: string[] = [];
  if (settings.get('ssl.client.auth')?.trim() !== 'required') return warnings;
  for (const [listener, protocol] of protocols) {
    const own = listenerKey(listener, 'ssl.client.auth');
    if (protocol === 'SASL_SSL' && !isSet(own))
      warnings.push(
        `ssl.client.auth does not apply to the SASL listener ${listener}: set ${own} to require certificates.`,
      );
  }
  return warnings;
}
