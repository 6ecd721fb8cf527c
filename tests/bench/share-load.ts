/**
 * A share group (KIP-932) reads a topic, over the raw protocol. Each member asks for 500 records, accepts them and
 * waits for the answer, as a consumer with explicit acknowledgement and `commitSync` does.
 */
import { setTimeout as pause } from 'node:timers/promises';
import {
  ProduceRequest,
  ProduceResponse,
  ShareAcknowledgeRequest,
  ShareAcknowledgeResponse,
  ShareFetchRequest,
  ShareFetchResponse,
  ShareGroupHeartbeatRequest,
  ShareGroupHeartbeatResponse,
} from '../../protocol';
import type { Cluster } from '../../src/client/cluster';
import type { ClientConnection } from '../../src/client/connection';
import { check } from '../../src/client/errors';
import { AcknowledgeType } from '../../src/share/partition/types';
import { textBatch } from '../support/fixtures';
import { restDisk } from './brokers';
import { clusterAt, setOfGroup, withTopic } from './group-load';
import type { Figures } from './turns';

const PARTITIONS = [0, 1, 2, 3];
const RECORDS = 1_000_000;
const BATCH_RECORDS = 100;
const RECORD_SIZE_BYTES = 100;
const PRODUCE_LANES = 20;
const GIVE_UP_MS = 120_000;
const LEAVES = -1;
/** The defaults of Kafka's consumer. */
const LIMITS = { maxWaitMs: 500, minBytes: 1, maxBytes: 50 << 20, maxRecords: 500, batchSize: 500 };
const beating = { request: ShareGroupHeartbeatRequest, response: ShareGroupHeartbeatResponse };
const fetching = { request: ShareFetchRequest, response: ShareFetchResponse };
const acknowledging = { request: ShareAcknowledgeRequest, response: ShareAcknowledgeResponse };

class Member {
  epoch = 0;
  assigned: readonly { readonly topicId: string; readonly partitions: readonly number[] }[] = [];
  #sessionEpoch = 0;

  constructor(
    readonly connection: ClientConnection,
    readonly id: { readonly groupId: string; readonly memberId: string },
  ) {}

  async beat(topic: string, memberEpoch = this.epoch): Promise<void> {
    const response = await this.connection.send(beating, {
      ...this.id,
      memberEpoch,
      subscribedTopicNames: [topic],
    });
    check(response.errorCode, 'ShareGroupHeartbeat', response.errorMessage);
    this.epoch = response.memberEpoch;
    this.assigned = response.assignment?.topicPartitions ?? this.assigned;
  }

  /** @returns The number of records that it has accepted. */
  async work(): Promise<number> {
    const { partitions: indexes, topicId } = this.assigned[0]!;
    const added = indexes.map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] }));
    const topics = this.#sessionEpoch === 0 ? [{ topicId, partitions: added }] : [];
    const fetched = await this.connection.send(fetching, {
      ...this.#next(),
      ...LIMITS,
      topics,
      forgottenTopicsData: [],
    });
    check(fetched.errorCode, 'ShareFetch', fetched.errorMessage);
    let count = 0;
    const partitions = (fetched.responses[0]?.partitions ?? []).flatMap(
      ({ acquiredRecords, errorCode, partitionIndex }) => {
        check(errorCode, 'ShareFetch');
        const acknowledgementBatches = acquiredRecords.map(({ deliveryCount, firstOffset, lastOffset }) => {
          if (deliveryCount !== 1) throw new Error(`offset ${firstOffset} is delivered again`);
          count += Number(lastOffset) - Number(firstOffset) + 1;
          return { firstOffset, lastOffset, acknowledgeTypes: [AcknowledgeType.accept] };
        });
        return acquiredRecords.length === 0 ? [] : [{ partitionIndex, acknowledgementBatches }];
      },
    );
    if (count === 0) return 0;
    const response = await this.connection.send(acknowledging, {
      ...this.#next(),
      topics: [{ topicId, partitions }],
    });
    check(response.errorCode, 'ShareAcknowledge', response.errorMessage);
    for (const { errorCode } of response.responses[0]!.partitions) check(errorCode, 'ShareAcknowledge');
    return count;
  }

  #next() {
    return { ...this.id, shareSessionEpoch: this.#sessionEpoch++ };
  }
}

/** @returns The number of records, which is at least `wanted`. */
async function fill(cluster: Cluster, name: string, wanted: number): Promise<number> {
  const values = Array.from({ length: BATCH_RECORDS }, () => 'x'.repeat(RECORD_SIZE_BYTES));
  const records = textBatch(values.join(' '), { timestamp: Date.now() });
  const topicData = [{ name, partitionData: PARTITIONS.map((index) => ({ index, records })) }];
  // From version 13 on topics are named by id.
  const producing = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
  const connection = await cluster.any();
  let count = 0;
  const lanes = Array.from({ length: PRODUCE_LANES }, async () => {
    while (count < wanted) {
      const { responses } = await connection.send(producing, { acks: -1, timeoutMs: GIVE_UP_MS, topicData });
      for (const { errorCode } of responses[0]!.partitionResponses) check(errorCode, `Topic ${name}`);
      count += BATCH_RECORDS * PARTITIONS.length;
    }
  });
  await Promise.all(lanes);
  return count;
}

/** Ends after `seconds`, which must be less than a session, or when the topic is empty. */
export const shareLoad = (address: string, count: number, seconds: number): Promise<Figures> =>
  withTopic(address, PARTITIONS.length, async (topic, admin) => {
    const untilMs = performance.now() + GIVE_UP_MS;
    await setOfGroup(admin, topic, 'share.auto.offset.reset', 'earliest');
    await setOfGroup(admin, topic, 'share.assignment.interval.ms', '0');
    const clusters = Array.from({ length: count }, () => clusterAt(address));
    try {
      const members: Member[] = [];
      for (const [at, cluster] of clusters.entries())
        members.push(new Member(await cluster.coordinator(topic), { groupId: topic, memberId: `m${at}` }));
      while (members.some(({ assigned, epoch }) => assigned.length === 0 || epoch !== members[0]!.epoch)) {
        if (performance.now() > untilMs) throw new Error('the group did not settle');
        await pause(50);
        await Promise.all(members.map((member) => member.beat(topic)));
      }
      const total = await fill(admin, topic, RECORDS);
      await restDisk();
      const startedAtMs = performance.now();
      let [accepted, lastAtMs] = [0, 0];
      const work = async (member: Member): Promise<void> => {
        while (accepted < total && performance.now() < startedAtMs + 1000 * seconds) {
          const more = await member.work();
          accepted += more;
          if (more > 0) lastAtMs = performance.now();
        }
        await member.beat(topic, LEAVES);
      };
      await Promise.all(members.map(work));
      return { records_s: (1000 * accepted) / (lastAtMs - startedAtMs) };
    } finally {
      await Promise.all(clusters.map((cluster) => cluster.close()));
    }
  });
