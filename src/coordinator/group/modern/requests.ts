import { ErrorCode } from '../../../../protocol';
import { inOrder } from '../../../base/in-order';
import { estimateBytes } from '../../../config/memory-estimate';
import { coordinatorErrorOf } from '../../errors';
import type { Change } from '../context';
import type { GroupOperations } from '../coordinator';
import type { GroupTable } from '../group';
import { memoryClientOf } from '../memory';
import { GroupError } from './group-error';

interface Heartbeat {
  readonly groupId: string;
  readonly memberId: string;
  readonly memberEpoch: number;
  readonly clientId: string;
  readonly clientHost: string;
}

/** The heartbeat fields that a group stores. Each is null or absent unless it has changed. */
const STORED_FIELDS = [
  'subscribedTopicNames',
  'subscribedTopicRegex',
  'rackId',
  'processId',
  'userEndpoint',
  'clientTags',
  'taskOffsets',
  'taskEndOffsets',
] as const;
const ORDINARY_CLIENT_ID_LENGTH = 255;

/** By how much a heartbeat may grow its group; 0 for one that only keeps the session alive, or leaves. */
function payloadBytes(
  request: Heartbeat & { readonly [Field in (typeof STORED_FIELDS)[number]]?: unknown },
): number {
  if (request.memberEpoch < 0) return 0;
  if (request.memberEpoch === 0) return estimateBytes(request);
  let bytes = request.clientId.length > ORDINARY_CLIENT_ID_LENGTH ? estimateBytes(request.clientId) : 0;
  for (const field of STORED_FIELDS) if (request[field]) bytes += estimateBytes(request[field]);
  return bytes;
}

/** The heartbeat and describe APIs of one group type. */
export interface GroupProtocol<Request, Response, Description> {
  heartbeat(table: GroupTable, request: Request, nowMs: number): Change<Response> | GroupError;
  heartbeatError(errorCode: ErrorCode, errorMessage: string | null): Response;
  describe(table: GroupTable, groupId: string): Description | GroupError;
  describeError(groupId: string, errorCode: ErrorCode, errorMessage: string | null): NoInfer<Description>;
}

/** Runs heartbeat and describe requests on the shard that owns the group, and turns failures into error responses. */
export class GroupRequests<Request extends Heartbeat, Response, Description> {
  readonly #operations: GroupOperations;
  readonly #protocol: GroupProtocol<Request, Response, Description>;

  constructor(operations: GroupOperations, protocol: GroupProtocol<Request, Response, Description>) {
    this.#operations = operations;
    this.#protocol = protocol;
  }

  heartbeat(request: Request, done: (response: Response) => void): void {
    const protocol = this.#protocol;
    this.#operations.change(
      request.groupId,
      (shard, nowMs) => {
        const { groupId, memberId } = request;
        const bytes = payloadBytes(request);
        const isMember = bytes > 0 && shard.groups.get(groupId)?.members.has(memberId) === true;
        const full =
          bytes > 0 ? this.#operations.memory.check(bytes, isMember, memoryClientOf(request)) : null;
        const change =
          full === null
            ? protocol.heartbeat(shard, request, nowMs)
            : new GroupError(ErrorCode.GROUP_MAX_SIZE_REACHED, full);
        if (bytes > 0 && full === null) shard.sizes.changed(shard.groups.get(groupId), bytes);
        if (!(change instanceof GroupError)) return change;
        const response = protocol.heartbeatError(change.errorCode, change.errorMessage);
        return { records: [], response, replayed: () => {} };
      },
      done,
      (errorCode) => done(protocol.heartbeatError(coordinatorErrorOf(errorCode), null)),
    );
  }

  describe(groupIds: readonly string[], done: (groups: readonly Description[]) => void): void {
    inOrder(
      groupIds,
      (groupId, next: (group: Description) => void) => this.#describeOne(groupId, next),
      done,
    );
  }

  #describeOne(groupId: string, done: (group: Description) => void): void {
    const protocol = this.#protocol;
    if (groupId === '') {
      done(protocol.describeError(groupId, ErrorCode.INVALID_GROUP_ID, null));
      return;
    }
    this.#operations.operate(
      groupId,
      (shard) => {
        const result = protocol.describe(shard, groupId);
        const response =
          result instanceof GroupError
            ? protocol.describeError(groupId, result.errorCode, result.errorMessage)
            : result;
        return { records: [], response };
      },
      done,
      (errorCode) => done(protocol.describeError(groupId, coordinatorErrorOf(errorCode), null)),
    );
  }
}

/** Entry of a describe response for a group that cannot be described. */
export const describeError = (groupId: string, errorCode: ErrorCode, errorMessage: string | null) => ({
  errorCode,
  errorMessage,
  groupId,
  groupState: '' as const,
  groupEpoch: 0,
  assignmentEpoch: 0,
  assignorName: '',
  members: [] as const,
});

/** Heartbeat response of a consumer or share group that carries only an error code. */
export const heartbeatError = (errorCode: ErrorCode, errorMessage: string | null) => ({
  errorCode,
  errorMessage,
  memberId: null,
  memberEpoch: 0,
  heartbeatIntervalMs: 0,
  assignment: null,
});
