/** Access to the admin port: its bind address, and the permissions that routes require. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { IncomingHttpHeaders } from 'node:http';
import type { BrokerConfig } from '../../config/broker-config';
import { type HostPolicy, isHostAllowed } from '../../http/host-check';
import { type HttpResponse, jsonError, textResponse } from '../../http/response';
import type { TestEndpoint } from './test-controls';

/**
 * The bind address of the admin port; '' for all interfaces. Metrics contain topic and group names, which clients of a
 * secured broker need a permission to see, so without a token such a broker binds to localhost.
 */
export function adminHostOf(config: BrokerConfig): string {
  const host = config.value('admin.host');
  if (config.isSet('admin.host') || adminTokenOf(config) !== null) return host ?? '';
  const listeners = config.listeners.length > 0 ? config.listeners : [config.cluster!.links];
  const isSecured =
    (config.value('authorizer.class.name')?.trim() ?? '') !== '' ||
    listeners.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT');
  return isSecured ? 'localhost' : '';
}

export const adminTokenOf = (config: Pick<BrokerConfig, 'value'>): string | null =>
  config.value('admin.token')?.trim() || null;

/** `admin-token`: the token if one is set, and otherwise an allowed `Host`. */
export type Permission = 'admin-token' | 'test-controls';

export interface AccessPolicy {
  /** The value of admin.token; null if it is not set. */
  readonly token: string | null;
  readonly hosts: HostPolicy;
  /** null without --test-controls. */
  readonly tests: Pick<TestEndpoint, 'isOpenToAll'> | null;
}

export interface Requester {
  readonly headers: IncomingHttpHeaders;
  readonly remoteAddress: string;
}

/** Returns the response that denies the request, or null to allow it. */
type Check = (requester: Requester, policy: AccessPolicy) => HttpResponse | null;

const LOOPBACK = /^(?:::ffff:)?127\.|^::1$/;

const checks: Readonly<Record<Permission, Check>> = {
  'admin-token': ({ headers, remoteAddress }, { hosts, token }) => {
    // A web page does not know the token, so only a port without one needs the Host check.
    if (token === null)
      return isHostAllowed(headers, LOOPBACK.test(remoteAddress), hosts)
        ? null
        : textResponse(403, 'the name in the Host header is not allowed; add it to admin.allowed.hosts\n');
    if (hasBearerToken(headers.authorization, token)) return null;
    return {
      status: 401,
      headers: { 'www-authenticate': 'Bearer' },
      body: ['admin.token is missing or wrong\n'],
    };
  },
  'test-controls': ({ headers, remoteAddress }, { tests }) => {
    if (tests === null)
      return jsonError({ status: 404, message: 'this broker was started without --test-controls' });
    // A web page can send requests to localhost too. Browsers add an Origin header; other clients do not.
    if (headers.origin !== undefined)
      return jsonError({ status: 403, message: 'web pages may not control the broker' });
    if (tests.isOpenToAll || LOOPBACK.test(remoteAddress)) return null;
    const message = 'only clients on this machine are accepted; --test-controls all accepts others too';
    return jsonError({ status: 403, message });
  },
};

/** Returns the response for the first permission that the requester lacks, or null if it has all. */
export function checkPermissions(
  permissions: readonly Permission[],
  requester: Requester,
  policy: AccessPolicy,
): HttpResponse | null {
  for (const permission of permissions) {
    const denial = checks[permission](requester, policy);
    if (denial !== null) return denial;
  }
  return null;
}

function hasBearerToken(authorization: string | undefined, token: string): boolean {
  const presented = /^Bearer +(\S.*)$/i.exec(authorization ?? '')?.[1] ?? '';
  // Digests have equal lengths, so the timing reveals nothing about the token.
  const digest = (text: string, encoding: BufferEncoding): Buffer =>
    createHash('sha256').update(text, encoding).digest();
  const expected = digest(token, 'utf8');
  // Node decodes headers as Latin-1. `fetch` encodes them that way, whereas curl sends the bytes of UTF-8.
  return (['latin1', 'utf8'] as const).some((encoding) =>
    timingSafeEqual(digest(presented, encoding), expected),
  );
}
