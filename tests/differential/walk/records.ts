/** Moves that write, read, find and delete records. */
import type { Move, Partition, Topic, World } from './world';

const LONG_AGO_MS = 1_700_000_000_000;
const HOUR_MS = 3_600_000;

export function someRecords(world: World, topic: Topic): { readonly text: string; readonly count: number } {
  const { random } = world;
  const count = random.between(1, 4);
  const record = (): string => {
    const value = random.pick(['a', 'b', 'x*300', '<null>', 'c^h=1', '']);
    const isKeyed = topic.isCompacted ? !random.chance(0.05) : random.chance(0.5);
    return isKeyed ? `k${random.below(5)}=${value}` : value === '' ? 'v' : value;
  };
  return { text: Array.from({ length: count }, record).join(' '), count };
}

export const timeOf = (world: World, topic: Topic): string =>
  topic.isDated ? `ts=${LONG_AGO_MS + world.random.below(HOUR_MS)}` : 'ts=now';

const wrongOptions = ['crc=1', 'count=9', 'delta=5', 'magic=1', 'control', 'base=7'];

async function produce(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const { random } = world;
  const counts = new Map<Partition, number>();
  const data = world.pickSome(topic.partitions).map((partition) => {
    const { text, count } = someRecords(world, topic);
    counts.set(partition, count);
    const codec = random.pick(['none', 'none', 'gzip', 'snappy', 'lz4', 'zstd']);
    const wrong = random.chance(0.06) ? ` ${random.pick(wrongOptions)}` : '';
    const options = `codec=${codec} ${timeOf(world, topic)}${wrong}`;
    return `{ index: ${world.mostly(partition.index, [9, -1], 0.04)}, records: batch(${text} | ${options}) }`;
  });
  const acks = random.pick([-1, -1, 1]);
  const response = await world.request(
    `a Produce ${world.version('Produce')} { acks: ${acks}, topicData: [{ name: ${topic.name}, partitionData: [${data.join(', ')}] }] }`,
  );
  appended(response.at('responses[0].partitionResponses'), counts);
}

interface PartitionResponse {
  readonly index: number;
  readonly errorCode: number;
  readonly baseOffset: number;
}

/** Records the offsets that Kafka assigned to the batches. */
export function appended(responses: unknown, counts: ReadonlyMap<Partition, number>): void {
  for (const { index, errorCode, baseOffset } of (responses ?? []) as readonly PartitionResponse[]) {
    for (const [partition, count] of counts) {
      if (partition.index === index && errorCode === 0) {
        partition.endOffset = Math.max(partition.endOffset, baseOffset + count);
      }
    }
  }
}

function someOffset({ random }: World, { startOffset, endOffset }: Partition): number {
  if (random.chance(0.08)) return random.pick([-1, endOffset + 1, endOffset + 99, startOffset - 1]);
  return random.between(startOffset, endOffset);
}

/** Epoch 0 is the first one in Kafka; here it stands for "not known", as for many clients. */
const someEpoch = ({ random }: World): string => random.pick(['-1', '-1', 'epoch(0)', '0']);

async function fetch(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const { random } = world;
  const requested = world.pickSome(topic.partitions);
  const isCommitted = random.chance(0.5);
  const limits = [1_000_000, 1_000_000, 500, 1];
  // Codecs may compress the same records to different sizes.
  if (topic.isRecompressed) limits.length = 1;
  // For the second partition, Kafka subtracts the incomplete batch of the first one from the limit.
  const limit = requested.length > 1 ? random.pick([1_000_000, 1]) : random.pick(limits);
  const partitions = requested.map(
    (one) =>
      `{ partition: ${one.index}, fetchOffset: ${someOffset(world, one)}, partitionMaxBytes: ${random.pick(limits)}, currentLeaderEpoch: ${someEpoch(world)}, lastFetchedEpoch: ${someEpoch(world)} }`,
  );
  await world.request(
    `a Fetch ${world.version('Fetch')} { isolationLevel: ${isCommitted ? 1 : 0}, maxBytes: ${topic.isRecompressed ? 1_000_000 : limit}, topics: [{ topic: ${topic.name}, partitions: [${partitions.join(', ')}] }] }`,
  );
}

