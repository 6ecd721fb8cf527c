/** Shared by the handlers for metadata quorum voters. */

import { ErrorCode, hostForClient, type RemoveRaftVoterRequest, zeroUuid } from '../../protocol';
import { type BrokerAddress, PEER_LISTENER } from '../config/quorum';
import { refused } from '../metadata/api-error';
import type { Result, VoterChange } from '../metadata/types';
import { asIs, delayed } from './delayed';
import type { RequestContext } from './handler';

/** A client listener may have the same name. */
export const isAtController = ({ broker, connection }: RequestContext): boolean =>
  connection.listenerName === PEER_LISTENER &&
  broker.config.listeners.every(({ name }) => name !== PEER_LISTENER);

/** The controller listener address of a node, for a tool connected to a controller listener; null if it has none. */
export function controllerAddress(
  nodeId: number,
  { broker, connection }: RequestContext,
): BrokerAddress | null {
  if (nodeId === broker.nodeId) return { host: connection.localAddress, port: connection.localPort };
  const configured = broker.config.cluster?.voters.find((voter) => voter.nodeId === nodeId);
  if (configured === undefined) return broker.advertisedEndpoint(nodeId, connection);
  return { host: hostForClient(configured.host, connection.localAddress), port: configured.port };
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
