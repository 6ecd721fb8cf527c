/** Hides the secrets of connectors. Any setting may hold one, so only those that are known to hold none are shown. */

const SECRET_KEY =
  /passw|pass$|passphrase|pwd|secret|token|credential|jaas|private|auth|user\.info|(?:^|[._])(?:api|access|sas|account)[._]?key/i;

const PUBLIC_KEYS: readonly RegExp[] = [
  /^(?:name|connector\.class|tasks\.max|topics?|topics\.regex|topic\.prefix|transforms|predicates|file)$/,
  /^(?:slot|plugin|publication)\.name$/,
  /^(?:exactly\.once\.support|transaction\.boundary|errors\.tolerance|errors\.deadletterqueue\.topic\.name)$/,
  /^(?:transforms|predicates)\.[^.]+\.type$/,
  /^(?:key|value|header)\.converter$/,
  /\.(?:(?:in|ex)clude\.list|mode|hostname|port|dbname|ms|size|bytes|partitions|group\.id|isolation\.level)$/,
  /\.(?:replication\.factor|cleanup\.policy|compression\.type)$/,
];
/** A boolean, or a reference to a config provider. */
const PUBLIC_VALUE = /^(?:true|false|\$\{[\w:./-]+\})$/;
/** Replacing shorter ones would garble a trace, and show where they occur. */
const SECRET_LENGTH_MIN = 3;
/** The same for a hidden value that is probably no secret. It is replaced only as a whole word. */
const OTHER_LENGTH_MIN = 6;
/** Each is searched for in every trace. */
const HIDDEN_VALUES_MAX = 200;
const HIDDEN = '[hidden]';

/** A hidden value is null. */
export const publicConfig = (config: Readonly<Record<string, string>>): Record<string, string | null> =>
  Object.fromEntries(
    Object.entries(config).map(([key, value]) => [
      key,
      PUBLIC_VALUE.test(value) || (!SECRET_KEY.test(key) && PUBLIC_KEYS.some((known) => known.test(key)))
        ? withoutCredentials(value)
        : null,
    ]),
  );

/** Connectors quote their settings and URLs in error messages. */
export function withoutSecrets(trace: string, config: Readonly<Record<string, string>>): string {
  const hidden = Object.entries(publicConfig(config)).filter(([, value]) => value === null);
  if (hidden.length > HIDDEN_VALUES_MAX) return HIDDEN;
  const isCovered = new Uint8Array(trace.length);
  for (const [key] of hidden) {
    const [value, isSecret] = [config[key]!, SECRET_KEY.test(key)];
    if (value.length < (isSecret ? SECRET_LENGTH_MIN : OTHER_LENGTH_MIN)) continue;
    for (let at = trace.indexOf(value); at >= 0; at = trace.indexOf(value, at + value.length)) {
      const neighbours = trace.charAt(at - 1) + trace.charAt(at + value.length);
      if (isSecret || !/\w/.test(neighbours)) isCovered.fill(1, at, at + value.length);
    }
  }
  let text = '';
  for (let at = 0; at < trace.length; at++)
    text += !isCovered[at] ? trace[at] : isCovered[at - 1] ? '' : HIDDEN;
  return withoutCredentials(text);
}

/** Those in URLs and in `password=…`. */
function withoutCredentials(text: string): string {
  return text
    .replace(/(:\/\/)[^\s/@]{1,256}@/g, `$1${HIDDEN}@`)
    .replace(
      /((?:password|pwd|secret|token|key|sig)\s{0,3}=\s{0,3})(?:"[^"]{0,512}"|[^\s&;,]+)/gi,
      `$1${HIDDEN}`,
    );
}
