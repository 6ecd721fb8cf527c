/** The network of links: each connection has the TLS and SASL settings of the listener that it goes to. */
import { isRejection } from '../cluster/dial-rejections';
import type { Address } from '../cluster/peer-address';
import type { BrokerConfig } from '../config/broker-config';
import type { Host, Network, TlsSettings } from '../host/host';
import type { ListenerSecurity } from '../security/listeners/listener-security';
import type { LoginAttempt } from '../security/sasl/link-login';
import { hasTls } from '../security/tls/tls-listeners';
import { LinkLoginError, withLogin } from './link-login';

export type LinkSecurity = Pick<ListenerSecurity, 'loginFor' | 'logins' | 'tls'>;

export function linkNetwork(host: Host, config: BrokerConfig, security: LinkSecurity): Network {
  const { logins, tls } = security;
  const settingsFor = ({ listenerName }: Address): readonly [TlsSettings | null, LoginAttempt] => {
    const listener = config.listeners.find(({ name }) => name === listenerName);
    return listener === undefined
      ? [tls.linkSettings(), { login: logins.links, problem: null }]
      : [hasTls(listener) ? tls.settingsOf(listener) : null, security.loginFor(listener)];
  };
  return {
    ...host.network,
    connect(at, handler, done) {
      const [settings, { login: source, problem }] = settingsFor(at);
      const connect = withTls(host.network, settings, tls);
      const login = problem ?? source?.current();
      if (login === undefined) connect(at, handler, done);
      else if (login instanceof Error) host.endOfTurn(() => done(new LinkLoginError(login.message), null));
      else withLogin(connect, login, host)(at, handler, done);
    },
  };
}

/**
 * If a renewal has replaced the authority on all nodes at once, each has postponed its new stores. The first node that
 * restarts has only those, and the others follow when they meet it.
 */
function withTls(
  network: Network,
  settings: TlsSettings | null,
  tls: LinkSecurity['tls'],
): Network['connect'] {
  return (at, handler, done) =>
    network.connect({ ...at, tls: settings }, handler, (error, stream) => {
      const postponed = settings !== null && isRejection(error) ? tls.postponedFor(settings) : null;
      if (postponed === null) return done(error, stream);
      network.connect({ ...at, tls: postponed }, handler, (_error, renewed) => {
        if (renewed === null) return done(error, null);
        tls.adoptPostponed(postponed);
        done(null, renewed);
      });
    });
}
