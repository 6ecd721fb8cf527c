/** Groups of the consumer protocol (KIP-848), over the raw protocol: how soon they settle, and what they cost then. */
import { setTimeout as pause } from 'node:timers/promises';
import { ConsumerGroupHeartbeatRequest, ConsumerGroupHeartbeatResponse } from '../../protocol';
import type { Cluster } from '../../src/client/cluster';
import type { ClientConnection } from '../../src/client/connection';
import { check } from '../../src/client/errors';
import { median } from '../support/statistics';
import { cpuS } from './cluster/rest';
import { clusterAt, setOfGroup, withTopic } from './group-load';
import type { Figures } from './turns';

/** With the 5 s that brokers advise, the pauses of the members would be all that is measured. */
const HEARTBEAT_INTERVAL_MS = 20;
const GIVE_UP_MS = 120_000;
const CHANGES = 15;
const CONNECTIONS = 100;
/** What 10,000 members send at the advised interval. */
const HEARTBEATS_PER_S = 2_000;
const LEAVES = -1;
const exchange = { request: ConsumerGroupHeartbeatRequest, response: ConsumerGroupHeartbeatResponse };

class Member {
  epoch = 0;
  partitions: readonly number[] = [];

  constructor(
    readonly connection: ClientConnection,
    readonly id: { readonly groupId: string; readonly memberId: string },
    readonly topic: string,
  ) {}

  /** Confirms a new assignment at once, as clients do. */
  async beat(): Promise<void> {
    const joining = {
      rebalanceTimeoutMs: GIVE_UP_MS,
      subscribedTopicNames: [this.topic],
      topicPartitions: [],
    };
    let news: object | null = this.epoch === 0 ? joining : {};
    while (news !== null) {
      const response = await this.#send(this.epoch, news);
      this.epoch = response.memberEpoch;
      news = response.assignment;
      this.partitions =
        response.assignment?.topicPartitions.flatMap(({ partitions }) => partitions) ?? this.partitions;
    }
  }

  async leave(): Promise<void> {
    this.epoch = 0;
    this.partitions = [];
    await this.#send(LEAVES, {});
  }

  async #send(memberEpoch: number, news: object) {
    const response = await this.connection.send(exchange, { ...this.id, memberEpoch, ...news });
    check(response.errorCode, `Group ${this.id.groupId}`, response.errorMessage);
    return response;
  }
}

/** All have the same epoch and their fair part, and every partition has one owner. */
function isSettled(members: readonly Member[], count: number): boolean {
  const { epoch } = members[0]!;
  const least = Math.floor(count / members.length);
  if (members.some((one) => one.epoch !== epoch || one.partitions.length < least)) return false;
  const owned = members.flatMap(({ partitions }) => partitions);
  return owned.length === count && new Set(owned).size === count;
}

/** Milliseconds until that is so. The heartbeats of the members are spread over the interval. */
async function settle(
  members: readonly Member[],
  partitions: number,
  intervalMs = HEARTBEAT_INTERVAL_MS,
): Promise<number> {
  const startedAtMs = performance.now();
  let tookMs: number | null = null;
  await Promise.all(
    members.map(async (member) => {
      if (member.epoch > 0) await pause(Math.random() * intervalMs);
      while (tookMs === null) {
        await member.beat();
        const passedMs = performance.now() - startedAtMs;
        if (isSettled(members, partitions)) tookMs ??= passedMs;
        else if (passedMs > GIVE_UP_MS) throw new Error('the group did not settle');
        else await pause(intervalMs);
      }
    }),
  );
  return tookMs!;
}

/** Of a single broker, which coordinates all groups. */
async function withConnections<T>(
  address: string,
  count: number,
  use: (connections: readonly ClientConnection[]) => Promise<T>,
): Promise<T> {
  const clusters = Array.from({ length: count }, () => clusterAt(address));
  const connect = (cluster: Cluster) => cluster.retrying(() => cluster.coordinator('bench'));
  try {
    return await use(await Promise.all(clusters.map(connect)));
  } finally {
    await Promise.all(clusters.map((cluster) => cluster.close()));
  }
}

/** As many members as partitions start together; then one of them leaves and joins, several times. */
export const rebalanceLoad = (address: string, count: number): Promise<Figures> =>
  withTopic(address, count, (topic, admin) =>
    withConnections(address, count, async (connections) => {
      // By default both brokers wait a second between two assignments.
      await setOfGroup(admin, topic, 'consumer.assignment.interval.ms', '0');
      const members = connections.map(
        (one, at) => new Member(one, { groupId: topic, memberId: `m${at}` }, topic),
      );
      const startMs = await settle(members, count);
      const [leavesMs, joinsMs]: [number[], number[]] = [[], []];
      for (const leaver of members.slice(0, CHANGES)) {
        const others = members.filter((member) => member !== leaver);
        const [, leaveMs] = await Promise.all([leaver.leave(), settle(others, count)]);
        leavesMs.push(leaveMs);
        joinsMs.push(await settle(members, count));
      }
      await Promise.all(members.map((member) => member.leave()));
      return { start_ms: startMs, leave_ms: median(leavesMs), join_ms: median(joinsMs) };
    }),
  );

const processorSeconds = (pids: readonly number[]): number => pids.reduce((sum, pid) => sum + cpuS(pid), 0);

interface Heartbeats {
  readonly groups: number;
  /** Of each group. */
  readonly members: number;
  readonly seconds: number;
  readonly pids: readonly number[];
}

/** `cpu_us`: all processor time of the broker while settled groups send heartbeats, for each of these. */
export function heartbeatsLoad(
  address: string,
  { groups, members, pids, seconds }: Heartbeats,
): Promise<Figures> {
  const partitions = Math.min(members, 100);
  return withTopic(address, partitions, (topic) =>
    withConnections(address, CONNECTIONS, async (connections) => {
      const byGroup = Array.from({ length: groups }, (_, group) =>
        Array.from({ length: members }, (_, at) => {
          const id = { groupId: `bench-${members}-${group}`, memberId: `m${at}` };
          return new Member(connections[(group + at) % CONNECTIONS]!, id, topic);
        }),
      );
      await Promise.all(
        byGroup.map((group) => settle(group, partitions, (1000 * members) / HEARTBEATS_PER_S)),
      );
      const all = byGroup.flat();
      // The broker may still be busy with the start of the groups.
      await beatFor(all, seconds / 2);
      const before = processorSeconds(pids);
      const count = await beatFor(all, seconds);
      const usedS = processorSeconds(pids) - before;
      await Promise.all(all.map((member) => member.leave()));
      return pids.length === 0 ? {} : { cpu_us: (1e6 * usedS) / count };
    }),
  );
}

/** One member after the other, at a fixed rate. @returns The number of heartbeats. */
async function beatFor(members: readonly Member[], seconds: number): Promise<number> {
  const startedAtMs = performance.now();
  const count = HEARTBEATS_PER_S * seconds;
  const lanes = Array.from({ length: CONNECTIONS }, async (_, lane) => {
    for (let at = lane; at < count; at += CONNECTIONS) {
      await pause(Math.max(0, startedAtMs + (1000 * at) / HEARTBEATS_PER_S - performance.now()));
      await members[at % members.length]!.beat();
    }
  });
  await Promise.all(lanes);
  return count;
}
