/** The network of links: each connection has the TLS and SASL settings of the listener that it goes to. */
import type { Address } from '../cluster/peer-address';
import type { ClusterConfig } from '../config/quorum';
import type { Host, Network, TlsSettings } from '../host/host';
import type { ListenerSecurity } from '../security/listeners/listener-security';
import type { LoginSource } from '../security/sasl/client';
import { withLogin } from './link-login';

export type LinkSecurity = Pick<ListenerSecurity, 'logins' | 'tls'>;

export function linkNetwork(host: Host, cluster: ClusterConfig, { logins, tls }: LinkSecurity): Network {
  const { network } = host;
  const secured = (settings: () => TlsSettings | null, source: LoginSource | null): Network['connect'] => {
    const connect: Network['connect'] = (at, handler, done) =>
      network.connect({ ...at, tls: settings() }, handler, done);
    if (source === null) return connect;
    return (at, handler, done) => {
      const login = source.current();
      if (login instanceof Error) host.endOfTurn(() => done(login, null));
      else withLogin(connect, login, host)(at, handler, done);
    };
  };
  const toController = secured(() => tls.linkSettings(), logins.links);
  const toBroker: Network['connect'] = (at, handler, done) => {
    const { login, problem } = logins.interBroker!;
    const { listener } = cluster.interBroker!;
    const settings = (): TlsSettings | null =>
      listener.securityProtocol.endsWith('SSL') ? tls.settingsOf(listener) : null;
    if (problem === null) secured(settings, login)(at, handler, done);
    else host.endOfTurn(() => done(problem, null));
  };
  return {
    ...network,
    connect: (at, handler, done) =>
      ((at as Address).isInterBroker === true ? toBroker : toController)(at, handler, done),
  };
}
