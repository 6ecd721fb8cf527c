/** Which web pages may use a port: CORS, and the requests that browsers send without asking first. */
import type { IncomingHttpHeaders } from 'node:http';
import { listElements } from '../../config/keys';
import { RefusedSettingError } from '../../security/refused-setting';

export interface CorsPolicy {
  /** Lower case, as browsers send them; `*` stands for all. Empty: no page of another origin. */
  readonly origins: readonly string[];
  readonly methods: readonly string[];
  /** `*` stands for all. */
  readonly headers: readonly string[];
}

type Setting = readonly [key: string, value: string];

const TOKEN = /^[\w!#$%&'*+.^`|~-]+$/;
const ORIGIN = /^(?:\*|[a-z][\w+.-]*:\/\/(?:\*\.)?[\w.:[\]-]+\/?)$/i;
const PREFLIGHT_CACHE_SECONDS = '1800';

/** @throws RefusedSettingError */
export function corsPolicyOf(settings: Readonly<Record<keyof CorsPolicy, Setting>>): CorsPolicy {
  const elements = ([key, value]: Setting, pattern: RegExp, expected: string): readonly string[] => {
    const all = listElements(value).filter((element) => element !== '');
    const invalid = all.find((element) => !pattern.test(element));
    if (invalid !== undefined) throw new RefusedSettingError(`${key}: ${invalid} is not ${expected}`);
    return all;
  };
  const origins = elements(settings.origins, ORIGIN, '* or an origin such as https://example.com');
  return {
    origins: origins.map((origin) => origin.toLowerCase().replace(/\/$/, '')),
    methods: elements(settings.methods, TOKEN, 'an HTTP method').map((method) => method.toUpperCase()),
    headers: elements(settings.headers, TOKEN, 'the name of a header'),
  };
}

export type CorsDecision =
  /** `headers` go into the response. A preflight request needs nothing else. */
  | { readonly kind: 'proceed' | 'preflight'; readonly headers: Readonly<Record<string, string>> }
  | { readonly kind: 'reject' };

const PROCEED: CorsDecision = { kind: 'proceed', headers: {} };

/** A page of another origin has caused the request, and CORS does not apply to it. */
export const isForeignWithoutOrigin = ({ origin, 'sec-fetch-site': site }: IncomingHttpHeaders): boolean =>
  origin === undefined && (site === 'cross-site' || site === 'same-site');

const allowsMethod = ({ methods }: CorsPolicy, method: string): boolean =>
  methods.some((allowed) => allowed === '*' || allowed === method);

/** Whether every page may send this request, so that a page gains nothing by passing for the port's own. */
export const isOpenToAllPages = (method: string, headers: IncomingHttpHeaders, policy: CorsPolicy): boolean =>
  policy.origins.includes('*') &&
  allowsMethod(policy, method) &&
  (headers['content-type'] === undefined ||
    policy.headers.some((name) => /^(?:\*|content-type)$/i.test(name)));

export function checkOrigin(method: string, headers: IncomingHttpHeaders, policy: CorsPolicy): CorsDecision {
  const { origin } = headers;
  if (origin === undefined) {
    // An image or a `no-cors` request has no Origin. A link may be followed.
    const isEmbedded = isForeignWithoutOrigin(headers) && headers['sec-fetch-dest'] !== 'document';
    return isEmbedded && !policy.origins.includes('*') ? { kind: 'reject' } : PROCEED;
  }
  const preflightMethod = method === 'OPTIONS' ? headers['access-control-request-method'] : undefined;
  const isNamed = policy.origins.some((allowed) => matchesOrigin(allowed, origin.toLowerCase()));
  const isAllowed =
    (isNamed || policy.origins.includes('*')) && allowsMethod(policy, preflightMethod ?? method);
  // The browser would hide the response, but the request would have had its effect. Even a GET moves a consumer.
  if (!isAllowed) return isSameOrigin(origin, headers) ? PROCEED : { kind: 'reject' };
  // Only a page that is named may use the password or certificate that the browser remembers.
  const granted = isNamed
    ? { 'access-control-allow-origin': origin, 'access-control-allow-credentials': 'true', vary: 'Origin' }
    : { 'access-control-allow-origin': '*' };
  if (preflightMethod === undefined) return { kind: 'proceed', headers: granted };
  const allowedHeaders = policy.headers.includes('*')
    ? (headers['access-control-request-headers'] ?? '')
    : policy.headers.join(', ');
  return {
    kind: 'preflight',
    headers: {
      ...granted,
      'access-control-allow-methods': policy.methods.includes('*')
        ? preflightMethod
        : policy.methods.join(', '),
      'access-control-allow-headers': allowedHeaders,
      'access-control-max-age': PREFLIGHT_CACHE_SECONDS,
    },
  };
}

/** `https://*.example.com` matches the subdomains. */
function matchesOrigin(allowed: string, origin: string): boolean {
  const [scheme, domain] = allowed.split('//*');
  return domain === undefined
    ? allowed === origin && allowed !== '*'
    : origin.startsWith(`${scheme}//`) && origin.endsWith(domain);
}

/** A proxy may have replaced `Host`. A page of another origin cannot set either of the other two headers. */
function isSameOrigin(origin: string, headers: IncomingHttpHeaders): boolean {
  if (headers['sec-fetch-site'] !== undefined) return headers['sec-fetch-site'] === 'same-origin';
  const host = origin.replace(/^https?:\/\//, '');
  return host === headers.host || host === headers['x-forwarded-host'];
}
