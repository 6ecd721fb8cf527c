/** Explains why the broker has closed a connection without a response. */

import type { BrokerServices, ConnectionInfo } from '../../handlers/common/handler';
import { type Closure, closureSentence } from '../../telemetry/causes';
import type { Occurrence } from '../../telemetry/problem-log';
import { clientOf, untilRecovered } from './clients';

const METADATA_KEY = 3;
/** A healthy client that shuts down may abandon a handshake too, and so may a broker that dials again. */
const REPEATED: Partial<Occurrence> = {
  isConfirmed: ({ count, spanMs }) => count >= 5 && spanMs >= 2_000,
  pauseMsMax: 5_000,
  isLogged: false,
};

/** A null cause stands for the reason in the log. `PROTOCOL` stands for the security protocol of the listener. */
export const CLOSURES: Readonly<Record<Closure['code'], readonly [cause: string | null, remedy: string]>> = {
  'tls-not-expected': [
    'The client speaks TLS, but the listener has no TLS.',
    'Set security.protocol=PROTOCOL, or use the port of a TLS listener.',
  ],
  'tls-required': [
    'The client does not speak TLS, but the listener requires it.',
    'Set security.protocol=PROTOCOL, and trust the CA of the broker.',
  ],
  'http-not-expected': [
    'The client speaks HTTP, but this port is for Kafka clients.',
    'Use admin.port for the console, health checks and metrics, registry.port for schemas, or rest.port for the HTTP API.',
  ],
  'client-certificate-rejected': [
    null,
    'Give the client a valid certificate that the truststore of the broker trusts, or change ssl.client.auth.',
  ],
  'broker-certificate-rejected': [
    null,
    'Give the client the CA of the broker (ssl.truststore.location or ssl.ca.location), and connect to a host name that its certificate has.',
  ],
  'tls-handshake-abandoned': [
    'The client keeps disconnecting during the TLS handshake, so it probably does not trust the certificate of the broker. An overloaded broker has the same effect, because clients stop waiting for it.',
    'Give the client the CA of the broker (ssl.ca in KafkaJS), and connect to a host name that its certificate has. If the client reports a timeout, reduce the load on the broker instead.',
  ],
  'tls-handshake-failed': [
    null,
    'Check that the client trusts the certificate of the broker, and that ssl.enabled.protocols and ssl.cipher.suites match.',
  ],
  'sasl-required': [
    'The client does not authenticate, but the listener requires SASL.',
    'Set security.protocol=PROTOCOL, sasl.mechanism and the credentials.',
  ],
  'sasl-authentication-failed': [
    null,
    'Check the user name and password or the token, and that the user exists for this sasl.mechanism.',
  ],
  'sasl-session-expired': [
    null,
    'Use a client that authenticates again in time, or raise connections.max.reauth.ms.',
  ],
  'controller-listener': [null, 'Put the address of a listener for clients into bootstrap.servers.'],
  'unsupported-version': [
    null,
    'Let the client negotiate versions (api.version.request=true) instead of fixing one, or upgrade it.',
  ],
  'request-too-large': [
    null,
    'Lower max.request.size or raise socket.request.max.bytes, and check that the client speaks Kafka with security.protocol=PROTOCOL.',
  ],
  'invalid-request': [null, 'Check that the client speaks Kafka with security.protocol=PROTOCOL.'],
  'authentication-timed-out': [null, 'Set security.protocol=PROTOCOL in the client.'],
  'too-many-connections': [
    null,
    'Share one client instead of creating one for each task, close unused clients, or raise that limit.',
  ],
  'connection-closed': [null, 'If that names a limit, raise it or reduce the load of the client.'],
};

export function connectionProblem(
  broker: BrokerServices,
  connection: ConnectionInfo,
  closure: Closure,
): Occurrence {
  const { code } = closure;
  const [cause, remedy] = CLOSURES[code];
  const client = clientOf(connection, connection.activity);
  const attempt = { client, atMs: broker.host.monotonic.nowMs(), apiKey: METADATA_KEY };
  return {
    ...client,
    code,
    severity: 'error',
    subject: { type: 'listener', name: connection.listenerName },
    request: null,
    error: null,
    cause: cause ?? closureSentence(closure),
    remedy: remedy.replace('PROTOCOL', connection.securityProtocol),
    audience: 'operators',
    isLogged: true,
    ...(code === 'tls-handshake-abandoned' && REPEATED),
    isOver: client.clientId === null ? undefined : untilRecovered(broker.counters.clients, attempt),
  };
}
