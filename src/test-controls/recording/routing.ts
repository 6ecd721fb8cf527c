/**
 * Finds the node for a replayed request. Leaders and coordinators in a cluster differ from run to run, so the node of
 * the recording may be the wrong one.
 */
import { coordinatorPartition } from '../../../protocol';
import type { RunningBroker } from '../../broker/broker';
import { CONSUMER_OFFSETS_TOPIC_NAME, TRANSACTION_STATE_TOPIC_NAME } from '../../metadata/internal-topics';
import type { TopicImage } from '../../metadata/types';
import { runningOf } from '../common/control-client';
import { infoOf, partitionOf } from '../common/request-info';
import { Operations } from '../live/operations';
import type { RequestLine } from './lines';

export type Body = Readonly<Record<string, unknown>>;

/** A request, or the part of it that one node handles. */
export interface Routed {
  readonly node: number;
  readonly body: Body;
}

/** APIs that go to partition leaders, with the names of their lists of topics and partitions. */
const partitionLists: Readonly<Record<string, readonly [topics: string, partitions: string]>> = {
  Produce: ['topicData', 'partitionData'],
  Fetch: ['topics', 'partitions'],
  ListOffsets: ['topics', 'partitions'],
  DeleteRecords: ['topics', 'partitions'],
  OffsetForLeaderEpoch: ['topics', 'partitions'],
  DescribeProducers: ['topics', 'partitionIndexes'],
};
/** These belong to a session on one leader, so they cannot be split. */
const shareApis: readonly string[] = ['ShareFetch', 'ShareAcknowledge'];

/** Bounds the wait for metadata to spread and for an election. */
const SETTLE_MS_MAX = 5_000;

export class Router {
  readonly #operations: Operations;
  /** The current node of each share session, by recorded node, group and member. */
  readonly #shareSessions = new Map<string, number>();
  /** After one wait in vain, the cluster is taken as it is. */
  #isUnsettled = false;

  constructor(brokers: readonly RunningBroker[]) {
    this.#operations = new Operations(() => brokers);
  }

  /** @param misrouted  Partitions to leave out, as `TOPIC INDEX` with the name or id that the recording has. */
  async route(
    line: RequestLine,
    apiKey: number,
    body: Body,
    misrouted: readonly string[],
  ): Promise<Routed[]> {
    const running = runningOf(this.#operations.brokers());
    const recorded = (running.find(({ nodeId }) => nodeId === line.node) ?? running[0]!).nodeId;
    // Without this, a leader may not know a topic that the previous request created.
    await this.#settle(
      () => new Set(running.map(({ services }) => services.metadata.image.endOffset)).size === 1,
    );
    if (Object.hasOwn(partitionLists, line.api)) return this.#split(line, body, recorded, misrouted);
    if (line.api === 'FindCoordinator') return [{ node: recorded, body }];
    const { groups, topics, transactions } = infoOf(apiKey, body, (id) => this.#topic(id)?.name);
    if (shareApis.includes(line.api)) {
      const session = JSON.stringify([line.node, body.groupId, body.memberId]);
      const [topic = '', [partition = -1] = []] = [...topics][0] ?? [];
      const node = this.#shareSessions.get(session) ?? (await this.#leader(topic, partition));
      if (node !== null) this.#shareSessions.set(session, node);
      return [{ node: node ?? recorded, body }];
    }
    const isOfTransaction = transactions.size > 0 && line.api !== 'TxnOffsetCommit';
    const [id] = isOfTransaction ? transactions : groups;
    const log = this.#topic(isOfTransaction ? TRANSACTION_STATE_TOPIC_NAME : CONSUMER_OFFSETS_TOPIC_NAME);
    if (id === undefined || log === undefined) return [{ node: recorded, body }];
    const coordinator = await this.#leader(log.name, coordinatorPartition(id, log.partitions.length));
    return [{ node: coordinator ?? recorded, body }];
  }

  async #split(
    line: RequestLine,
    body: Body,
    recorded: number,
    misrouted: readonly string[],
  ): Promise<Routed[]> {
    const [topicsField, partitionsField] = partitionLists[line.api]!;
    const recordedTopics = line.body[topicsField] as readonly Body[];
    const parts = new Map<number, Body[]>();
    for (const [at, topic] of (body[topicsField] as readonly Body[]).entries()) {
      const byNode = new Map<number, unknown[]>();
      for (const entry of topic[partitionsField] as readonly (Body | number)[]) {
        const index = partitionOf(entry);
        if (misrouted.includes(`${topicKey(recordedTopics[at]!)} ${index}`)) continue;
        const node = (await this.#leader(topicKey(topic), index)) ?? recorded;
        // Leader epochs differ from run to run too.
        const own =
          typeof entry === 'number' ? entry : { ...entry, currentLeaderEpoch: -1, lastFetchedEpoch: -1 };
        byNode.getOrInsert(node, []).push(own);
      }
      for (const [node, entries] of byNode)
        parts.getOrInsert(node, []).push({ ...topic, [partitionsField]: entries });
    }
    // A fetch session belongs to one node and its partitions, so each Fetch is sent without one.
    const whole =
      line.api === 'Fetch' ? { ...body, sessionId: 0, sessionEpoch: -1, forgottenTopicsData: [] } : body;
    return Array.from(parts, ([node, topics]) => ({ node, body: { ...whole, [topicsField]: topics } }));
  }

  #topic(nameOrId: string): TopicImage | undefined {
    const { topicsById, topicsByName } = this.#operations.metadata.image;
    return topicsByName.get(nameOrId) ?? topicsById.get(nameOrId);
  }

  /** null if the partition does not exist, or gets no leader in time. */
  async #leader(nameOrId: string, index: number): Promise<number | null> {
    const topic = this.#topic(nameOrId);
    if (topic?.partitions[index] === undefined) return null;
    const find = (): number | null => this.#operations.leaderOf(topic.id, index)?.broker.nodeId ?? null;
    await this.#settle(() => find() !== null);
    return find();
  }

  async #settle(isSettled: () => boolean): Promise<void> {
    this.#isUnsettled ||= !(await this.#operations.until(isSettled, SETTLE_MS_MAX));
  }
}

/** Older versions identify a topic by name, newer ones by id. */
const topicKey = ({ name, topic, topicId }: Body): string => String(name || topic || topicId);
