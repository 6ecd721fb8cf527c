/**
 * Golden transcripts of streams groups. Each command prints answers and the records that were written (lines with `+`).
 *
 *   broker KEY=VALUE…                          a new broker with these settings
 *   topic NAME COUNT, remove-topic NAME        creates a topic or adds partitions; deletes it
 *   setting KEY=VALUE…                         of the group
 *   join MEMBER [topology=words] [process=p] [instance=i] [endpoint=host:port] [tags=key:value]
 *   beat MEMBER… [epoch=2] [has=0/0,1] [standby=1/0] [instance=i] [state=1/0:5]
 *                                              with the epoch and, after a change, the tasks of the last answer
 *   leave MEMBER [instance=i] [away]
 *   stop MEMBER                                a heartbeat that asks all members to stop
 *   commit MEMBER TOPIC/PARTITION:OFFSET… [epoch=2]
 *   describe
 *   list STATE                                 groups in this state
 *   delete                                     the group
 *   tick MS
 *   restart process|power [KEY=VALUE…]
 */
import { join } from 'node:path';
import { ErrorCode } from '../../../../../protocol';
import { NO_TASKS, type TargetTasks } from '../../../../../src/coordinator/group/streams/tasks';
import {
  type DescribedStreamsGroup,
  type EndpointPartitions,
  type StreamsHeartbeatResponse,
  StreamsStatus,
} from '../../../../../src/coordinator/group/streams/types';
import type {
  CommittedOffsets,
  DeletedGroup,
  ListedGroups,
} from '../../../../../src/coordinator/group/types';
import { type Command, testTranscripts } from '../../../../support/datadriven';
import { errorNameOf } from '../consumer/consumer-world';
import { StreamsWorld, tasksText, topologies } from './streams-world';

interface Member {
  epoch: number;
  endpointsEpoch: number;
  tasks: TargetTasks;
  /** The tasks of the last answer have not been reported yet. */
  isNew: boolean;
}

type Options = Command['options'];
type Requested = Partial<Parameters<StreamsWorld['beat']>[0]>;

class Transcript {
  world = new StreamsWorld();
  readonly members = new Map<string, Member>();

  run(command: Command): string {
    const printed = this.#run(command);
    this.world.settle();
    return [...printed, ...this.world.newRecords()].join('\n');
  }

  #run({ name, options, words, where }: Command): readonly string[] {
    switch (name) {
      case 'broker':
        this.world = new StreamsWorld(Object.fromEntries(options));
        return [];
      case 'topic':
        this.world.topic(words[0]!, Number(words[1]));
        return [];
      case 'remove-topic':
        this.world.removeTopic(words[0]!);
        return [];
      case 'setting':
        for (const [key, value] of options) this.world.setting('g', key, value);
        return [];
      case 'join':
        this.members.set(words[0]!, { epoch: 0, endpointsEpoch: 0, tasks: NO_TASKS, isNew: false });
        return this.#join(words[0]!, options);
      case 'beat':
        return words.flatMap((memberId) => this.#beat(memberId, options));
      case 'stop':
        return this.#beat(words[0]!, options, { shutdownApplication: true });
      case 'leave':
        this.#member(words[0]!).epoch = words.includes('away') ? -2 : -1;
        return this.#request(words[0]!, { instanceId: options.get('instance') ?? null });
      case 'commit':
        return this.#commit(words, options);
      case 'describe':
        return this.#describe();
      case 'list': {
        const { groups } = this.world.request<ListedGroups>((done) =>
          this.world.coordinator.list({ states: words, types: [] }, done),
        );
        return groups.map(({ groupId, groupState, groupType }) => `${groupId} ${groupType} ${groupState}`);
      }
      case 'delete': {
        const [deleted] = this.world.request<readonly DeletedGroup[]>((done) =>
          this.world.coordinator.deleteGroups(['g'], done),
        );
        return [errorNameOf(deleted!.errorCode)];
      }
      case 'tick':
        this.world.partitions.pass(Number(words[0]));
        return [];
      case 'restart':
        this.world.restart(words[0] as 'process' | 'power', Object.fromEntries(options));
        return [];
      default:
        throw new Error(`${where}: no command ${name}`);
    }
  }

