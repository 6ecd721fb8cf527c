/** The clients of a mirror: one for its source and one for its own cluster. */

import type { MirrorContext } from '../../../broker/mirrors';
import { Cluster, parseBootstrap } from '../../../client/cluster';
import { BrokerConnectionError } from '../../../client/errors';
import { InProcessSocket } from '../../../client/in-process-socket';
import { logIn } from '../../../client/sasl-login';
import { inProcessEndpoint, nodeIdOfInProcessHost } from '../../../config/in-process-listener';
import { readClientTls } from '../../../security/tls/client-settings';
import { CopyError } from '../../common/errors';
import { HostSocket } from './host-socket';
import type { Timers } from './timers';

export const TIMEOUT_MS = 10_000;
const NONCE_BYTES = 24;
/** Kafka's own limit. The computation blocks the event loop. */
const SCRAM_ITERATIONS_MAX = 16_384;

/** A mirror's settings hold its keys and certificates themselves. */
const noFiles = {
  read(): never {
    throw new CopyError('a mirror reads no files');
  },
};

/** @throws CopyError, RefusedSettingError  The message never has a secret. */
export function sourceClient(
  { services: { host } }: MirrorContext,
  name: string,
  settings: ReadonlyMap<string, string>,
  clock: Timers,
): Cluster {
  const bootstrap = parseBootstrap(settings.get('bootstrap.servers')!);
  if (bootstrap === null) throw new CopyError('bootstrap.servers: expected host:port, separated by commas');
  const protocol = settings.get('security.protocol') ?? 'PLAINTEXT';
  if (!/^(?:SASL_)?(?:PLAINTEXT|SSL)$/.test(protocol))
    throw new CopyError('security.protocol: expected PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL');
  const tls = protocol.endsWith('SSL') ? readClientTls(settings, noFiles) : null;
  if (tls !== null) host.network.checkTls?.(tls);
  const account = {
    mechanism: settings.get('sasl.mechanism') ?? '',
    user: settings.get('sasl.username') ?? '',
    password: settings.get('sasl.password') ?? '',
    isToken: settings.get('sasl.token') === 'true',
    iterationsMax: SCRAM_ITERATIONS_MAX,
  };
  const logsIn = protocol.startsWith('SASL');
  if (logsIn && !/^(?:PLAIN|SCRAM-SHA-(?:256|512))$/.test(account.mechanism))
    throw new CopyError('sasl.mechanism: expected PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512');
  return new Cluster({
    bootstrap,
    clientId: `pyralog-mirror-${name}`,
    timeoutMs: TIMEOUT_MS,
    clock,
    dial: async (address, timeoutMs) => {
      const socket = await HostSocket.open(host.network, address, tls, timeoutMs);
      if (!clock.isClosed) return socket;
      socket.destroy();
      throw new BrokerConnectionError('CLOSED', 'The mirror is closed');
    },
    login: async (connection) => {
      if (logsIn) await logIn(connection, account, host.random.bytes(NONCE_BYTES).toString('base64url'));
    },
  });
}

export function ownClient({ connect, services: { host, nodeId } }: MirrorContext, clock: Timers): Cluster {
  return new Cluster({
    bootstrap: [inProcessEndpoint(nodeId)],
    clientId: 'pyralog-mirror',
    timeoutMs: TIMEOUT_MS,
    clock,
    dial: ({ host: name }) =>
      InProcessSocket.open(
        (stream) => connect(nodeIdOfInProcessHost(name) ?? -1, stream),
        (run) => host.endOfTurn(run),
      ).catch((error: Error) => {
        throw new BrokerConnectionError('UNREACHABLE', `Cannot reach ${name}: ${error.message}`);
      }),
  });
}
