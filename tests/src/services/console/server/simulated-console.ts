/** The console's routes on broker 1 of a simulated cluster, and the means to give that cluster a state. */
import {
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  JoinGroupRequest,
  JoinGroupResponse,
  ProduceRequest,
  ProduceResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
  SyncGroupRequest,
  SyncGroupResponse,
} from '../../../../../protocol';
import { baseOffsetOf } from '../../../../../protocol/batch';
import { type Acl, createAcls } from '../../../../../src/client/admin/acls';
import { commitOffsets } from '../../../../../src/client/admin/groups';
import { alterReassignments } from '../../../../../src/client/admin/replicas';
import { createTopic, deleteRecords } from '../../../../../src/client/admin/topics';
import { Cluster } from '../../../../../src/client/cluster';
import { BrokerConnectionError, check } from '../../../../../src/client/errors';
import { InProcessSocket } from '../../../../../src/client/in-process-socket';
import { Producer } from '../../../../../src/client/produce/producer';
import { inProcessEndpoint, nodeIdOfInProcessHost } from '../../../../../src/config/in-process-listener';
import { HttpMemory } from '../../../../../src/http/memory';
import { Continuation } from '../../../../../src/migration/common/batches';
import { encodeVerbatim } from '../../../../../src/partition/replica/verbatim';
import { brokerCaller, type Caller } from '../../../../../src/security/principal';
import type { Context } from '../../../../../src/services/console/server/context';
import { ResponseBuffers } from '../../../../../src/services/console/server/response-buffers';
import { Samples } from '../../../../../src/services/console/server/samples';
import * as apis from '../../../../../src/services/in-broker/apis';
import { logEvent } from '../../../../../src/telemetry/events';
import { CONSOLE_CLIENT_ID } from '../../../../../src/telemetry/reports';
import { openTransaction } from '../../../../support/admin-broker';
import { ClusterWorld } from '../../../../support/cluster-world';
import { logOf } from '../../../migration/common/source';

const CONFIG = {
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:admin;User:ANONYMOUS',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': '3600000',
  'group.consumer.assignment.interval.ms': '0',
  'log.message.timestamp.after.max.ms': String(Number.MAX_SAFE_INTEGER),
  'log.retention.ms': '-1',
};

const callerOf = (name: string): Caller => ({
  principal: { type: 'User', name },
  clientAddress: '127.0.0.1',
});

function partitionOf(name: string): { topic: string; partition: number } {
  const [topic, index] = name.split('-');
  return { topic: topic!, partition: Number(index) };
}

export class SimulatedConsole {
  readonly cluster: ClusterWorld;
  /** What the routes have logged as changes. */
  readonly changes: string[] = [];
  /** The time of records that `append` writes counts from here. */
  startedMs = 0;
  readonly #samples = new Samples();
  #app!: Cluster;
  #internal!: Cluster;

  constructor(nodeCount: number, config: Record<string, string> = {}) {
    this.cluster = new ClusterWorld({
      nodeIds: [1, 2, 3].slice(0, nodeCount),
      config: { ...CONFIG, ...config },
    });
  }

  async start(): Promise<this> {
    await this.cluster.start();
    this.startedMs = Math.floor(this.services.host.brokerTime.nowMs() / 60_000) * 60_000;
    [this.#app, this.#internal] = [
      this.#client(callerOf('admin'), 'app'),
      this.#client(brokerCaller, CONSOLE_CLIENT_ID),
    ];
    return this;
  }

  get services() {
    return this.cluster.broker(1).services;
  }

