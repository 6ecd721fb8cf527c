/** Controller operations on the voters of the metadata log (KIP-853). */
import { ErrorCode } from '../../../protocol';
import { refused } from '../api-error';
import { without } from '../transitions';
import type { Result, VoterChange } from '../types';
import type { ControllerContext, ControllerOutcome, ControllerState } from './state';

const taken: Result = { errorCode: ErrorCode.NONE, errorMessage: null };

const refuse = (errorCode: ErrorCode, message: string): ControllerOutcome<Result> => ({
  records: [],
  response: refused(errorCode, message),
});

/** Records the desired voters. The leader of the metadata log then reconfigures its Raft group. */
export function changeVoter(
  { image }: Pick<ControllerState, 'image'>,
  { nodeId, incarnation, isVoter }: VoterChange,
  {
    config,
    configuredVoterIds,
    isAlive,
    lacksVote,
  }: Pick<ControllerContext, 'config' | 'configuredVoterIds' | 'isAlive' | 'lacksVote'>,
): ControllerOutcome<Result> {
  const isLost = (id: number): boolean => !isAlive(id) && lacksVote?.(id) === true;
  const listed = image.voterIds ?? configuredVoterIds;
  // If all voters were lost, `cluster recover` has given this node a vote that no list records yet.
  const present = listed.every(isLost) ? [...listed, config.nodeId] : listed;
  const known = image.nodes.get(nodeId)?.incarnation;
  const isOther = known !== undefined && incarnation !== known;
  if (isVoter && present.includes(nodeId))
    return refuse(ErrorCode.DUPLICATE_VOTER, `Node ${nodeId} is a voter already.`);
  // Kafka times out waiting for such a node, so the same error code is returned.
  if (isVoter && (known === undefined || isOther || !isAlive(nodeId)))
    return refuse(
      ErrorCode.REQUEST_TIMED_OUT,
      `No node ${nodeId} with that directory follows the metadata log.`,
    );
  if (!isVoter && (!present.includes(nodeId) || isOther))
    return refuse(
      ErrorCode.VOTER_NOT_FOUND,
      `No node ${nodeId} with that directory is among the voters ${present.join()}.`,
    );
  const nodeIds = isVoter ? [...present, nodeId] : without(present, [nodeId]);
  if (nodeIds.length === 0) return refuse(ErrorCode.VOTER_NOT_FOUND, `Node ${nodeId} is the last voter.`);
  // A node gets its vote only while it is up, so no majority will need a lost one.
  const voting = nodeIds.filter((id) => !isLost(id));
  if (voting.filter(isAlive).length * 2 <= voting.length)
    return refuse(ErrorCode.INVALID_REQUEST, `No majority of the voters ${nodeIds.join()} is alive.`);
  return { records: [{ kind: 'voters', nodeIds }], response: taken };
}

export function unregisterController(
  { image }: Pick<ControllerState, 'image'>,
  { nodeId }: { readonly nodeId: number },
  { configuredVoterIds, isAlive }: Pick<ControllerContext, 'configuredVoterIds' | 'isAlive'>,
): ControllerOutcome<Result> {
  if ((image.voterIds ?? configuredVoterIds).includes(nodeId))
    return refuse(ErrorCode.INVALID_REQUEST, `Controller ${nodeId} is a voter.`);
  const broker = image.nodes.get(nodeId);
  if (broker?.isControllerOnly !== true)
    return refuse(ErrorCode.CONTROLLER_ID_NOT_REGISTERED, `No controller ${nodeId} is registered.`);
  if (isAlive(nodeId)) return refuse(ErrorCode.INVALID_REQUEST, `Controller ${nodeId} is alive.`);
  return { records: [{ kind: 'unregister-broker', broker }], response: taken };
}
