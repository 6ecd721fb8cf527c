/** A coordinator over one real partition on a simulated disk, with members of a streams application. */
import { decodeGroupRecord, type GroupRecord } from '../../../../../protocol';
import type { Assignment } from '../../../../../src/coordinator/group/assignors/assignment';
import type { TargetTasks } from '../../../../../src/coordinator/group/streams/tasks';
import type {
  StreamsHeartbeat,
  StreamsHeartbeatResponse,
  Topology,
} from '../../../../../src/coordinator/group/streams/types';
import { ConsumerWorld } from '../consumer/consumer-world';

const topicInfo = (name: string, partitions = 0) => ({
  name,
  partitions,
  replicationFactor: 0,
  topicConfigs: [],
});

const subtopology = (subtopologyId: string): Topology['subtopologies'][number] => ({
  subtopologyId,
  sourceTopics: [],
  sourceTopicRegex: [],
  stateChangelogTopics: [],
  repartitionSinkTopics: [],
  repartitionSourceTopics: [],
  copartitionGroups: [],
});

/** By name, as the transcripts use them. */
export const topologies: Readonly<Record<string, Topology>> = {
  /** Words of `t` are sent to the task that counts them. */
  words: {
    epoch: 0,
    subtopologies: [
      { ...subtopology('0'), sourceTopics: ['t'], repartitionSinkTopics: ['words'] },
      {
        ...subtopology('1'),
        repartitionSourceTopics: [topicInfo('words')],
        stateChangelogTopics: [topicInfo('counts')],
      },
    ],
  },
  /** The state of each task is a copy of its partition of `t`. */
  table: {
    epoch: 0,
    subtopologies: [{ ...subtopology('0'), sourceTopics: ['t'], stateChangelogTopics: [topicInfo('table')] }],
  },
  /** Reads `t` and `u` into one state. */
  merged: {
    epoch: 0,
    subtopologies: [
      { ...subtopology('0'), sourceTopics: ['t', 'u'], stateChangelogTopics: [topicInfo('state')] },
    ],
  },
  /** Reads `t` alone. */
  plain: { epoch: 0, subtopologies: [{ ...subtopology('0'), sourceTopics: ['t'] }] },
  newer: { epoch: 1, subtopologies: [{ ...subtopology('0'), sourceTopics: ['t'] }] },
  /** Each of these can never run. */
  loop: {
    epoch: 0,
    subtopologies: [
      { ...subtopology('0'), repartitionSourceTopics: [topicInfo('x')], repartitionSinkTopics: ['x'] },
    ],
  },
  unwritten: {
    epoch: 0,
    subtopologies: [{ ...subtopology('0'), repartitionSourceTopics: [topicInfo('x')] }],
  },
  /** Joins `t` with `u`, which must have as many partitions. */
  joined: {
    epoch: 0,
    subtopologies: [
      {
        ...subtopology('0'),
        sourceTopics: ['t', 'u'],
        copartitionGroups: [{ sourceTopics: [0, 1], sourceTopicRegex: [], repartitionSourceTopics: [] }],
      },
    ],
  },
};

export class StreamsWorld extends ConsumerWorld {
  constructor(overrides: Readonly<Record<string, string>> = {}, seed = 7) {
    super(overrides, seed, textOf);
  }

  beat(
    request: Partial<StreamsHeartbeat> & Pick<StreamsHeartbeat, 'memberEpoch' | 'memberId'>,
    done: (response: StreamsHeartbeatResponse) => void,
  ): void {
    const isJoining = request.memberEpoch === 0;
    this.coordinator.streams.heartbeat(
      {
        groupId: 'g',
        clientId: request.memberId,
        clientHost: '/127.0.0.1',
        endpointInformationEpoch: 0,
        instanceId: null,
        rackId: null,
        rebalanceTimeoutMs: isJoining ? 60_000 : -1,
        topology: isJoining ? topologies.words! : null,
        activeTasks: isJoining ? [] : null,
        standbyTasks: isJoining ? [] : null,
        warmupTasks: isJoining ? [] : null,
        processId: isJoining ? `process-${request.memberId}` : null,
        userEndpoint: null,
        clientTags: isJoining ? [] : null,
        taskOffsets: null,
        taskEndOffsets: null,
        shutdownApplication: false,
        knowsTags: true,
        ...request,
      },
      done,
    );
  }
}

