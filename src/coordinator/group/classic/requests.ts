/** Requests of the classic protocol, on the groups that this node coordinates. */

import { ErrorCode } from '../../../../protocol';
import { inOrder } from '../../../base/in-order';
import { estimateBytes } from '../../../config/memory-estimate';
import type { Outcome } from '../../../replicated/machine';
import { coordinatorErrorOf } from '../../errors';
import { nothingToWrite, type Step } from '../context';
import type { GroupOperations } from '../coordinator';
import { memoryClientOf } from '../memory';
import type { GroupShard } from '../shard';
import type { ParkedRequest } from '../types';
import { ClassicGroup, joinError, syncError } from './group';
import { joinGroup } from './join';
import { describeGroup, heartbeat, leaveGroup } from './membership';
import type { MigratingClassicMembers } from './migrating-members';
import { syncGroup } from './sync';
import type {
  ClassicGroups,
  DescribedGroup,
  GroupHeartbeat,
  JoinedGroup,
  JoinGroup,
  LeaveGroup,
  LeftGroup,
  SyncedGroup,
  SyncGroup,
} from './types';

const nothingToCancel: ParkedRequest = { cancel() {} };

export class LocalClassicGroups implements ClassicGroups {
  readonly #all: GroupOperations;
  readonly #elsewhere: MigratingClassicMembers;

  constructor(all: GroupOperations, elsewhere: MigratingClassicMembers) {
    this.#all = all;
    this.#elsewhere = elsewhere;
  }

