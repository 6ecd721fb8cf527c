/**
 * Protection against DNS rebinding, where a web page points its own domain at the broker and then reads an HTTP
 * port as its own origin. Such a request carries the page's domain in `Host`.
 */
import type { IncomingHttpHeaders } from 'node:http';
import { hostname } from 'node:os';
import { isLoopback } from '../base/loopback';
import type { BrokerConfig } from '../config/broker-config';
import { listElements } from '../config/keys';

export interface HostPolicy {
  /** Lower-case names under which the broker is known. `*` stands for all, and `*.x` for those that end in `.x`. */
  readonly names: readonly string[];
  /** Other public names are rejected for every client, and not only for those that may be a web page. */
  readonly isStrict: boolean;
  /** The setting that allows more names. */
  readonly key: string;
}

/** IP addresses, single labels, and domains that cannot be registered in the public DNS. */
const NOT_PUBLIC =
  /^(?:[^.]*|\[.*\]|\d+(?:\.\d+){3}|.*\.(?:localhost|localdomain|local|internal|svc|home\.arpa))$/;

/** Names that no other machine can claim. */
const ADDRESS_OR_LOCALHOST = /^(?:\[[\da-f:.]+\]|\d+(?:\.\d+){3}|(?:[\w.-]+\.)?localhost)$/;
const PROXY_HEADER = /^(?:forwarded|via|x-real-ip|x-forwarded-.*)$/;

/** A socket that accepts both families reports an IPv4 address in the form of IPv6. */
export const unmapped = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)/, '');

export const hostNameOf = ({ host = '' }: IncomingHttpHeaders): string =>
  host.toLowerCase().replace(/\.?(?::\d*)?$/, '');

export const hasProxyHeader = (headers: IncomingHttpHeaders): boolean =>
  Object.keys(headers).some((header) => PROXY_HEADER.test(header));

/** A proxy on this machine that adds no header still passes on the name under which it is published. */
export function showsProxy(headers: IncomingHttpHeaders, address: string, { isStrict }: HostPolicy): boolean {
  if (hasProxyHeader(headers)) return true;
  const name = hostNameOf(headers);
  return (
    isLoopback(address) &&
    !(isStrict ? ADDRESS_OR_LOCALHOST : NOT_PUBLIC).test(name) &&
    name !== hostname().toLowerCase()
  );
}

export function hostPolicyOf(
  config: BrokerConfig,
  allowedKey = 'admin.allowed.hosts',
  hostKey = 'admin.host',
): HostPolicy {
  const listed = listElements(config.value(allowedKey) ?? '');
  const ofListeners = [...config.listeners, ...(config.advertisedListeners ?? [])].map(({ host }) => host);
  const names = [...listed, ...ofListeners, config.value(hostKey) ?? '', hostname()];
  return {
    names: names.map((name) => name.trim().toLowerCase()),
    isStrict: listed.length > 0,
    key: allowedKey,
  };
}

/** `local` and `remote` are other programs than browsers, on this machine and on another. */
export type ClientKind = 'browser' | 'local' | 'remote';

export const clientKindOf = (headers: IncomingHttpHeaders, address: string): ClientKind =>
  mayBeBrowser(headers) ? 'browser' : isLoopback(address) ? 'local' : 'remote';

/**
 * Why the request is rejected; null if its host name is allowed. A browser may use only addresses and the names of the
 * policy, because another machine of the network can claim `name` or `name.local`, and serve a page there. Other programs
 * may use any private name, and Prometheus on another machine any name at all.
 */
export function hostProblem(
  headers: IncomingHttpHeaders,
  client: ClientKind,
  { isStrict, key, names }: HostPolicy,
): string | null {
  const isAllowed = (name: string): boolean => {
    const matches = (known: string): boolean =>
      known.startsWith('*') ? name.endsWith(known.slice(1)) : name === known;
    if (name !== '' && (ADDRESS_OR_LOCALHOST.test(name) || names.some(matches))) return true;
    if (client === 'browser') return false;
    return NOT_PUBLIC.test(name) || (!isStrict && (client === 'remote' || isServiceName(name, names)));
  };
  const problemIn = (header: string): string =>
    `The name in the ${header} header is not allowed. If it is your name for this server, add it to ${key}`;
  if (!isAllowed(hostNameOf(headers))) return problemIn('Host');
  // Behind a proxy that replaces Host, the first of these is the name that the browser used.
  const forwarded = headers['x-forwarded-host']?.toString().split(',', 1)[0]?.trim();
  return client !== 'browser' || forwarded === undefined || isAllowed(hostNameOf({ host: forwarded }))
    ? null
    : problemIn('X-Forwarded-Host');
}

export const hasPrivateName = (headers: IncomingHttpHeaders): boolean => NOT_PUBLIC.test(hostNameOf(headers));

/**
 * Whether a page on `localhost` or with HTTPS has called its own server, which has replaced `Host`. Browsers send
 * Sec-Fetch-Site only to such origins, which cannot be rebound, and a page cannot add it. Referer and X-Forwarded-For
 * alone prove nothing, because a rebound page can obtain both.
 */
export function isFromProxyOfPage(headers: IncomingHttpHeaders): boolean {
  const page = URL.parse(headers.origin ?? headers.referer ?? '');
  return headers['sec-fetch-site'] === 'same-origin' && page?.host !== headers.host?.toLowerCase();
}

/**
 * Whether the name is SERVICE.NAMESPACE in the broker's own Kubernetes namespace. The sidecar of a service mesh delivers
 * such requests over loopback. Browsers get no exception, because a namespace such as `dev` is also a public domain.
 */
function isServiceName(name: string, known: readonly string[]): boolean {
  const namespace = /^[^.]+\.([^.]+)$/.exec(name)?.[1];
  return namespace !== undefined && known.some((own) => `${own}.`.includes(`.${namespace}.svc.`));
}

/**
 * A page cannot remove Accept-Language. Node's `fetch` sends it too, but with Sec-Fetch-Mode, which a page cannot add
 * and browsers do not send over plain HTTP. PowerShell names itself Mozilla too.
 */
const mayBeBrowser = (headers: IncomingHttpHeaders): boolean =>
  /^Mozilla\/(?!.*PowerShell\/)/.test(headers['user-agent'] ?? '') ||
  (headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined);