const idsText = (tasks: Assignment): string =>
  [...tasks]
    .map(([subtopologyId, partitions]) => `${subtopologyId}/${partitions.join()}`)
    .sort()
    .join(' ');

/** `0/0,1 1/0, standby 1/1`, or `-` for nothing. */
export function tasksText({ active, standby, warmup }: TargetTasks): string {
  const parts = [idsText(active)];
  if (standby.size > 0) parts.push(`standby ${idsText(standby)}`);
  if (warmup.size > 0) parts.push(`warmup ${idsText(warmup)}`);
  return parts.filter((part) => part !== '').join(', ') || '-';
}

interface WrittenTasks {
  readonly subtopologyId: string;
  readonly partitions: readonly number[];
  readonly assignmentEpochs?: readonly number[] | null;
}

const written = (tasks: readonly WrittenTasks[]): Assignment =>
  new Map(tasks.map(({ partitions, subtopologyId }) => [subtopologyId, partitions]));

const sinceText = (tasks: readonly WrittenTasks[]): string =>
  tasks.map(({ assignmentEpochs }) => ` since ${assignmentEpochs?.join()}`).join('');

const states = ['stable', 'unrevoked', 'unreleased'];

function textOf(key: Buffer, value: Buffer | null): string {
  const record = decodeGroupRecord(key, value)!;
  if (record.value === null) return `${what(record)} deleted`;
  switch (record.name) {
    case 'StreamsGroupMetadata': {
      const { epoch, lastAssignmentConfigs, lastTimeout, validatedTopologyEpoch } = record.value;
      const configs = (lastAssignmentConfigs ?? []).map(({ key, value }) => ` ${key}=${value}`);
      const missed = lastTimeout === null ? '' : `, last member missed ${lastTimeout.missed}`;
      return `epoch = ${epoch}, topology ${validatedTopologyEpoch}${configs.join('')}${missed}`;
    }
    case 'StreamsGroupTopology':
      return `topology = ${record.value.epoch}: ${record.value.subtopologies.length} parts`;
    case 'StreamsGroupMemberMetadata': {
      const { instanceId, processId, topologyEpoch } = record.value;
      return `${what(record)} = ${instanceId ?? '-'} on ${processId}, topology ${topologyEpoch}`;
    }
    case 'StreamsGroupTargetAssignmentMetadata':
      return `target epoch = ${record.value.assignmentEpoch}`;
    case 'StreamsGroupTargetAssignmentMember': {
      const { activeTasks, standbyTasks, warmupTasks } = record.value;
      const tasks = {
        active: written(activeTasks),
        standby: written(standbyTasks),
        warmup: written(warmupTasks),
      };
      return `${what(record)} = ${tasksText(tasks)}`;
    }
    case 'StreamsGroupCurrentMemberAssignment': {
      const { memberEpoch, previousMemberEpoch, state, ...all } = record.value;
      const assigned = {
        active: written(all.activeTasks),
        standby: written(all.standbyTasks),
        warmup: written(all.warmupTasks),
      };
      const revoking = {
        active: written(all.activeTasksPendingRevocation),
        standby: written(all.standbyTasksPendingRevocation),
        warmup: written(all.warmupTasksPendingRevocation),
      };
      const leaving = tasksText(revoking);
      return `${what(record)} = ${states[state]} ${memberEpoch} after ${previousMemberEpoch}: ${tasksText(
        assigned,
      )}${sinceText(all.activeTasks)}${leaving === '-' ? '' : `, gives up ${leaving}`}`;
    }
    case 'OffsetCommit':
      return `${what(record)} = ${record.value.offset}`;
    default:
      return record.name;
  }
}

function what(record: GroupRecord): string {
  switch (record.name) {
    case 'StreamsGroupMetadata':
      return 'epoch';
    case 'StreamsGroupTopology':
      return 'topology';
    case 'StreamsGroupMemberMetadata':
      return `member ${record.key.memberId}`;
    case 'StreamsGroupTargetAssignmentMetadata':
      return 'target epoch';
    case 'StreamsGroupTargetAssignmentMember':
      return `target of ${record.key.memberId}`;
    case 'StreamsGroupCurrentMemberAssignment':
      return `current of ${record.key.memberId}`;
    case 'OffsetCommit':
      return `offset ${record.key.topic}/${record.key.partition}`;
    default:
      return record.name;
  }
}
