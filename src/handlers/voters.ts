/** Shared by the handlers for metadata quorum voters. */

import { ErrorCode, hostForClient, type RemoveRaftVoterRequest, zeroUuid } from '../../protocol';
import { namedHost } from '../config/listeners';
import { type BrokerAddress, PEER_LISTENER } from '../config/quorum';
import { refused } from '../metadata/api-error';
import type { Result, VoterChange } from '../metadata/types';
import { asIs, delayed } from './delayed';
import type { RequestContext } from './handler';

/** A client listener may have the same name. */
export const isAtController = ({ broker, connection }: RequestContext): boolean =>
  connection.listenerName === PEER_LISTENER &&
  broker.config.listeners.every(({ name }) => name !== PEER_LISTENER);

/** The address of a node's controller listener; null if it has none. */
export function controllerAddress(
  nodeId: number,
  { broker, connection: { localAddress, localPort } }: RequestContext,
): BrokerAddress | null {
  const { cluster } = broker.config;
  const ownHost = cluster?.advertisedPeer?.host ?? namedHost(cluster?.peerListener?.host ?? '');
  if (nodeId === broker.nodeId) {
    const { endpoints = [] } = broker.metadata.image.nodes.get(nodeId) ?? {};
    const own = endpoints.find(({ listenerName }) => listenerName === PEER_LISTENER);
    if (own !== undefined) return { host: ownHost || localAddress, port: own.port };
  }
  const voter = cluster?.voters.find((one) => one.nodeId === nodeId);
  if (voter === undefined)
    return broker.advertisedEndpoint(nodeId, { listenerName: PEER_LISTENER, localAddress, localPort });
  // Only a listener on all addresses can be reached at another one than the configured one.
  return { host: ownHost === '' ? hostForClient(voter.host, localAddress) : voter.host, port: voter.port };
}

export async function changeVoter(
  { clusterId, voterDirectoryId, voterId }: RemoveRaftVoterRequest,
  change: Pick<VoterChange, 'isVoter' | 'timeoutMs'>,
  { broker: { metadata } }: RequestContext,
): Promise<Result> {
  const own = metadata.image.clusterId;
  if (clusterId !== null && clusterId !== own)
    return refused(
      ErrorCode.INCONSISTENT_CLUSTER_ID,
      `The request is for cluster ${clusterId}, and this is ${own}.`,
    );
  if (voterId < 0 || voterDirectoryId === zeroUuid)
    return refused(ErrorCode.INVALID_REQUEST, 'A voter must be identified by its node id and directory id.');
  return delayed((respond) =>
    metadata.changeVoter({ ...change, nodeId: voterId, incarnation: voterDirectoryId }, respond(asIs)),
  );
}