  #member(memberId: string): Member {
    const member = this.members.get(memberId);
    if (member === undefined) throw new Error(`${memberId} has not joined`);
    return member;
  }

  #join(memberId: string, options: Options): readonly string[] {
    const [host, port] = (options.get('endpoint') ?? '').split(':');
    const [key, value] = (options.get('tags') ?? '').split(':');
    return this.#request(memberId, {
      instanceId: options.get('instance') ?? null,
      topology: topologies[options.get('topology') ?? 'words']!,
      processId: options.get('process') ?? `process-${memberId}`,
      userEndpoint: port === undefined ? null : { host: host!, port: Number(port) },
      clientTags: value === undefined ? [] : [{ key: key!, value }],
    });
  }

  #beat(memberId: string, options: Options, more: Requested = {}): readonly string[] {
    const member = this.#member(memberId);
    const { active, standby, warmup } = member.tasks;
    const isReported = member.isNew || options.has('has') || options.has('standby');
    const listed = (tasks: TargetTasks['active']) =>
      [...tasks].map(([subtopologyId, partitions]) => ({ subtopologyId, partitions }));
    const state = options.get('state');
    return this.#request(memberId, {
      memberEpoch: Number(options.get('epoch') ?? member.epoch),
      instanceId: options.get('instance') ?? null,
      ...(isReported
        ? {
            activeTasks: options.has('has') ? tasksIn(options.get('has')!) : listed(active),
            standbyTasks: options.has('standby') ? tasksIn(options.get('standby')!) : listed(standby),
            warmupTasks: listed(warmup),
          }
        : {}),
      ...(state === undefined ? {} : { taskOffsets: offsetsIn(state) }),
      ...more,
    });
  }

  #request(memberId: string, request: Requested): readonly string[] {
    const member = this.#member(memberId);
    const response = this.world.request<StreamsHeartbeatResponse>((done) =>
      this.world.beat(
        {
          memberId,
          memberEpoch: member.epoch,
          endpointInformationEpoch: member.endpointsEpoch,
          ...request,
        },
        done,
      ),
    );
    const { endpoints, errorCode, errorMessage, memberEpoch, status, tasks } = response;
    if (errorCode !== ErrorCode.NONE) return [`${memberId} ${errorNameOf(errorCode)}: ${errorMessage}`];
    member.epoch = memberEpoch;
    member.endpointsEpoch = response.endpointInformationEpoch;
    member.isNew = tasks !== null;
    if (tasks !== null) member.tasks = tasks;
    return [
      `${memberId} ${memberEpoch}${tasks === null ? '' : ` has ${tasksText(tasks)}`}`,
      ...status.map(({ statusCode, statusDetail }) => `  ${StreamsStatus[statusCode]}: ${statusDetail}`),
      ...response.missingTopics.map(({ name, partitionCount }) => `  needs ${name} with ${partitionCount}`),
      ...(endpoints ?? []).map(endpointText),
    ];
  }

  #commit([memberId = '', ...positions]: readonly string[], options: Options): readonly string[] {
    const generationId = Number(options.get('epoch') ?? this.#member(memberId).epoch);
    const topicPartitions = positions.map((word) => {
      const [, name, partition, offset] = /^(.+)\/(\d+):(\d+)$/.exec(word)!;
      return [name!, Number(partition), Number(offset)] as const;
    });
    const committed = this.world.request<CommittedOffsets>((done) =>
      this.world.commit({ memberId, generationId }, topicPartitions, done),
    );
    return committed.topics.flatMap(({ name, partitions }) =>
      partitions.map(
        ({ errorCode, partitionIndex }) => `${name}/${partitionIndex} ${errorNameOf(errorCode)}`,
      ),
    );
  }

  #describe(): readonly string[] {
    const [group] = this.world.request<readonly DescribedStreamsGroup[]>((done) =>
      this.world.coordinator.streams.describe(['g'], done),
    );
    const { assignmentEpoch, errorCode, groupEpoch, groupState, members, topology } = group!;
    if (errorCode !== ErrorCode.NONE) return [errorNameOf(errorCode)];
    return [
      `${groupState}, epoch ${groupEpoch}, targets of ${assignmentEpoch}`,
      ...(topology?.subtopologies ?? []).map((part) => {
        const topics = [...part.repartitionSourceTopics, ...part.stateChangelogTopics];
        const own = topics.map(({ name, partitions }) => ` ${name}:${partitions}`);
        return `  part ${part.subtopologyId} reads ${part.sourceTopics.join() || '-'}${own.join('')}`;
      }),
      ...members.map(({ assignment, memberEpoch, memberId, targetAssignment, taskOffsets }) => {
        const state = taskOffsets.map((task) => ` ${task.subtopologyId}/${task.partition}:${task.offset}`);
        const stateText = state.length === 0 ? '' : `, state${state.join('')}`;
        return `  ${memberId} ${memberEpoch} has ${tasksText(assignment)}, is to have ${tasksText(
          targetAssignment,
        )}${stateText}`;
      }),
    ];
  }
}

const partitionsText = (topics: EndpointPartitions['activePartitions']): string =>
  topics.map(({ partitions, topic }) => `${topic}/${partitions.join()}`).join(' ') || '-';

const endpointText = ({ activePartitions, standbyPartitions, userEndpoint }: EndpointPartitions): string =>
  `  ${userEndpoint.host}:${userEndpoint.port} has ${partitionsText(activePartitions)}, copies ${partitionsText(
    standbyPartitions,
  )}`;

const tasksIn = (text: string) =>
  text
    .split(/\s|;/)
    .filter((word) => word !== '' && word !== '-')
    .map((word) => {
      const [subtopologyId = '', list = ''] = word.split('/');
      return { subtopologyId, partitions: list.split(',').map(Number) };
    });

const offsetsIn = (text: string) =>
  text.split(';').map((word) => {
    const [, subtopologyId, partition, offset] = /^(.+)\/(\d+):(\d+)$/.exec(word)!;
    return { subtopologyId: subtopologyId!, partition: Number(partition), offset: Number(offset) };
  });

testTranscripts(join(__dirname, 'testdata'), () => new Transcript());
