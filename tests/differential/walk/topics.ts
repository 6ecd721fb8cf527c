/** Moves that create, change, describe and delete topics. */
import type { Move, Partition, Topic, World } from './world';

const TOPICS_MAX = 6;

/** Settings that act at once, or not within a walk: the timing of background work is random. */
const settings = [
  // Many records are years old.
  ['retention.ms', ['-1', '3153600000000']],
  ['retention.bytes', ['-1', '1000000000']],
  ['segment.bytes', ['1048576', '100000000']],
  ['max.message.bytes', ['200', '1000', '2000000']],
  ['min.insync.replicas', ['1', '2']],
  ['message.timestamp.type', ['CreateTime', 'LogAppendTime']],
  ['unclean.leader.election.enable', ['false', 'true']],
  ['flush.messages', ['1', '10000']],
  ['min.cleanable.dirty.ratio', ['0.5', '1']],
  ['file.delete.delay.ms', ['60000', '0']],
] as const;
const wrongSettings = [
  ['retention.ms', '-2'],
  ['nope', '1'],
  ['cleanup.policy', 'shred'],
  ['segment.bytes', '5'],
  ['max.message.bytes', 'x'],
  ['min.insync.replicas', '0'],
] as const;

const pairOf = (name: string, value: string): string => `{ name: ${name}, value: "${value}" }`;

function someSettings(world: World): readonly string[] {
  const count = world.random.below(3);
  const chosen = new Map<string, string>();
  for (let at = 0; at < count; at++) {
    const [name, values] = world.random.pick(settings);
    // Writes to such a topic mostly fail, so it is rare.
    if (name === 'min.insync.replicas' && world.random.chance(0.8)) continue;
    chosen.set(name, world.random.pick<string>(values));
  }
  return [...chosen].map(([name, value]) => pairOf(name, value));
}

async function create(world: World): Promise<void> {
  if (world.topics.length >= TOPICS_MAX) return remove(world);
  const { random } = world;
  const name = `~${world.fresh('t')}`;
  const isCompacted = random.chance(0.2);
  const isRecompressed = random.chance(0.2);
  const count = random.between(1, 4);
  const policy = isCompacted ? [pairOf('cleanup.policy', random.pick(['compact', 'compact,delete']))] : [];
  const codec = isRecompressed ? [pairOf('compression.type', random.pick(['gzip', 'lz4', 'zstd']))] : [];
  const configs = [...policy, ...codec, ...someSettings(world)].join(', ');
  const numbers = `numPartitions: ${count}, replicationFactor: ${random.pick([1, -1])}`;
  const response = await world.request(
    `a CreateTopics v7 { topics: [{ name: ${name}, ${numbers}, configs: [${configs}] }] }`,
  );
  if (!response.isWell) return;
  const partitions: Partition[] = [];
  const isDated = random.chance(0.5);
  const topic: Topic = { name, partitions, isCompacted, isRecompressed, isDated, openBy: new Set() };
  grow(topic, count);
  world.topics.push(topic);
}

function grow(topic: Topic, count: number): void {
  for (let index = topic.partitions.length; index < count; index++) {
    topic.partitions.push({ topic, index, startOffset: 0, endOffset: 0 });
  }
}

async function createInVain(world: World): Promise<void> {
  const version = world.version('CreateTopics');
  const existing = world.pick(world.topics)?.name ?? '~none';
  const [name, value] = world.random.pick(wrongSettings);
  const topic = world.random.pick([
    `{ name: ${existing} }`,
    '{ name: "bad name" }',
    '{ name: ~x, numPartitions: 0 }',
    '{ name: ~x, replicationFactor: 3 }',
    `{ name: ~x, configs: [${pairOf(name, value)}] }`,
    '{ name: ~x, numPartitions: -1, replicationFactor: -1, assignments: [{ partitionIndex: 0, brokerIds: [7] }] }',
    `{ name: ~x, numPartitions: ${world.random.between(1, 9)}, configs: [${someSettings(world).join(', ')}] }`,
  ]);
  await world.request(`a CreateTopics ${version} { topics: [${topic}], validateOnly: true }`);
}