  join(request: JoinGroup, done: (response: JoinedGroup) => void): ParkedRequest {
    const { groupId, memberId, sessionTimeoutMs } = request;
    const { sessionTimeoutMsMin, sessionTimeoutMsMax } = this.#all.settings;
    const runtime = this.#all.runtimeOf(groupId);
    let refused: ErrorCode = ErrorCode.NONE;
    if (this.#all.isStopping) refused = ErrorCode.COORDINATOR_NOT_AVAILABLE;
    else if (groupId === '') refused = ErrorCode.INVALID_GROUP_ID;
    else if (sessionTimeoutMs < sessionTimeoutMsMin || sessionTimeoutMs > sessionTimeoutMsMax)
      refused = ErrorCode.INVALID_SESSION_TIMEOUT;
    if (refused !== ErrorCode.NONE) {
      done(joinError(memberId, refused));
      return nothingToCancel;
    }
    if (runtime === undefined) {
      done(joinError('', ErrorCode.NOT_COORDINATOR));
      return nothingToCancel;
    }
    const parked = new Parked(done);
    this.#all.step(
      runtime,
      (shard, context) =>
        this.#withinMemory(shard, request, request, () =>
          this.#elsewhere.serves(shard.groups.get(groupId))
            ? this.#elsewhere.join(shard, request, parked.answer)
            : joinGroup(context, shard, request, parked.answer),
        ) ?? reject(parked, joinError(request.memberId, ErrorCode.GROUP_MAX_SIZE_REACHED)),
      (errorCode) => parked.answer(joinError('', errorCode)),
    );
    return parked;
  }

  sync(request: SyncGroup, done: (response: SyncedGroup) => void): ParkedRequest {
    const { groupId } = request;
    const runtime = this.#all.runtimeOf(groupId);
    if (this.#all.isStopping || groupId === '' || runtime === undefined) {
      done(syncError(this.#all.unservedError(groupId)));
      return nothingToCancel;
    }
    const parked = new Parked(done);
    this.#all.step(
      runtime,
      (shard, context) =>
        this.#withinMemory(shard, request, request.assignments, () =>
          this.#elsewhere.serves(shard.groups.get(groupId))
            ? this.#elsewhere.sync(shard, request, parked.answer)
            : syncGroup(context, groupOf(shard, groupId), request, parked.answer),
        ) ?? reject(parked, syncError(ErrorCode.GROUP_MAX_SIZE_REACHED)),
      (errorCode) => parked.answer(syncError(errorCode)),
    );
    return parked;
  }

  heartbeat(request: GroupHeartbeat, done: (errorCode: ErrorCode) => void): void {
    const { groupId } = request;
    const runtime = this.#all.runtimeOf(groupId);
    if (this.#all.isStopping || groupId === '' || runtime === undefined) {
      done(this.#all.unservedError(groupId));
      return;
    }
    if (runtime.isReady) {
      const { machine } = runtime;
      done(
        this.#elsewhere.serves(machine.groups.get(groupId))
          ? this.#elsewhere.heartbeat(machine, request)
          : heartbeat(machine.context, groupOf(machine, groupId), request),
      );
      return;
    }
    runtime.operate(nothing, ({ refused }) => {
      // A member need not know that its coordinator is loading: its session starts again afterwards.
      const isLoading = refused?.errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
      done(refused === null || isLoading ? ErrorCode.NONE : (refused.errorCode as ErrorCode));
    });
  }

  leave(request: LeaveGroup, done: (response: LeftGroup) => void): void {
    const { groupId } = request;
    const refuse = (errorCode: ErrorCode): void =>
      done({ errorCode: coordinatorErrorOf(errorCode), members: [] });
    const runtime = this.#all.runtimeOf(groupId);
    if (this.#all.isStopping || groupId === '' || runtime === undefined) {
      refuse(this.#all.unservedError(groupId));
      return;
    }
    this.#all.step(
      runtime,
      (shard, context) => {
        const left = this.#elsewhere.serves(shard.groups.get(groupId))
          ? this.#elsewhere.leave(shard, request)
          : leaveGroup(context, groupOf(shard, groupId), request);
        const { settled, response } = left;
        return {
          ...left,
          settled: (errorCode) => {
            settled(errorCode);
            if (errorCode === ErrorCode.NONE) done(response);
            else refuse(errorCode);
          },
        };
      },
      refuse,
    );
  }

  describe(groupIds: readonly string[], done: (groups: readonly DescribedGroup[]) => void): void {
    inOrder(
      groupIds,
      (groupId, described: (group: DescribedGroup) => void) =>
        this.#all.operate(
          groupId,
          (shard) => ({ records: [], response: describeGroup(groupId, groupOf(shard, groupId)) }),
          described,
          (errorCode) => described(undescribed(groupId, coordinatorErrorOf(errorCode))),
        ),
      done,
    );
  }

  /** Runs an operation that keeps `payload` in the group without a replay. Returns null if that does not fit. */
  #withinMemory(
    { groups, sizes }: GroupShard,
    request: JoinGroup | SyncGroup,
    payload: unknown,
    operation: () => Step,
  ): Step | null {
    const { groupId, memberId } = request;
    const client = 'clientHost' in request ? memoryClientOf(request) : undefined;
    const bytes = estimateBytes(payload);
    if (this.#all.memory.check(bytes, groups.get(groupId)?.members.has(memberId) === true, client) !== null)
      return null;
    const step = operation();
    // An assignment enters the group only when its record is committed.
    const settled = (errorCode: ErrorCode): void => {
      step.settled(errorCode);
      sizes.changed(groups.get(groupId), bytes);
    };
    if (step.records.length > 0) return { ...step, settled };
    sizes.changed(groups.get(groupId), bytes);
    return step;
  }
}

function reject<Reply>(parked: Parked<Reply>, respond: Reply): Step {
  parked.answer(respond);
  return nothingToWrite;
}

/** Groups of other kinds do not exist for this protocol. */
function groupOf({ groups }: GroupShard, groupId: string): ClassicGroup | undefined {
  const group = groups.get(groupId);
  return group instanceof ClassicGroup ? group : undefined;
}

const nothing = (): Outcome<null> => ({ ...nothingToWrite, response: null });

/** A pending response, dropped if the client disconnects first. */
class Parked<Reply> implements ParkedRequest {
  readonly #done: (response: Reply) => void;
  #isCancelled = false;

  constructor(done: (response: Reply) => void) {
    this.#done = done;
  }

  readonly answer = (respond: Reply): void => {
    if (!this.#isCancelled) this.#done(respond);
  };

  cancel(): void {
    this.#isCancelled = true;
  }
}

function undescribed(groupId: string, errorCode: ErrorCode): DescribedGroup {
  return {
    errorCode,
    errorMessage: null,
    groupId,
    groupState: '',
    protocolType: '',
    protocolData: '',
    members: [],
  };
}
