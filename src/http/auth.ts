/** Who may read the admin port: where it listens, and the token that it wants. */
import { createHash, timingSafeEqual } from 'node:crypto';
import type { BrokerConfig } from '../config/broker-config';

/**
 * The address that the admin port is bound to; '' for all. Metrics have the names of topics and groups, which the clients
 * of a protected broker need a right to see: without a token its port is open to this machine alone.
 */
export function adminHostOf(config: BrokerConfig): string {
  const host = config.value('admin.host');
  if (config.isSet('admin.host') || adminTokenOf(config) !== null) return host ?? '';
  const listeners = config.listeners.length > 0 ? config.listeners : [config.cluster!.links];
  const isProtected =
    (config.value('authorizer.class.name')?.trim() ?? '') !== '' ||
    listeners.some(({ securityProtocol }) => securityProtocol !== 'PLAINTEXT');
  return isProtected ? 'localhost' : '';
}

export const adminTokenOf = (config: Pick<BrokerConfig, 'value'>): string | null =>
  config.value('admin.token')?.trim() || null;

/** What probes of containers ask, which send no token. */
const openPaths: readonly string[] = ['/livez', '/readyz'];

/** @param authorization  The header of the request. */
export function mayRead(path: string, authorization: string | undefined, token: string | null): boolean {
  if (token === null || openPaths.includes(path)) return true;
  const given = /^Bearer +(\S+)$/i.exec(authorization ?? '')?.[1] ?? '';
  // Digests have the same length, so the time tells nothing of the token.
  const digest = (text: string): Buffer => createHash('sha256').update(text).digest();
  return timingSafeEqual(digest(given), digest(token));
}
