import { type Admin, AssignerProtocol, type ITopicConfig, Kafka, logLevel, type RetryOptions } from 'kafkajs';
import { waitUntil } from '../tests/support/wait';

const POLL = { intervalMs: 50 };

/**
 * Creates a topic and returns when its partitions have leaders. kafkajs could wait too, but gives up when a
 * newly started broker does not know the topic yet.
 */
export async function createAndWait(admin: Admin, topic: ITopicConfig): Promise<boolean> {
  const isNew = await admin.createTopics({ topics: [topic], waitForLeaders: false });
  await untilServed(admin, topic.topic);
  return isNew;
}

/**
 * Waits until all partitions of a topic have leaders, and returns their number.
 * Also for topics created elsewhere.
 */
export function untilServed(admin: Admin, topic: string): Promise<number> {
  const partitionCount = async (): Promise<number | false> => {
    const { topics } = await admin.fetchTopicMetadata({ topics: [topic] });
    const partitions = topics[0]?.partitions ?? [];
    if (partitions.length === 0 || partitions.some(({ leader }) => leader < 0)) return false;
    // Kafka's metadata names a leader a moment before it serves the partition. kafkajs would then resend
    // to all partitions of the broker, and a suite would count records twice.
    await admin.fetchTopicOffsets(topic);
    return partitions.length;
  };
  return waitUntil(`the leaders of ${topic}`, partitionCount, POLL);
}

/** Returns when the cluster has so many brokers. Like Kafka, it refuses a topic with more replicas until then. */
export async function untilJoined(admin: Admin, brokerCount: number): Promise<void> {
  let joined = 0;
  const haveJoined = async (): Promise<boolean> => {
    joined = (await admin.describeCluster()).brokers.length;
    return joined >= brokerCount;
  };
  await waitUntil(`${brokerCount} brokers`, haveJoined, { ...POLL, state: () => ({ joined }) });
}

/** Creates a topic for suites whose client cannot. */
export function createTopic(bootstrap: string, topic: string, numPartitions: number): Promise<void> {
  return withAdmin(bootstrap, async (admin) => {
    await createAndWait(admin, { topic, numPartitions });
  });
}

function hasPartitions({ memberAssignment }: { readonly memberAssignment: Buffer }): boolean {
  const assigned = AssignerProtocol.MemberAssignment.decode(memberAssignment)?.assignment ?? {};
  return Object.values(assigned).some((partitions) => partitions.length > 0);
}

/**
 * Returns when the group has `members` members, all with partitions. The state alone does not show that: a group
 * is also stable between the two rounds of a cooperative rebalance, when the new member has none yet.
 */
export function untilStable(bootstrap: string, groupId: string, members: number): Promise<void> {
  return withAdmin(bootstrap, async (admin) => {
    const describe = async () => (await admin.describeGroups([groupId])).groups[0];
    const isStable = async (): Promise<boolean> => {
      const group = await describe();
      return (
        group?.state === 'Stable' && group.members.length === members && group.members.every(hasPartitions)
      );
    };
    await waitUntil(`${groupId} to be stable with ${members} members`, isStable, {
      ...POLL,
      state: describe,
    });
  });
}

export async function withAdmin<Result>(
  bootstrap: string,
  body: (admin: Admin) => Promise<Result>,
  retry: RetryOptions = { retries: 1 },
): Promise<Result> {
  const kafka = new Kafka({
    brokers: [bootstrap],
    logLevel: logLevel.NOTHING,
    connectionTimeout: 30_000,
    retry,
  });
  const admin = kafka.admin();
  await admin.connect();
  try {
    return await body(admin);
  } finally {
    await admin.disconnect();
  }
}