async function remove(world: World): Promise<void> {
  const topic = world.pick(world.topics.filter(({ openBy }) => openBy.size === 0));
  if (topic === null) return;
  const isById = world.random.chance(0.3);
  const body = isById
    ? `{ topics: [{ name: null, topicId: id(${topic.name}) }] }`
    : `{ topics: [{ name: ${topic.name} }], topicNames: [${topic.name}] }`;
  const response = await world.request(
    `a DeleteTopics ${isById ? 'v6' : world.version('DeleteTopics')} ${body}`,
  );
  if (!response.isWell) return;
  world.topics.splice(world.topics.indexOf(topic), 1);
  for (const session of world.sessions.splice(0)) {
    if (![...session.held].some((partition) => partition.topic === topic)) world.sessions.push(session);
  }
  // Its committed offsets are deleted a moment later.
  for (const group of world.groups.filter(({ committed }) => committed.delete(topic))) {
    for (const { index } of topic.partitions) {
      await world.request(
        `a OffsetFetch v7 { groupId: ${group.name}, topics: [{ name: ${topic.name}, partitionIndexes: [${index}] }] } until topics[0].partitions[0].committedOffset = -1`,
      );
    }
  }
}

async function addPartitions(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const now = topic.partitions.length;
  const count = world.mostly(now + 1, [now, 0, -1, now - 1], 0.4);
  if (count > 8) return;
  const version = world.version('CreatePartitions');
  const response = await world.request(
    `a CreatePartitions ${version} { topics: [{ name: ${topic.name}, count: ${count} }] }`,
  );
  if (!response.isWell) return;
  grow(topic, count);
  await world.request(
    `a Metadata v12 { topics: [{ name: ${topic.name} }] } until topics[0].partitions.length = ${count}`,
  );
  await world.request(
    `a ListOffsets v7 { topics: [{ name: ${topic.name}, partitions: [{ partitionIndex: ${now}, timestamp: -1 }] }] } until topics[0].partitions[0].errorCode = 0`,
  );
}

async function alter(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const { random } = world;
  const resource = `resourceType: 2, resourceName: ${world.mostly(topic.name, ['~missing', '"bad name"'])}`;
  const [wrongName, wrongValue] = random.pick(wrongSettings);
  const [name, values] = random.pick(settings.filter(([one]) => one !== 'min.insync.replicas'));
  const config = random.pick([
    `{ name: ${name}, configOperation: 0, value: "${random.pick<string>(values)}" }`,
    `{ name: ${name}, configOperation: 0, value: "${random.pick<string>(values)}" }`,
    `{ name: ${name}, configOperation: 1, value: null }`,
    `{ name: ${name}, configOperation: 2, value: 1 }`,
    `{ name: ${wrongName}, configOperation: 0, value: ${wrongValue} }`,
    '{ name: leader.replication.throttled.replicas, configOperation: 2, value: "0:1" }',
    '{ name: leader.replication.throttled.replicas, configOperation: 3, value: "0:1" }',
  ]);
  const version = world.version('IncrementalAlterConfigs');
  const isTrial = random.chance(0.2) ? ', validateOnly: true' : '';
  await world.request(
    `a IncrementalAlterConfigs ${version} { resources: [{ ${resource}, configs: [${config}] }]${isTrial} }`,
  );
}

async function describe(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const { random } = world;
  const name = world.mostly(topic.name, ['~missing', '"bad name"'], 0.1);
  const named = `topics: [{ name: ${name} }]`;
  const resource = `resourceType: 2, resourceName: ${name}`;
  const step = random.pick([
    `Metadata ${world.version('Metadata', 4)} { ${named} }`,
    `Metadata ${world.version('Metadata', 1)} { topics: null } mine`,
    `Metadata ${world.version('Metadata', 12)} { topics: [{ name: null, topicId: id(${topic.name}) }] }`,
    `DescribeConfigs ${world.version('DescribeConfigs')} { resources: [{ ${resource} }], includeSynonyms: ${random.chance(0.5)} }`,
    `DescribeTopicPartitions v0 { ${named}, responsePartitionLimit: ${random.between(1, 5)} }`,
    // Codecs may compress the same records to different sizes.
    ...(topic.isRecompressed
      ? []
      : [
          `DescribeLogDirs ${world.version('DescribeLogDirs')} { topics: [{ topic: ${topic.name}, partitions: [0] }] }`,
        ]),
  ]);
  await world.request(`a ${step}`);
}

export const topicMoves: readonly Move[] = [
  { weight: 4, go: create },
  { weight: 2, go: createInVain },
  { weight: 1, go: remove },
  { weight: 1, go: addPartitions },
  { weight: 3, go: alter },
  { weight: 8, go: describe },
];
