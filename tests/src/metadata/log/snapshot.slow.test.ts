import { MetadataMachine } from '../../../../src/metadata/log/machine';
import { Snapshots, snapshotRecords } from '../../../../src/metadata/log/snapshot';
import { encodeMetadataRecord, type MetadataRecord } from '../../../../src/metadata/records';
import { METADATA_TOPIC_ID } from '../../../../src/metadata/topic-names';
import { BrokerWorld } from '../../../support/broker-world';
import { ClusterWorld } from '../../../support/cluster-world';
import { PartitionWorld } from '../../../support/partition-world';
import { runtimeOn } from '../../replicated/machine-replicas';
import { brokerRecord, topicIdOf } from '../support';

const config = { 'metadata.log.max.record.bytes.between.snapshots': '4000' };

async function churn(world: BrokerWorld, rounds: number): Promise<void> {
  for (let round = 0; round < rounds; round++) {
    await world.create([
      { name: `t${round}`, numPartitions: 2, configs: [{ name: 'retention.ms', value: '5' }] },
    ]);
    if (round % 3 > 0)
      await world.delete([{ name: `t${round}`, topicId: '00000000-0000-0000-0000-000000000000' }]);
    await world.producerId();
  }
}

const startOf = ({ broker }: { broker: BrokerWorld['broker'] }): number =>
  broker.services.partitions.get(METADATA_TOPIC_ID, 0)!.startOffset;

test('the metadata log restarts with the whole state, which the next process reads', async () => {
  const world = new BrokerWorld({ config });
  await world.start();
  await churn(world, 40);
  const before = world.imageText();
  expect(startOf(world)).toBeGreaterThan(0);
  const { producerId } = await world.producerId();
  await world.crash();
  expect(world.imageText()).toBe(before);
  expect((await world.producerId()).producerId).toBeGreaterThan(producerId);
});

// Its log begins with a snapshot, without the earlier records.
test('a broker that joins after a snapshot has the whole state', async () => {
  const cluster = new ClusterWorld({ config, nodeIds: [1, 2, 3, 4] });
  await cluster.until(Promise.all([1, 2, 3].map((nodeId) => cluster.launch(nodeId))));
  const { metadata } = cluster.broker(1).services;
  for (let round = 0; round < 25; round++) {
    const topic = {
      name: `t${round}`,
      numPartitions: 3,
      replicationFactor: 3,
      assignments: null,
      configs: [],
    };
    const request = { topics: [topic], validateOnly: false, isAutomatic: false, timeoutMs: 10_000 };
    await cluster.until(new Promise((resolve) => metadata.createTopics(request, resolve)));
  }
  expect(startOf({ broker: cluster.broker(1) })).toBeGreaterThan(0);
  await cluster.until(cluster.launch(4));
  const shown = (nodeId: number) => {
    const { topicsByName } = cluster.broker(nodeId).services.metadata.image;
    return [...topicsByName.values()].map(({ name, partitions }) => ({ name, partitions }));
  };
  expect(shown(4)).toHaveLength(25);
  expect(shown(4)).toEqual(expect.arrayContaining(shown(1)));
});

/**
 * Registers a broker so often, and looks after each time whether a snapshot is due. Returns the steps that had one.
 */
function grow(stepCount: number, { batchSizeBytesMax = () => 1 << 20, frees = false }): readonly number[] {
  const world = new PartitionWorld();
  const log = world.create();
  const machine = new MetadataMachine('c', () => {});
  const runtime = runtimeOn(machine, log, world.machine.host, batchSizeBytesMax);
  const snapshots = new Snapshots({ host: world.machine.host, runtime, log, sizeBytesMax: 3_000 });
  const record = { key: null, value: encodeMetadataRecord(brokerRecord(1)) };
  const steps: number[] = [];
  for (let step = 0; step < stepCount; step++) {
    const { startOffset } = log;
    runtime.operate(
      () => ({ records: [record], response: null }),
      ({ refused }) => expect(refused).toBeNull(),
    );
    world.pass(5);
    for (let call = 0; call < 2; call++) snapshots.onGrown();
    world.pass(20);
    if (log.startOffset === startOffset) continue;
    steps.push(step);
    if (!frees || steps.length % 3 > 0) continue;
    log.log.roll();
    log.freeBelowStart();
  }
  expect(log.endOffset).toBe(stepCount + 3 * steps.length);
  return steps;
}

