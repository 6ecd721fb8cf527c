/** Compares what the tables of idle clients count with the heap that they take. */
import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { decode, encodeToBuffer, ListGroupsResponse, zeroUuid } from '../../../protocol';
import { groupKinds } from '../../../src/coordinator/group/all/coordinator';
import { offsetRecord } from '../../../src/coordinator/group/offset-records';
import { GroupShard } from '../../../src/coordinator/group/shard';
import { initProducer } from '../../../src/coordinator/transaction/decisions';
import { transactionRecord } from '../../../src/coordinator/transaction/records';
import { TransactionShard } from '../../../src/coordinator/transaction/shard';
import { ProducerState } from '../../../src/partition/producers/producer-state';
import { groupContext } from '../coordinator/group/group-context';

const NOW_MS = 1_767_225_600_000;

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function liveBytes(): number {
  collect();
  return getHeapStatistics().used_heap_size;
}

interface Table {
  readonly sizeBytes: number;
  encode?(): Buffer;
}

function producers(count: number): Table {
  const state = new ProducerState();
  for (let at = 1; at <= count; at++) {
    state.append(at, {
      producerId: at,
      producerEpoch: 0,
      baseSequence: 0,
      lastSequence: 0,
      firstOffset: at,
      lastOffset: at,
      maxTimestamp: NOW_MS,
      isTransactional: false,
      marker: null,
    });
    state.applyTo(at);
  }
  return state;
}

function transactionalIds(count: number): Table {
  const shard = new TransactionShard();
  for (let at = 0; at < count; at++) {
    const request = {
      transactionalId: `orders-sink-${at % 4}-${1e9 + at}`,
      timeoutMs: 60_000,
      present: null,
    };
    const decision = initProducer(undefined, request, {
      nowMs: NOW_MS,
      freshProducerId: at,
      transactionVersion: 2,
    });
    if (decision.kind === 'step') shard.replay(transactionRecord(decision.next, 2));
  }
  return shard.transactions;
}

function groups(count: number, partitionCount = 1): Table {
  const shard = new GroupShard(groupContext(), groupKinds);
  const committed = {
    topicId: zeroUuid.replace('0', '1'),
    offset: 123_456,
    leaderEpoch: 3,
    metadata: '',
    commitTimestampMs: NOW_MS,
    expireTimestampMs: -1,
  };
  for (let at = 0; at < count * partitionCount; at++) {
    const groupId = `console-consumer-${Math.floor(at / partitionCount)}`;
    shard.replay(offsetRecord(groupId, 'orders', at % partitionCount, committed), at, -1);
  }
  return shard;
}

// V8 frees unused code and compilation caches only after several collections.
beforeAll(() => {
  for (let count = 0; count < 10; count++) collect();
});

// Each table takes several megabytes, because a measurement of the heap varies by a few hundred kilobytes.
test.each<[string, number, number, (count: number) => Table]>([
  ['a producer', 140, 80_000, producers],
  ['a transactional id', 170, 40_000, transactionalIds],
  ['an empty group with one offset', 580, 20_000, groups],
  ['an empty group with ten offsets', 950, 10_000, (count) => groups(count, 10)],
])('%s counts what it takes, which is less than %i bytes', (_entry, bytesMax, count, fill) => {
  // The heap is measured around the release of the table, so that compiled code and caches do not count.
  const held = new Map<string, Table>();
  const [countedBytes, checkpointBytes] = (() => {
    const table = fill(count);
    held.set('table', table);
    return [table.sizeBytes, table.encode?.().length ?? 0];
  })();
  collect();
  const fullBytes = liveBytes();
  held.clear();
  const takenBytes = fullBytes - liveBytes() + checkpointBytes;
  expect(countedBytes / count).toBeLessThan(bytesMax);
  expect(takenBytes / countedBytes).toBeGreaterThan(0.8);
  expect(takenBytes / countedBytes).toBeLessThan(1.15);
});

// The HTTP API holds such a list beside a full table of groups.
test('a decoded list of groups takes less than 120 bytes for each, because it shares their states and types', () => {
  const count = 100_000;
  const held = new Set<unknown>();
  (() => {
    const kind = { protocolType: 'consumer', groupState: 'Empty', groupType: 'classic' };
    const all = Array.from({ length: count }, (_, at) => ({ ...kind, groupId: String(at).padStart(20) }));
    const bytes = encodeToBuffer(ListGroupsResponse, 5, { errorCode: 0, groups: all });
    held.add(decode(ListGroupsResponse, 5, bytes));
  })();
  collect();
  const fullBytes = liveBytes();
  held.clear();
  const takenBytes = (fullBytes - liveBytes()) / count;
  expect(takenBytes).toBeGreaterThan(20);
  expect(takenBytes).toBeLessThan(120);
});
