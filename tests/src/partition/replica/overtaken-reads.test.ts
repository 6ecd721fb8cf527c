// The log changes while a read waits for the disk.
import { ErrorCode } from '../../../../protocol';
import { proposeLogStart } from '../../../../src/partition/replica/commands';
import type { FetchOutcome, OffsetOutcome } from '../../../../src/partition/types';
import type { DiskFile } from '../../../../storage';
import { CommittedReader } from '../../../support/committed-reader';
import { textBatch } from '../../../support/fixtures';
import { defaultFetch, PartitionWorld, Reply } from '../../../support/partition-world';
import { compact, endMarker, RANDOM_LOG_CONFIG } from '../../../support/random-log';

/** Offset 0 is aborted and has the timestamp 100, and offset 3 has 300. The other timestamps are lower. */
function coldPartition() {
  const world = new PartitionWorld();
  const batches = [
    textBatch('a=aborted', { producer: '7/0/-1', isTransactional: true, timestamp: 100 }),
    endMarker(7, false, 0, 1),
    textBatch('b=early', { timestamp: 1 }),
    textBatch('c=late', { timestamp: 300 }),
  ];
  for (const batch of batches)
    world.append(world.create(0, RANDOM_LOG_CONFIG), batch, { origin: 'coordinator' });
  world.restart();
  const { disk } = world.machine.host;
  const slow = { readsBefore: -1, complete: null as (() => void) | null };
  const delayReads = (file: DiskFile): void => {
    const read = file.read.bind(file);
    file.read = (position, into, done) =>
      read(position, into, (...result) => {
        if (slow.readsBefore-- === 0) slow.complete = () => done(...result);
        else done(...result);
      });
  };
  const open = disk.open.bind(disk);
  disk.open = (path, options, done) =>
    open(path, options, (error, file) => {
      if (error === null) delayReads(file);
      done(error, file);
    });
  const partition = world.create(0, RANDOM_LOG_CONFIG);
  world.records(partition);
  return { partition, slow, world };
}

type Cold = ReturnType<typeof coldPartition>;

function moveStart({ partition, world }: Cold): void {
  proposeLogStart(partition, 2);
  world.until(() => partition.startOffset === 2);
}

/** The first compaction removes the aborted record, and the second one its transaction. */
function compactTwice({ partition, world }: Cold): void {
  for (const key of 'xy') {
    world.append(partition, textBatch(`${key}=${'v'.repeat(170)}`, { timestamp: 1 }));
    compact(world, world.machine.host, partition);
  }
  expect(partition.producers.hasAbortedFrom(0)).toBe(false);
}

/** The outcomes of a request if `change` happens during its first read from the disk, during its second, and so on. */
function overtaken<T>(
  change: (cold: Cold) => void,
  send: (cold: Cold, done: (outcome: T) => void) => void,
): T[] {
  for (const outcomes: T[] = []; ;) {
    const cold = coldPartition();
    const { slow, world } = cold;
    const reply = new Reply<T>();
    slow.readsBefore = outcomes.length;
    send(cold, reply.take);
    world.until(() => reply.isThere || slow.complete !== null);
    if (reply.isThere) return outcomes;
    change(cold);
    slow.complete!();
    world.until(() => reply.isThere);
    outcomes.push(reply.value!);
  }
}

describe.each([
  ['the start of the log', moveStart, ErrorCode.OFFSET_OUT_OF_RANGE],
  ['compaction', compactTwice, ErrorCode.NONE],
])('if %s passes', (_, change, errorCode) => {
  test('a read_committed fetch, it delivers no aborted record', () => {
    const outcomes = overtaken<FetchOutcome>(change, ({ partition }, done) =>
      partition.fetch({ ...defaultFetch, offset: 0, isolation: 'read_committed' }, done),
    );
    const values: string[] = [];
    for (const outcome of outcomes)
      new CommittedReader(({ value }, isCommitted) => isCommitted && values.push(String(value))).take(
        outcome,
      );
    expect(values).not.toContain('aborted');
    expect(new Set(outcomes.map((outcome) => outcome.errorCode))).toEqual(new Set([errorCode]));
  });

  test('a look-up by time, it finds the next record that matches', () => {
    const outcomes = overtaken<OffsetOutcome>(change, ({ partition }, done) =>
      partition.listOffset({ timestamp: 50, isolation: 'read_uncommitted', currentLeaderEpoch: -1 }, done),
    );
    expect(new Set(outcomes.map(({ offset }) => offset))).toEqual(new Set([3]));
  });
});