// Otherwise the log grows without a limit, or consists of little but snapshots.
test('a snapshot follows after so many bytes, also when the files before the last one are gone', () => {
  const steps = grow(400, { frees: true });
  const between = steps.map((step, at) => step - (steps[at - 1] ?? 0));
  expect(steps.length).toBeGreaterThan(8);
  expect(Math.max(...between) - Math.min(...between)).toBeLessThan(4);
});

test('a snapshot that the log refuses is tried again when the log has doubled', () => {
  const dueAfter = grow(50, {})[0]! + 1;
  let attempts = 0;
  // Only the first snapshot is too large.
  const batchSizeBytesMax = () => (attempts++ === dueAfter ? 1 : 1 << 20);
  const [first, second] = grow(200, { batchSizeBytesMax });
  expect(first! + 1).toBe(2 * dueAfter);
  expect(second).toBeGreaterThan(first!);
});

test.each([1, 7, 100])(
  'outdated records stay bounded with a new process after every %d batches',
  (interval) => {
    const world = new PartitionWorld();
    const log = world.create();
    const runtime = runtimeOn(new MetadataMachine('c', () => {}), log, world.machine.host, () => 1 << 20);
    const records = Array(500).fill({ key: null, value: encodeMetadataRecord(brokerRecord(1)) });
    let snapshots: Snapshots | undefined;
    const starts = new Set<number>();
    for (let step = 0; step < 25; step++) {
      if (step % interval === 0)
        snapshots = new Snapshots({ host: world.machine.host, runtime, log, sizeBytesMax: 20 << 20 });
      runtime.operate(
        () => ({ records, response: null }),
        () => {},
      );
      world.pass(5);
      snapshots!.onGrown();
      world.pass(20);
      expect(log.endOffset - log.startOffset).toBeLessThan(5500);
      starts.add(log.startOffset);
    }
    expect(starts.size).toBe(3);
  },
);

/** Starts a snapshot of 1,000 topics. The test runs its turns. */
function startSnapshot() {
  const world = new PartitionWorld();
  const log = world.create();
  const machine = new MetadataMachine('c', () => {});
  const runtime = runtimeOn(machine, log, world.machine.host, () => 1 << 20);
  const write = (changes: readonly MetadataRecord[]): void => {
    const records = changes.map((change) => ({ key: null, value: encodeMetadataRecord(change) }));
    runtime.operate(
      () => ({ records, response: null }),
      () => {},
    );
  };
  write(Array.from({ length: 1000 }, (_, at) => topicRecord(at)));
  world.pass(20);
  const turns: (() => void)[] = [];
  new Snapshots({
    host: { monotonic: world.machine.host.monotonic, endOfTurn: (run) => turns.push(run) },
    runtime,
    log,
    sizeBytesMax: 1,
  }).onGrown();
  return { log, machine, runtime, turns, world, write };
}

const topicRecord = (number: number): MetadataRecord => ({
  kind: 'topic',
  name: `t${number}`,
  topicId: topicIdOf(number),
});

test('a snapshot takes several turns, and includes every change that happens meanwhile', () => {
  const { log, machine, runtime, turns, world, write } = startSnapshot();
  let turn = 0;
  for (; turns.length > 0; turn++) {
    write([brokerRecord(turn + 1), topicRecord(1000 + turn)]);
    // Topics from both ends: some have been encoded, and some have not.
    for (const number of [2 * turn, 998 - 2 * turn]) {
      write([
        { kind: 'remove-topic', topicId: topicIdOf(number) },
        { kind: 'topic-config', topicName: `t${number + 1}`, name: 'retention.ms', value: '5' },
      ]);
    }
    turns.shift()!();
  }
  world.pass(20);
  expect(turn).toBe(6);
  const state = [...snapshotRecords(machine)];
  expect(log.endOffset - log.startOffset).toBe(state.length);
  runtime.close();
  const restored = new MetadataMachine('c', () => {});
  runtimeOn(restored, log, world.machine.host, () => 1 << 20);
  world.pass(100);
  expect([...snapshotRecords(restored)]).toEqual(state);
});

test('a snapshot is abandoned if its broker stops leading meanwhile', () => {
  const { log, runtime, turns, world } = startSnapshot();
  runtime.close();
  while (turns.length > 0) turns.shift()!();
  world.pass(20);
  expect([log.startOffset, log.endOffset]).toEqual([0, 1000]);
});
