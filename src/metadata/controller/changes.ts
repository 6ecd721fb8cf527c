/**
 * The changes of metadata that clients can request from any broker, each as one value: how the controller
 * decides it, what the response waits for, and the response if the change fails. Requests and responses are
 * plain data, because brokers send them to each other.
 */

import { ErrorCode, zeroUuid } from '../../../protocol';
import type { FullDiskUse } from '../../../storage';
import { INITIAL_FEATURES, parseInitialFeatures } from '../../config/initial-features';
import { isInternalTopicName } from '../topic-names';
import type {
  AlteredCredentials,
  AlteredTokens,
  CreatedTopic,
  DeletedTopic,
  Metadata,
  RemovedAcls,
  Result,
  UserResult,
} from '../types';
import { createAcls, deleteAcls } from './acls';
import { type BrokerRegistration, fenceBroker, registerBroker, unregisterBroker } from './brokers';
import { type AlterConfigs, alterConfigs } from './configs';
import { deleteTopics } from './deletions';
import { updateFeatures } from './features';
import { type CreatePartitionsResponse, createPartitions } from './partitions';
import { allocateProducerIdBlock, type ProducerIdBlock } from './producer-ids';
import { alterQuotas } from './quotas';
import { reassign, takeReports } from './reassignments';
import type { ControllerContext, ControllerOutcome, ControllerState } from './state';
import { alterTokens } from './tokens';
import { type CreateTopicsResponse, createTopics } from './topics';
import { type PartitionRestart, restartPartition } from './unclean-election';
import { alterCredentials, firstCredentials } from './users';
import { changeVoter, unregisterController } from './voters';

export interface PartitionName {
  readonly topicId: string;
  readonly index: number;
}

export interface Change<Request, Response> {
  readonly name: string;
  run(state: ControllerState, request: Request, context: ControllerContext): ControllerOutcome<Response>;
  /** Partitions that must have leaders before the response is sent. */
  created(request: Request, response: Response): readonly PartitionName[];
  /** The response if, as far as is known, nothing was changed. */
  refuse(request: Request, why: Result): Response;
  /** The response if the change is committed, but did not reach every broker in time. */
  late(request: Request, response: Response): Response;
  /** May the request be sent again after its response was lost? */
  isRepeatable(request: Request): boolean;
  /** Clients repeat it at another broker after a retriable error, so an outdated broker does not keep trying. */
  readonly isRedirected?: boolean;
  /** For a change that frees no space: how much of the reserve it may use when the controller's disk is full. */
  fullDiskUse?(request: Request): FullDiskUse;
}

type RequestOf<Name extends keyof Metadata> = Metadata[Name] extends (
  request: infer Request,
  ...rest: never[]
) => void
  ? Request
  : never;

const TIMED_OUT = 'The request timed out.';

export const timedOut: Result = { errorCode: ErrorCode.REQUEST_TIMED_OUT, errorMessage: TIMED_OUT };

const nothing = (): readonly PartitionName[] => [];
const always = (): boolean => true;
const never = (): boolean => false;
const withinTime = (result: Result): Result => (result.errorCode === ErrorCode.NONE ? timedOut : result);

/** A change with a single result. */
const simpleChange = <Request>(
  name: string,
  run: Change<Request, Result>['run'],
): Change<Request, Result> => ({
  name,
  run,
  created: nothing,
  refuse: (_request, why) => why,
  late: (_request, result) => withinTime(result),
  isRepeatable: never,
});