async function find(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const { random } = world;
  const requested = world.pickSome(topic.partitions).map((partition) => {
    // Kafka may still find deleted records by timestamp (docs/reference/differences.md).
    const isWhole = partition.startOffset === 0 && topic.isDated;
    const byTime = isWhole ? [-3, LONG_AGO_MS + random.below(HOUR_MS), 0, LONG_AGO_MS * 2] : [-1];
    const timestamp = random.pick([-1, -2, -4, -5, -6, ...byTime]);
    return `{ partitionIndex: ${partition.index}, timestamp: ${timestamp}, currentLeaderEpoch: ${someEpoch(world)} }`;
  });
  await world.request(
    `a ListOffsets ${world.version('ListOffsets', 1)} { isolationLevel: ${random.below(2)}, topics: [{ name: ${topic.name}, partitions: [${requested.join(', ')}] }] }`,
  );
}

async function deleteRecords(world: World): Promise<void> {
  // Within an open transaction, Kafka's stable offset is the start of the batch (docs/reference/differences.md).
  const topic = world.pick(world.topics.filter(({ openBy }) => openBy.size === 0));
  if (topic === null) return;
  const partition = world.random.pick(topic.partitions);
  const offset = world.mostly(
    world.random.between(partition.startOffset, partition.endOffset),
    [-1, -2, 999],
  );
  const response = await world.request(
    `a DeleteRecords ${world.version('DeleteRecords')} { topics: [{ name: ${topic.name}, partitions: [{ partitionIndex: ${partition.index}, offset: ${offset} }] }] }`,
  );
  if (response.isWell) partition.startOffset = Number(response.at('topics[0].partitions[0].lowWatermark'));
}

async function requestEpoch(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const { index } = world.random.pick(topic.partitions);
  const epoch = world.random.pick(['epoch(0)', '0', 'epoch(1)', '-1']);
  const current = world.random.pick(['-1', '0', 'epoch(0)', 'epoch(3)']);
  await world.request(
    `a OffsetForLeaderEpoch ${world.version('OffsetForLeaderEpoch')} { topics: [{ topic: ${topic.name}, partitions: [{ partition: ${index}, leaderEpoch: ${epoch}, currentLeaderEpoch: ${current} }] }] }`,
  );
}

const listOf = (partitions: readonly Partition[], offsetOf: (partition: Partition) => number): string =>
  partitions
    .map(
      (one) =>
        `{ topic: ${one.topic.name}, partitions: [{ partition: ${one.index}, fetchOffset: ${offsetOf(one)} }] }`,
    )
    .join(', ');

async function openSession(world: World): Promise<void> {
  const topic = world.pick(world.topics);
  if (topic === null) return;
  const held = new Set(world.pickSome(topic.partitions).slice(0, 1));
  const [version, id] = [world.version('Fetch', 7), world.fresh('s')];
  const response = await world.request(
    `a Fetch ${version} { sessionId: 0, sessionEpoch: 0, topics: [${listOf([...held], ({ startOffset }) => startOffset)}] } keep ${id} = sessionId`,
  );
  if (response.isWell) world.sessions.push({ id, version, epoch: 1, held });
}

/** Continues a session, with other partitions, or with a wrong epoch. */
async function useSession(world: World): Promise<void> {
  const session = world.pick(world.sessions);
  if (session === null) return openSession(world);
  const { random } = world;
  const changed = random.chance(0.6) ? world.pick(world.topics) : null;
  const added = changed === null ? [] : [random.pick(changed.partitions)];
  const gone = random.chance(0.15) ? [...session.held].filter((one) => !added.includes(one)).slice(0, 1) : [];
  const forgotten = gone.map(
    ({ topic: { name }, index }) => `{ topic: ${name}, topicId: id(${name}), partitions: [${index}] }`,
  );
  const epoch = world.mostly(session.epoch, [session.epoch + 1, -1], 0.05);
  const response = await world.request(
    `a Fetch ${session.version} { sessionId: $${session.id}, sessionEpoch: ${epoch}, topics: [${listOf(added, (one) => someOffset(world, one))}], forgottenTopicsData: [${forgotten}] }`,
  );
  if (response.at('errorCode') !== 0 || epoch < 0) world.sessions.splice(world.sessions.indexOf(session), 1);
  else {
    session.epoch++;
    for (const one of gone) session.held.delete(one);
    for (const one of added) session.held.add(one);
  }
}

export const recordMoves: readonly Move[] = [
  { weight: 20, go: produce },
  { weight: 16, go: fetch },
  { weight: 8, go: find },
  { weight: 2, go: deleteRecords },
  { weight: 2, go: requestEpoch },
  { weight: 8, go: useSession },
];
