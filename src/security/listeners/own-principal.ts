import { X509Certificate } from 'node:crypto';
import type { BrokerConfig } from '../../config/broker-config';
import { peerListenersOf } from '../../config/quorum';
import type { Stream } from '../../host/host';
import { anonymous, type Principal } from '../principal';
import type { ListenerSecurity } from './listener-security';

/**
 * The principal under which peers see this broker, assuming that they have the same configuration. It is null
 * while the broker has no token.
 */
export function ownPrincipal(config: BrokerConfig, security: ListenerSecurity): Principal | null {
  const login = security.logins.links?.current();
  if (login !== undefined) return login instanceof Error ? null : { type: 'User', name: login.user };
  const listener =
    peerListenersOf(config.cluster).find((one) => security.isUsable(one)) ??
    config.listeners.find(({ name }) => name === config.interBrokerListenerName);
  const own = config.cluster!.links.securityProtocol === 'SSL' ? security.tls.linkSettings()?.own : null;
  if (!own || listener?.securityProtocol !== 'SSL') return anonymous;
  const session = security.sessionsOf(listener)({
    peerCertificate: new X509Certificate(own.certificates).raw,
  } as Stream);
  // The session derives its principal at the first request.
  session.checkApi(0);
  return session.principal;
}
