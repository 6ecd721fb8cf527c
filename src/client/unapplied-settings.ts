/** Finds the client settings that a command does not apply, so that none is dropped silently. */

/** What `clientSecurity` reads with TLS, and with SASL. */
const TLS_KEY =
  /^ssl\.(?:cipher\.suites|enabled\.protocols|endpoint\.identification\.algorithm|key\.password|keystore\.(?:certificate\.chain|key|location|password)|truststore\.(?:certificates|location|password))$/;
const SASL_KEY = /^sasl\.(?:mechanism|jaas\.config)$/;

/** Values that describe what this client does in any case. */
const builtIn: ReadonlyMap<string, RegExp> = new Map([
  ['client.dns.lookup', /^use_all_dns_ips$/i],
  // The type is detected from the content.
  ['ssl.keystore.type', /^(?:JKS|PKCS12|PEM)$/i],
  ['ssl.truststore.type', /^(?:JKS|PKCS12|PEM)$/i],
  ['ssl.protocol', /^TLS(?:v1\.3)?$/],
]);

/** @param appliedKeys  What the command applies besides the security settings. */
export function unappliedSettings(
  settings: ReadonlyMap<string, string>,
  appliedKeys: readonly string[],
): readonly string[] {
  const protocol = settings.get('security.protocol') ?? 'PLAINTEXT';
  const isApplied = (key: string, value: string): boolean =>
    key === 'security.protocol' ||
    appliedKeys.includes(key) ||
    (TLS_KEY.test(key) && /SSL$/i.test(protocol)) ||
    (SASL_KEY.test(key) && /^SASL/i.test(protocol)) ||
    builtIn.get(key)?.test(value.trim()) === true;
  const names = [...settings].filter(([key, value]) => !isApplied(key, value)).map(nameOf);
  return [...new Set(names)];
}

/** A password or a PEM key that continues on the next line is read as a key, and must not be printed. */
function nameOf([key, value]: readonly [string, string]): string {
  const isKey = /^[a-z]+$/.test(key) ? value !== '' : /^[a-z]\w*(?:\.[\w-]+)+$/.test(key);
  return isKey ? key : '(a line that is not a setting)';
}

export const unappliedWarning = (names: readonly string[]): string =>
  `Pyralog's client does not apply these settings: ${names.join(', ')}`;
