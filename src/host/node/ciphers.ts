/** Kafka's settings use the standard names of cipher suites, while OpenSSL has its own. */

/**
 * Returns the suites that the system supports. A list written for Java may name others.
 *
 * @param known  OpenSSL's names in lower case.
 * @throws if none is supported.
 */
export function opensslCiphers(suites: readonly string[], known: readonly string[]): string {
  const found = suites.map(opensslName).filter((name) => known.includes(name.toLowerCase()));
  if (found.length > 0) return found.join(':');
  throw new Error(`this system has none of the cipher suites ${suites.join(', ')}`);
}

/** `TLS_ECDHE_RSA_WITH_AES_256_GCM_SHA384` is `ECDHE-RSA-AES256-GCM-SHA384`. Names of TLS 1.3 are the same. */
function opensslName(suite: string): string {
  const match = /^(?:TLS|SSL)_(\w+)_WITH_(\w+)$/.exec(suite);
  if (match === null) return suite;
  const exchange = match[1] === 'RSA' ? '' : `${match[1]!.replaceAll('_', '-')}-`;
  const cipher = match[2]!
    .replace(/^(AES|CAMELLIA|ARIA)_(\d+)/, '$1$2')
    .replace('_CBC', '')
    .replace('CCM_8', 'CCM8')
    .replace(/^CHACHA20_POLY1305_SHA256$/, 'CHACHA20_POLY1305')
    .replaceAll('_', '-');
  return `${exchange}${cipher}`;
}

/** TLS 1.3 suite names have no key exchange: `TLS_AES_256_GCM_SHA384`. */
export const isOfTls13 = (suite: string): boolean => suite.startsWith('TLS_') && !suite.includes('_WITH_');
