import { ErrorCode } from '../../../protocol';
import { inOrder } from '../../../src/base/in-order';
import { CoordinatorShards } from '../../../src/coordinator/shards';
import { lineLogger, topicConfig } from '../../support/fixtures';
import { PartitionWorld } from '../../support/partition-world';
import { WordMachine, writing } from '../replicated/word-machine';

const refusal = (errorCode: ErrorCode) => ({ errorCode, message: '' });

function shardsOf(partitions: PartitionWorld) {
  const events: string[] = [];
  const shards = new CoordinatorShards<WordMachine>({
    host: partitions.machine.host,
    logger: lineLogger(events),
    timeoutMs: 5_000,
    refusals: {
      notLeader: refusal(ErrorCode.NOT_COORDINATOR),
      loading: refusal(ErrorCode.COORDINATOR_LOAD_IN_PROGRESS),
    },
    newMachine: () => new WordMachine(),
    onReady: ({ partitionIndex, runtime }) => events.push(`${partitionIndex} has ${runtime.machine.text}`),
    onFailed: (partitionIndex) => events.push(`${partitionIndex} failed`),
  });
  return { shards, events };
}

test('a shard is reported with the state of its log, and found by the ids of its partition', () => {
  const partitions = new PartitionWorld();
  const log = partitions.create(0, topicConfig());
  const first = shardsOf(partitions);
  expect(first.shards.partitionFor('g')).toBe(null);
  first.shards.attach(0, 1, log, () => 1 << 20);
  partitions.until(() => first.events.length === 1);
  expect(first.events).toEqual(['0 has ']);
  let isWritten = false;
  first.shards.shardOf('g')!.runtime.operate(writing('a=1'), () => {
    isWritten = true;
  });
  partitions.until(() => isWritten);
  first.shards.detach();

  const second = shardsOf(partitions);
  second.shards.attach(0, 1, log, () => 1 << 20);
  partitions.until(() => second.events.length === 1);
  expect(second.events).toEqual(['0 has a=1']);
});

test('the first partition count is kept until the topic is deleted', () => {
  const partitions = new PartitionWorld();
  const { shards } = shardsOf(partitions);
  const log = partitions.create(0, topicConfig());
  shards.attach(3, 50, log, () => 1 << 20);
  const shard = shards.at(3);
  const partition = shards.partitionFor('g');
  shards.attach(3, 60, log, () => 1 << 20);
  expect([shards.at(3) === shard, shards.partitionFor('g')]).toEqual([true, partition]);
  expect([...shards].map(({ partitionIndex }) => partitionIndex)).toEqual([3]);
  shards.detach();
  expect([shards.at(3), shards.partitionFor('g'), [...shards]]).toEqual([undefined, null, []]);
});

test('answers are in the order of the items, whatever the order in which they come', () => {
  const waiting: ((response: string) => void)[] = [];
  const results: (readonly string[])[] = [];
  inOrder(
    [1, 2],
    (_item, responded: (response: string) => void) => waiting.push(responded),
    (all) => results.push(all),
  );
  waiting[1]!('second');
  expect(results).toEqual([]);
  waiting[0]!('first');
  inOrder(
    [],
    () => {},
    (all: readonly string[]) => results.push(all),
  );
  expect(results).toEqual([['first', 'second'], []]);
});

test('a record that breaks a rule of its machine is logged instead of written, and the shard continues', () => {
  const partitions = new PartitionWorld();
  const { events, shards } = shardsOf(partitions);
  shards.attach(0, 1, partitions.create(0, topicConfig()), () => 1 << 20);
  partitions.until(() => events.length === 1);
  const { runtime } = shards.at(0)!;
  const check = (records: readonly { key: Buffer | null }[]) =>
    String(records[0]!.key) === 'a' ? 'no a' : null;
  Object.assign(runtime.machine, { check });
  const errorCodes: unknown[] = [];
  for (const text of ['a=1', 'b=2'])
    runtime.operate(writing(text), ({ refused }) => errorCodes.push(refused?.errorCode));
  partitions.until(() => errorCodes.length === 2);
  expect([errorCodes, runtime.machine.text]).toEqual([[ErrorCode.UNKNOWN_SERVER_ERROR, undefined], 'b=2']);
  expect(events[1]).toMatch(/A record was not written.*no a/);
});
