/** Decides on which addresses the listeners are bound, where that is not simply the host in `listeners`. */
import { isLoopback } from '../base/loopback';
import { type ListenerConfig, namedHost } from './listeners';
import type { ClusterConfig } from './quorum';

/**
 * Whether a listener moves to the address of `--host`. The first always does. Another keeps an address that was written
 * for it, so that it is never opened further, unless `host` confines the process to its machine.
 */
export const takesHost = (own: string, host: string, isFirst: boolean): boolean =>
  isFirst || namedHost(own) === '' || (isLoopback(host) && !isLoopback(own));

export interface Listening {
  /** For clients. */
  readonly listeners: readonly ListenerConfig[];
  readonly cluster: ClusterConfig | null;
}

/** @param host  From `--host`. */
export function withBindHosts(
  { cluster, listeners }: Listening,
  nodeId: number,
  host: string | null,
): Listening {
  const atHost = (listener: ListenerConfig, isForLinks: boolean): ListenerConfig => {
    const isFirst = listener === listeners[0];
    if (host === null || !takesHost(listener.host, host, isFirst)) return listener;
    return isForLinks && !isFirst && !isReachableAt(host, cluster!, nodeId)
      ? listener
      : { ...listener, host };
  };
  if (cluster === null) return { cluster, listeners: listeners.map((one) => atHost(one, false)) };
  const self = cluster.voters.find((voter) => voter.nodeId === nodeId);
  // Without a controller listener, the other nodes may connect to any listener of clients.
  const ofClients = listeners.map((one) =>
    atHost(one, cluster.peerListener === null || one === cluster.interBroker?.listener),
  );
  const isLocal = hasLocalQuorum(cluster);
  // Nodes learn each other's host from the source address of a connection, which for 127.0.0.2 is 127.0.0.1.
  const localHost = self === undefined || /^(?:127\.0\.0\.1|::1)$/.test(self.host) ? 'localhost' : self.host;
  const ofPeers = (listener: ListenerConfig): ListenerConfig => {
    if (!isLocal) return atHost(listener, true);
    return isLoopback(listener.host) ? listener : { ...listener, host: localHost };
  };
  const { advertisedPeers, extraPeerListeners, interBroker, peerListener } = cluster;
  const main = peerListener && ofPeers(peerListener);
  const extra = extraPeerListeners.map(ofPeers);
  return {
    listeners: ofClients,
    cluster: {
      ...cluster,
      peerListener: main,
      extraPeerListeners: extra,
      advertisedPeers: isLocal
        ? [main ?? [], extra].flat().filter((one) => one.host === localHost && localHost !== 'localhost')
        : advertisedPeers,
      interBroker: interBroker && {
        ...interBroker,
        listener: ofClients[listeners.indexOf(interBroker.listener)]!,
      },
    },
  };
}

/** Whether the settings name no address at which another machine could reach a controller. */
function hasLocalQuorum(cluster: ClusterConfig): boolean {
  const { advertisedPeers, bootstrapServers, peerListener, voters } = cluster;
  if (voters.length > 0) return voters.every(({ host }) => isLoopback(host));
  // A voter of a dynamic quorum has the address that it advertises, or else that of its listener.
  const own = namedHost(peerListener?.host ?? '') || 'localhost';
  return [...bootstrapServers, ...advertisedPeers, { host: own }].every(({ host }) => isLoopback(host));
}

/** False if the quorum's addresses show that the other nodes connect to this one elsewhere. */
function isReachableAt(host: string, cluster: ClusterConfig, nodeId: number): boolean {
  // A wildcard covers one version of IP at most, and a listener without a host covers both.
  if (namedHost(host) === '') return false;
  if (hasLocalQuorum(cluster)) return isLoopback(host);
  const { voters } = cluster;
  const own = voters.find((voter) => voter.nodeId === nodeId)?.host;
  if (isLoopback(host)) return voters.length === 1 && own !== undefined;
  const isAddress = /^[\d.]+$|:/.test(namedHost(own ?? '')) && /^[\d.]+$|:/.test(host);
  return !isAddress || own === host;
}

/** Warnings for the listeners that `host` has not confined. */
export function sparedListeners({ cluster, listeners }: Listening, host: string): string[] {
  if (namedHost(host) === '') return [];
  return [...listeners, cluster?.peerListener ?? [], cluster?.extraPeerListeners ?? []]
    .flat()
    .filter((listener) => takesHost(listener.host, host, false))
    .map(
      ({ name, port }) =>
        `--host ${host} does not apply to port ${port} (${name}), because the other nodes connect to it at another address. To restrict the port, write its host in listeners.`,
    );
}

/**
 * A voter whose port no listener has opens it with the protocol of the inter-broker listener. The user has not asked for a
 * plaintext port there if that listener is merely the default, or is bound to fewer addresses.
 *
 * @param isSelected  Whether a setting names the inter-broker listener.
 */
export function unaskedControllerPort({ cluster, listeners }: Listening, isSelected: boolean): string[] {
  const implied = cluster?.peerListener;
  const model = listeners.find(({ name }) => name === implied?.name);
  if (!implied || model?.securityProtocol !== 'PLAINTEXT' || isLoopback(implied.host)) return [];
  if (listeners.every(({ securityProtocol }) => securityProtocol === 'PLAINTEXT')) return [];
  if (isSelected && ['', implied.host].includes(namedHost(model.host))) return [];
  const remedy = isSelected
    ? 'Give that port a listener in listeners and controller.listener.names, with the protocol that it needs, or with PLAINTEXT'
    : `Set inter.broker.listener.name to a listener with the protocol that it needs, or to ${model.name}`;
  return [
    `Port ${implied.port} of controller.quorum.voters would accept other machines without TLS or SASL, although the settings ask for them. ${remedy} if that is intended.`,
  ];
}