export const topicCreation: Change<RequestOf<'createTopics'>, CreateTopicsResponse> = {
  name: 'create-topics',
  isRedirected: true,
  // Each partition uses some disk blocks at the next checkpoint. Groups cannot work without their topic.
  fullDiskUse: ({ topics }) => (topics.every(({ name }) => isInternalTopicName(name)) ? 'half' : 'none'),
  run: createTopics,
  // Includes existing topics where they are no error: the client will write to them next.
  created: ({ validateOnly }, { topics }) =>
    topics.flatMap(({ errorCode, topicId, numPartitions }) =>
      errorCode === ErrorCode.NONE && !validateOnly
        ? Array.from({ length: numPartitions }, (_, index) => ({ topicId, index }))
        : [],
    ),
  refuse: ({ topics }, why) => ({ topics: topics.map((topic) => notCreated(topic, why)), notices: [] }),
  late: (_request, { topics, notices }) => ({
    topics: topics.map((topic) => (topic.errorCode === ErrorCode.NONE ? notCreated(topic, timedOut) : topic)),
    notices,
  }),
  // The topic id shows that the first request, whose response was lost, created the topic.
  isRepeatable: ({ isAutomatic, topics }) =>
    isAutomatic || topics.every(({ topicId }) => topicId !== undefined),
};

export const topicDeletion: Change<RequestOf<'deleteTopics'>, readonly DeletedTopic[]> = {
  name: 'delete-topics',
  isRedirected: true,
  run: deleteTopics,
  created: nothing,
  refuse: ({ topics }, why) => topics.map(({ name, topicId }) => ({ name, topicId, ...why })),
  late: (_request, response) => response.map((topic) => ({ ...topic, ...withinTime(topic) })),
  isRepeatable: never,
};

export const configChange: Change<AlterConfigs, readonly Result[]> = {
  name: 'alter-configs',
  run: alterConfigs,
  created: nothing,
  refuse: ({ resources }, why) => resources.map(() => why),
  late: (_request, results) => results.map(withinTime),
  isRepeatable: never,
};

export const partitionCreation: Change<RequestOf<'createPartitions'>, CreatePartitionsResponse> = {
  name: 'create-partitions',
  isRedirected: true,
  fullDiskUse: () => 'none',
  run: createPartitions,
  created: (_request, { created }) => created,
  refuse: ({ topics }, why) => ({ verdicts: topics.map(() => why), created: [] }),
  late: (_request, { verdicts, created }) => ({ verdicts: verdicts.map(withinTime), created }),
  isRepeatable: never,
};

export const featureUpdate = simpleChange('update-features', updateFeatures);

export const credentialChange: Change<AlteredCredentials, readonly UserResult[]> = {
  name: 'alter-credentials',
  run: alterCredentials,
  created: nothing,
  refuse: ({ deletions, settings }, why) =>
    [...new Set([...deletions, ...settings].map(({ user }) => user))].map((user) => ({ user, ...why })),
  late: (_request, results) => results.map((result) => ({ ...result, ...withinTime(result) })),
  isRepeatable: never,
};

export const aclCreation: Change<RequestOf<'createAcls'>, readonly Result[]> = {
  name: 'create-acls',
  fullDiskUse: () => 'half',
  run: createAcls,
  created: nothing,
  refuse: ({ acls }, why) => acls.map(() => why),
  late: (_request, results) => results.map(withinTime),
  // Creating an existing ACL is not an error.
  isRepeatable: always,
};

export const aclDeletion: Change<RequestOf<'deleteAcls'>, readonly RemovedAcls[]> = {
  name: 'delete-acls',
  run: deleteAcls,
  created: nothing,
  refuse: ({ filters }, why) => filters.map(() => ({ ...why, acls: [] })),
  late: (_request, removed) => removed.map((one) => ({ ...one, ...withinTime(one) })),
  isRepeatable: never,
};

export const quotaChange: Change<RequestOf<'alterQuotas'>, readonly Result[]> = {
  name: 'alter-quotas',
  run: alterQuotas,
  created: nothing,
  refuse: ({ quotas }, why) => quotas.map(() => why),
  late: (_request, results) => results.map(withinTime),
  // Neither setting the same value again nor removing a missing one is an error.
  isRepeatable: always,
};

