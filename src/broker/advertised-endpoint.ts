/** The address under which a client reaches a broker. */

import { hostForClient } from '../../protocol';
import { IN_PROCESS_LISTENER, inProcessEndpoint } from '../config/in-process-listener';
import type { BrokerServices, ConnectionInfo } from '../handlers/handler';
import type { BrokerCluster } from './cluster';

/**
 * See `BrokerServices.advertisedEndpoint`.
 *
 * @param cluster  null for a single broker.
 */
export function advertisedEndpoint(
  { config, metadata }: Pick<BrokerServices, 'config' | 'metadata'>,
  cluster: BrokerCluster | null,
  nodeId: number,
  connection: Pick<ConnectionInfo, 'listenerName' | 'localAddress' | 'localPort'>,
): { host: string; port: number } | null {
  const { listenerName } = connection;
  if (listenerName === IN_PROCESS_LISTENER) {
    const isKnown = nodeId === config.nodeId || metadata.image.nodes.has(nodeId);
    return isKnown ? inProcessEndpoint(nodeId) : null;
  }
  if (nodeId !== config.nodeId) {
    const broker = metadata.image.nodes.get(nodeId);
    const endpoint = broker?.endpoints.find((one) => one.listenerName === listenerName);
    if (endpoint === undefined) return null;
    const { host, port } = endpoint;
    // The controller registers a broker that names no host with the address that it sees.
    const isSeenHere = host === '127.0.0.1' && config.advertisedListeners === null;
    if (host !== '' && !isSeenHere) return { host, port };
    const address = host || cluster!.addressOf(nodeId);
    return { host: hostForClient(address, connection.localAddress), port };
  }
  if (config.advertisedListeners === null) {
    return { host: connection.localAddress, port: connection.localPort };
  }
  const advertised = config.advertisedListeners.find(({ name }) => name === listenerName);
  if (advertised === undefined) return null;
  // Without an advertised host, or with port 0, the client can reach the address that it has connected to.
  return {
    host: advertised.host === '' ? connection.localAddress : advertised.host,
    port: advertised.port || connection.localPort,
  };
}
