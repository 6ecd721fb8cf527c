/**
 * Protection against DNS rebinding, where a web page points its own domain at the broker and then reads the admin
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
  /** Other names are rejected for every client, and not only for those that may be a web page. */
  readonly isStrict: boolean;
}

/** IP addresses, single labels, and domains that cannot be registered in the public DNS. */
const NOT_PUBLIC =
  /^(?:[^.]*|\[.*\]|\d+(?:\.\d+){3}|.*\.(?:localhost|localdomain|local|internal|svc|home\.arpa))$/;

/** Names that no other machine can claim. */
export const ADDRESS_OR_LOCALHOST = /^(?:\[[\da-f:.]+\]|\d+(?:\.\d+){3}|(?:[\w.-]+\.)?localhost)$/;
const PROXY_HEADER = /^(?:forwarded|via|x-real-ip|x-forwarded-.*)$/;

/** A socket that accepts both families reports an IPv4 address in the form of IPv6. */
export const unmapped = (address = ''): string => address.replace(/^::ffff:(?=\d+\.)/, '');

export const hostNameOf = ({ host = '' }: IncomingHttpHeaders): string =>
  host.toLowerCase().replace(/\.?(?::\d*)?$/, '');

/** A proxy on this machine that adds no header still passes on the name under which it is published. */
export function showsProxy(headers: IncomingHttpHeaders, address: string, { isStrict }: HostPolicy): boolean {
  if (Object.keys(headers).some((header) => PROXY_HEADER.test(header))) return true;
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
  return { names: names.map((name) => name.trim().toLowerCase()), isStrict: listed.length > 0 };
}

/**
 * Prometheus on another machine may use any DNS name of the broker, so by default an unknown name is rejected only
 * for browsers and for clients on the loopback interface.
 */
export function isHostAllowed(
  headers: IncomingHttpHeaders,
  isFromLoopback: boolean,
  { isStrict, names }: HostPolicy,
): boolean {
  const name = hostNameOf(headers);
  const matches = (known: string): boolean =>
    known.startsWith('*') ? name.endsWith(known.slice(1)) : name === known;
  if (NOT_PUBLIC.test(name) || names.some(matches)) return true;
  return !isStrict && (!isFromLoopback || isServiceName(name, names)) && !mayBeBrowser(headers);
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
 * and browsers do not send over plain HTTP.
 */
const mayBeBrowser = (headers: IncomingHttpHeaders): boolean =>
  headers['user-agent']?.startsWith('Mozilla/') === true ||
  (headers['accept-language'] !== undefined && headers['sec-fetch-mode'] === undefined);
