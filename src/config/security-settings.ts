/**
 * Security settings that would have no effect. A broker that ignored them would be open without its operator knowing,
 * so they fail the start. The values of TLS and SASL settings are checked where a listener uses them.
 */
import { baseKeyOfListenerKey } from './listener-keys';

const NO_CLASSES = 'Java classes cannot be loaded';
const NO_PROVIDERS = "Java security providers are not supported; TLS is Node's OpenSSL";

/** Why a key is not supported, and the values besides its default that mean what the broker does anyway. */
const unsupported: ReadonlyMap<string, readonly [reason: string, accepted?: RegExp]> = new Map([
  ['principal.builder.class', [NO_CLASSES]],
  [
    'ssl.engine.factory.class',
    [NO_CLASSES, /^org\.apache\.kafka\.common\.security\.ssl\.DefaultSslEngineFactory$/],
  ],
  ['create.topic.policy.class.name', [NO_CLASSES]],
  ['alter.config.policy.class.name', [NO_CLASSES]],
  ['client.quota.callback.class', [NO_CLASSES]],
  ['security.providers', [NO_PROVIDERS]],
  ['ssl.provider', [NO_PROVIDERS, /^SunJSSE$/]],
  ['ssl.keymanager.algorithm', [NO_PROVIDERS, /^(?:PKIX|(?:New)?SunX509|IbmX509)$/i]],
  ['ssl.trustmanager.algorithm', [NO_PROVIDERS, /^(?:(?:Sun|Ibm)?(?:PKIX|X\.?509))$/i]],
]);

/** Keys that keep clients out or limit them: ignoring one leaves the broker more open than intended. */
const RESTRICTING = new RegExp(
  `^(?:${[
    'authorizer\\.class\\.name|allow\\.everyone\\.if\\.no\\.acl\\.found|admin\\.(?:token|allowed\\.hosts)',
    '(?:registry|rest)\\.security\\.(?:listener|protocol)|http\\.allowed\\.hosts|console\\.mode',
    'ssl\\.(?:client\\.auth|enabled\\.protocols|cipher\\.suites|principal\\.mapping\\.rules)',
    'ssl\\.truststore\\.(?:location|certificates)',
    'sasl\\.(?:enabled\\.mechanisms|server\\..*)',
    'sasl\\.oauthbearer\\.(?:expected\\..*|jwks\\.endpoint\\.url|jwt\\.validator\\.class)',
    'connections\\.max\\.reauth\\.ms|max\\.connection.*',
  ].join('|')})$`,
);

export const isRestrictingKey = (key: string): boolean => RESTRICTING.test(key) || unsupported.has(key);

/** Who can reach the HTTP ports, and how they are secured. */
const OF_HTTP_PORTS = /^(?:(?:admin|http)\.security\.|(?:admin|registry|rest)\.host$)/;

/** Keys about encryption, authentication, authorization and connection limits. */
export const isSecurityKey = (key: string): boolean =>
  isRestrictingKey(key) ||
  OF_HTTP_PORTS.test(key) ||
  /^(?:ssl\.|sasl\.|delegation\.token\.|super\.users$|java\.security\.)/.test(key);

/** Security keys that Kafka lets a client alter, but that this broker reads only from its file. TLS keys are reloaded. */
export function isFixedSecurityKey(name: string): boolean {
  const key = baseKeyOfListenerKey(name) ?? name;
  // Without a listener and a mechanism it has no effect in Kafka either.
  if (key === 'sasl.jaas.config') return /^listener\.name\.[^.]+\.[^.]+\.sasl\./.test(name);
  if (key.startsWith('sasl.mechanism.') || (name !== key && key.startsWith('sasl.oauthbearer.'))) return true;
  if (key.startsWith('ssl.') || /^max\.connection(?:s|\.creation\.rate)$/.test(key)) return false;
  return isRestrictingKey(key) && (name !== key || key.startsWith('sasl.') || unsupported.has(key));
}

/**
 * How the broker logs in to others. Nothing reads these after the start. The Kerberos settings stay alterable: GSSAPI
 * cannot be enabled, so they protect nothing, and librdkafka's tests alter one.
 */
export const isLoginKey = (name: string): boolean =>
  /^sasl\.login\./.test(baseKeyOfListenerKey(name) ?? name);

/** Every listener and link with TLS needs one. */
export const hasKeyStore = (settings: ReadonlyMap<string, string>): boolean =>
  [...settings].some(([name, text]) => /ssl\.keystore\.(?:location|key)$/.test(name) && text.trim() !== '');

/** Returns a message for each kind of security setting that is set but not supported. */
export function unsupportedSecuritySettings(
  settings: ReadonlyMap<string, string>,
  defaultValue: (key: string) => string | null,
  usesTls = true,
): string[] {
  const found = new Map<string, string[]>();
  for (const [name, text] of settings) {
    const key = baseKeyOfListenerKey(name) ?? name;
    const [reason, accepted] = unsupported.get(key) ?? [];
    if (reason === NO_PROVIDERS && !usesTls) continue;
    const value = text.trim();
    if (reason === undefined || value === '' || value === defaultValue(key) || accepted?.test(value))
      continue;
    found.set(reason, [...(found.get(reason) ?? []), `${name}=${value}`]);
  }
  return [...found].map(
    ([reason, set]) => `${set.join(', ')}: ${reason}. Remove the setting only if you do not rely on it.`,
  );
}