  #client(caller: Caller, clientId: string, allocate?: (sizeBytes: number) => Buffer): Cluster {
    const { host } = this.services;
    const dial = (address: { host: string }) =>
      InProcessSocket.open(
        (stream) => this.cluster.broker(1).connect(nodeIdOfInProcessHost(address.host)!, stream, caller),
        (run) => host.endOfTurn(run),
        allocate,
      ).catch(({ message }) => Promise.reject(new BrokerConnectionError('UNREACHABLE', message)));
    return new Cluster({
      bootstrap: [inProcessEndpoint(1)],
      clientId,
      timeoutMs: 2_000,
      clock: host.monotonic,
      dial,
    });
  }

  clientNamed(clientId: string): Cluster {
    return this.#client(callerOf('admin'), clientId);
  }

  contextOf(user = 'admin', requestBytesMax = 2 ** 29): Context {
    const { authorizer, host } = this.services;
    const [caller, buffers] = [callerOf(user), new ResponseBuffers()];
    return {
      broker: this.cluster.broker(1),
      cluster: this.#client(caller, CONSOLE_CLIENT_ID, (sizeBytes) => buffers.allocate(sizeBytes)),
      buffers,
      permissions: authorizer!.permissionsOf({
        principal: caller.principal,
        remoteAddress: caller.clientAddress,
        request: 'test',
      }),
      principal: `User:${user}`,
      address: caller.clientAddress,
      hostName: 'localhost',
      samples: this.#samples,
      nowMs: host.brokerTime.nowMs(),
      memory: new HttpMemory(() => requestBytesMax).open(user),
      loadApis: async () => apis,
      isSliceOver: () => false,
      pause: (delayMs = 0) => new Promise((resolve) => host.monotonic.after(delayMs, resolve)),
      changed: (what) => void this.changes.push(what),
    };
  }

  /** Writes the batches as they are, with their offsets and gaps. */
  async append(name: string, batches: readonly Buffer[]): Promise<void> {
    const { partition: index, topic } = partitionOf(name);
    const baseOffset = baseOffsetOf(batches[0]!, 0);
    const next = new Continuation(baseOffset);
    for (const batch of batches) next.add(batch);
    const records = encodeVerbatim({
      baseOffset,
      batches: next.batches,
      startOffset: -1,
      expiresProducers: false,
    });
    const connection = await this.#internal.broker(
      (await this.#internal.topic(topic)).partitions[index]!.leaderId,
    );
    const { responses } = await connection.send(
      { request: ProduceRequest, response: ProduceResponse, versionMax: 12 },
      {
        transactionalId: null,
        acks: -1,
        timeoutMs: 2_000,
        topicData: [{ name: topic, partitionData: [{ index, records }] }],
      },
    );
    check(responses[0]!.partitionResponses[0]!.errorCode, name);
  }

  /** The commands of transcripts. */
  readonly commands: Record<string, (name: string, rest: string) => Promise<unknown>> = {
    create: (name, replicas) =>
      createTopic(
        this.#internal,
        { name, partitions: -1, replicationFactor: -1, assignments: JSON.parse(replicas), configs: [] },
        false,
      ),
    // As `logOf` reads it; `@5` dates a batch five minutes before the start, and `@none` leaves it without a time.
    append: (name, log) =>
      this.append(
        name,
        log.split(' ').flatMap((word) => {
          const [batch, minutes = '0'] = word.split('@');
          return logOf(batch!, {}, minutes === 'none' ? -1 : this.startedMs - Number(minutes) * 60_000);
        }),
      ),
    trim: async (topic, offset) =>
      deleteRecords(this.#internal, await this.#internal.topic(topic), new Map([[0, Number(offset)]])),
    commit: (group, offsets) =>
      commitOffsets(
        this.#internal,
        group,
        Object.entries<number>(JSON.parse(offsets)).map(([name, offset]) => ({
          ...partitionOf(name),
          offset,
        })),
      ),
    allow: (user, rule) => {
      const [operation, resourceType, name] = rule.split(' ');
      return createAcls(this.#internal, [
        {
          principal: `User:${user}`,
          operation,
          resourceType,
          name,
          host: '*',
          patternType: 'LITERAL',
          permission: 'ALLOW',
        } as Acl,
      ]);
    },
    heartbeat: (groupId, rest) =>
      this.#app.retrying(async () => {
        const [type, memberId, epoch, ...subscribedTopicNames] = rest.split(' ');
        const member = { groupId, memberId: memberId!, memberEpoch: Number(epoch), subscribedTopicNames };
        const connection = await this.#app.coordinator(groupId);
        const { errorCode } = await (type === 'share'
          ? connection.send(
              { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse },
              member,
            )
          : connection.send(
              { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse },
              { ...member, rebalanceTimeoutMs: 60_000, topicPartitions: [] },
            ));
        check(errorCode, groupId);
      }),
    // A worker of Kafka Connect, with its URL.
    worker: (groupId, url) =>
      this.#app.retrying(async () => {
        const connection = await this.#app.coordinator(groupId);
        const metadata = Buffer.concat([Buffer.of(0, 2, 0, url.length), Buffer.from(url)]);
        const { errorCode, generationId, memberId } = await connection.send(
          { request: JoinGroupRequest, response: JoinGroupResponse, versionMax: 3 },
          {
            groupId,
            memberId: '',
            sessionTimeoutMs: 60_000,
            rebalanceTimeoutMs: 60_000,
            protocolType: 'connect',
            protocols: [{ name: 'sessioned', metadata }],
          },
        );
        check(errorCode, groupId);
        await connection.send(
          { request: SyncGroupRequest, response: SyncGroupResponse, versionMax: 2 },
          { groupId, generationId, memberId, assignments: [] },
        );
      }),
    // `KEY VALUE`, or `KEY` for a tombstone.
    put: async (topic, text) => {
      const [, key, value] = /^(\S+)(?: (.*))?$/s.exec(text)!;
      const producer = new Producer(this.#app, {
        topic,
        acks: -1,
        compression: 0,
        partition: 0,
        allowAutoTopicCreation: false,
      });
      await producer.start();
      const record = { key: Buffer.from(key!), value: value === undefined ? null : Buffer.from(value) };
      await producer.write([{ ...record, timestamp: this.startedMs }]);
    },
    begin: (id, topic) => openTransaction(this.#app, id, topic),
    move: (name, replicas) =>
      alterReassignments(this.#internal, [{ ...partitionOf(name), replicas: JSON.parse(replicas) }]),
    register: (subject, input) => apis.registryOf(this.services).register(subject, JSON.parse(input)),
    registry: (kind, command) => apis.registryOf(this.services).write({ kind, ...JSON.parse(command) }),
    event: async (level, json) => {
      const { message, ...subject } = JSON.parse(json);
      logEvent(this.services.logLevels.named('broker'), level as 'info', subject, message);
    },
    crash: async (nodeId) => this.cluster.crash(Number(nodeId)),
    wait: (seconds) =>
      new Promise<void>((resolve) => this.services.host.monotonic.after(Number(seconds) * 1_000, resolve)),
  };
}