export const tokenChange: Change<AlteredTokens, Result> = {
  name: 'alter-tokens',
  run: alterTokens,
  created: nothing,
  refuse: (_request, why) => why,
  late: (_request, result) => withinTime(result),
  isRepeatable: always,
};

export const brokerRemoval = simpleChange('unregister-broker', unregisterBroker);

export const reassignment: Change<RequestOf<'reassign'>, readonly Result[]> = {
  name: 'reassign',
  run: reassign,
  created: nothing,
  refuse: ({ partitions }, why) => partitions.map(() => why),
  late: (_request, results) => results.map(withinTime),
  isRepeatable: ({ partitions }) => partitions.every(({ replicas }) => replicas !== null),
};

export const partitionRestart: Change<PartitionRestart, Result> = {
  ...simpleChange('restart-partition', restartPartition),
  created: ({ topicId, index }, { errorCode }) => (errorCode === ErrorCode.NONE ? [{ topicId, index }] : []),
};

export const voterChange = simpleChange('change-voter', changeVoter);

export const controllerRemoval = simpleChange('unregister-controller', unregisterController);

/** A response, or the reason why there is none. */
export type Decided<Response> = { readonly why: Result; readonly value: Response | null };

const decided = <Request, Response>(
  name: string,
  run: Change<Request, Response>['run'],
): Change<Request, Decided<Response>> => ({
  name,
  run: (state, request, context) => {
    const { records, response } = run(state, request, context);
    return { records, response: { why: { errorCode: ErrorCode.NONE, errorMessage: null }, value: response } };
  },
  created: nothing,
  refuse: (_request, why) => ({ why, value: null }),
  late: (_request, response) => response,
  isRepeatable: always,
});

interface ProducerIdRequest {
  readonly brokerId: number;
  /** Each node has its own `IdFloors`, and takes a lower id for one from before its restore. See also `mirrorTargetFloor`. */
  readonly producerIdMin?: number | undefined;
}

/** The ids of a lost response are never used, which does no harm. */
export const producerIdAllocation = {
  ...decided<ProducerIdRequest, ProducerIdBlock>(
    'allocate-producer-ids',
    (state, { brokerId, producerIdMin = 0 }, { controllerEpoch, idFloors }) =>
      allocateProducerIdBlock(
        state,
        brokerId,
        state.image.brokers.get(brokerId)?.epoch ?? -1,
        Math.max(producerIdMin, idFloors?.producerId ?? 0),
        controllerEpoch?.(),
      ),
  ),
  isRedirected: true,
};

export const brokerRegistration = decided<BrokerRegistration, { readonly epoch: number }>(
  'register-broker',
  (state, registration, context) =>
    registerBroker(
      state,
      registration,
      state.image.endOffset,
      () => firstCredentials(context),
      parseInitialFeatures(context.config.value(INITIAL_FEATURES)),
    ),
);

export const brokerFencing = decided<{ readonly brokerId: number; readonly incarnation: string }, null>(
  'fence-broker',
  fenceBroker,
);

export const replicaReports = decided('report-replicas', takeReports);

/** The changes that brokers request from each other. */
export const changes: ReadonlyMap<string, Change<unknown, unknown>> = new Map(
  (
    [
      topicCreation,
      topicDeletion,
      configChange,
      partitionCreation,
      featureUpdate,
      credentialChange,
      aclCreation,
      aclDeletion,
      quotaChange,
      tokenChange,
      brokerRemoval,
      producerIdAllocation,
      brokerRegistration,
      brokerFencing,
      reassignment,
      replicaReports,
      partitionRestart,
      voterChange,
      controllerRemoval,
    ] as unknown as readonly Change<unknown, unknown>[]
  ).map((change) => [change.name, change]),
);

export function notCreated({ name }: { readonly name: string }, why: Result): CreatedTopic {
  return { name, ...why, topicId: zeroUuid, numPartitions: -1, replicationFactor: -1 };
}
