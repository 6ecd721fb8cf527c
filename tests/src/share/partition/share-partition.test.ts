import assert from 'node:assert/strict';
import { ErrorCode } from '../../../../protocol';
import { buildBatch } from '../../../../protocol/batch';
import { DeliveryState } from '../../../../src/coordinator/share-state/types';
import { acknowledge, release } from '../../../../src/share/partition/acknowledge';
import { acquire } from '../../../../src/share/partition/acquire';
import { SharePartition, type Transition } from '../../../../src/share/partition/share-partition';
import {
  type AcquireRequest,
  type ReadBatch,
  ShareError,
  type ShareLimits,
} from '../../../../src/share/partition/types';
import { readBatches, withoutLongGaps } from '../../../../src/share/read-batches';
import { SeededRandom } from '../../../sim/random';

const [GAP, ACCEPT, RELEASE, REJECT, RENEW] = [0, 1, 2, 3, 4] as const;
const limits: ShareLimits = {
  deliveryCountMax: 5,
  recordLocksMax: 200,
  lockMs: 1_000,
  canRenew: true,
  hasDeadLetters: false,
};

/** A log of batches with these sizes. */
const logOf = (...sizes: readonly number[]): readonly ReadBatch[] => {
  let next = 0;
  return sizes.map((size) => {
    next += size;
    return { firstOffset: next - size, lastOffset: next - 1 };
  });
};

class World {
  readonly partition: SharePartition;
  nowMs = 0;

  constructor(
    readonly log: readonly ReadBatch[],
    readonly limits: ShareLimits,
    partition = new SharePartition({ stateEpoch: 1, batches: [] }, 1, 0),
  ) {
    this.partition = partition;
  }

  /** `0-9x2` for records that are delivered the second time. */
  take(memberId: string, request: Partial<AcquireRequest> = {}): string {
    const fetchOffset = this.partition.fetchOffset();
    const read = this.log.filter(({ lastOffset }) => lastOffset >= fetchOffset);
    const requested = {
      memberId,
      fetchOffset,
      recordCountMax: 100,
      batchSize: 100,
      isStrict: false,
      ...request,
    };
    return acquire(this.partition, requested, read, this.limits, this.nowMs)
      .map(({ deliveryCount, firstOffset, lastOffset }) => {
        const count = deliveryCount === 1 ? '' : `x${deliveryCount}`;
        return `${firstOffset}-${lastOffset}${count}`;
      })
      .join(' ');
  }

  begin(
    memberId: string,
    firstOffset: number,
    lastOffset: number,
    ...types: number[]
  ): Transition | ShareError {
    const batch = { firstOffset, lastOffset, acknowledgeTypes: types };
    return acknowledge(this.partition, memberId, [batch], this.limits, this.nowMs);
  }

  end(change: Transition | ShareError, isStored = true): void {
    assert(!(change instanceof ShareError), 'refused');
    this.partition.settle(change, isStored, this.limits, this.nowMs);
  }

  settle(memberId: string, firstOffset: number, lastOffset: number, ...types: number[]): void {
    this.end(this.begin(memberId, firstOffset, lastOffset, ...types));
  }
}

test('record batches stay whole, and are told in groups of about batchSize', () => {
  const world = new World(logOf(10, 10, 10, 10), limits);
  expect(world.take('a', { recordCountMax: 25, batchSize: 10 })).toBe('0-9 10-19 20-29');
  expect(world.take('b')).toBe('30-39');
  expect(world.take('c')).toBe('');
});

test('a strict limit parts a record batch, and the rest is for others', () => {
  const world = new World(logOf(10, 10), limits);
  expect(world.take('a', { recordCountMax: 4, isStrict: true })).toBe('0-3');
  expect(world.take('b', { recordCountMax: 4, isStrict: true })).toBe('4-7');
  expect(world.take('c')).toBe('8-9 10-19');
});

describe('a batch that spans two billion offsets', () => {
  const FAR = 1_000_000_000;
  const records = [7, 8, FAR, FAR + 1].map((offsetDelta) => ({
    timestamp: 1,
    key: null,
    value: null,
    offsetDelta,
  }));
  const log = readBatches([buildBatch({ records, lastOffsetDelta: 2 * FAR })]);

  test('is read as runs of records and its last offset', () => {
    expect(withoutLongGaps(log, 9)).toEqual([
      { firstOffset: FAR, lastOffset: FAR + 1 },
      { firstOffset: 2 * FAR, lastOffset: 2 * FAR },
    ]);
  });

  test.each([false, true])('is acquired on one side of a gap at a time (strict: %s)', (isStrict) => {
    const world = new World(withoutLongGaps(log, 0), limits);
    expect(world.take('a', { isStrict })).toBe('7-106');
    expect(world.take('b', { isStrict })).toBe('');
    expect(world.partition.canAcquire(limits)).toBe(false);
    world.settle('a', 7, 7, RELEASE);
    world.settle('a', 8, 106, ACCEPT);
    expect(world.take('b', { isStrict, recordCountMax: 1 })).toBe('7-7x2');
    world.settle('b', 7, 7, ACCEPT);
    expect(world.take('b', { isStrict })).toBe(`${FAR}-${FAR + 99}`);
    world.settle('b', FAR, FAR + 99, ACCEPT);
    expect(world.take('b', { isStrict })).toBe(`${2 * FAR}-${2 * FAR}`);
  });
});

test('accepted records move the start; a released one is delivered again, a rejected one is not', () => {
  const world = new World(logOf(4), limits);
  expect(world.take('a')).toBe('0-3');
  world.settle('a', 0, 1, ACCEPT);
  expect(world.partition.startOffset).toBe(2);
  world.settle('a', 2, 3, RELEASE, REJECT);
  expect(world.partition).toMatchObject({ startOffset: 2, completeCount: 1 });
  expect(world.take('b')).toBe('2-2x2');
  world.settle('b', 2, 2, GAP);
  expect(world.partition).toMatchObject({ startOffset: 4, nextOffset: 4, inFlightCount: 0 });
});

test('a record that is not accepted in time goes to others, and is given up in the end', () => {
  const world = new World(logOf(1, 1), { ...limits, deliveryCountMax: 2 });
  for (const count of ['', 'x2']) {
    expect(world.take('a', { recordCountMax: 1 })).toBe(`0-0${count}`);
    world.nowMs += 999;
    expect(world.partition.expire(world.nowMs, world.limits)).toEqual([]);
    world.nowMs += 1;
    expect(world.partition.expire(world.nowMs, world.limits)).toHaveLength(1);
  }
  expect(world.partition.startOffset).toBe(1);
  expect(world.take('a')).toBe('1-1');
});

test('a renewed lock lasts longer', () => {
  const world = new World(logOf(2), limits);
  world.take('a');
  world.nowMs = 900;
  world.settle('a', 0, 0, RENEW);
  world.nowMs = 1_500;
  expect(world.partition.expire(world.nowMs, limits)).toMatchObject([{ firstOffset: 1, lastOffset: 1 }]);
  expect(world.take('b')).toBe('1-1x2');
  const refused = new World(logOf(2), { ...limits, canRenew: false });
  refused.take('a');
  expect(refused.begin('a', 0, 1, RENEW)).toMatchObject({ errorCode: ErrorCode.INVALID_RECORD_STATE });
});

test('what the coordinator does not store is taken back', () => {
  const world = new World(logOf(2), limits);
  world.take('a');
  const change = world.begin('a', 0, 1, ACCEPT);
  expect(world.begin('a', 0, 1, ACCEPT)).toBeInstanceOf(ShareError);
  expect(world.partition.startOffset).toBe(0);
  world.end(change, false);
  world.settle('a', 0, 1, ACCEPT);
  expect(world.partition.startOffset).toBe(2);
});

test('a lock that ends while the coordinator stores is not renewed by a failure', () => {
  const world = new World(logOf(1), limits);
  world.take('a');
  const change = world.begin('a', 0, 0, ACCEPT);
  world.nowMs = 2_000;
  expect(world.partition.expire(world.nowMs, limits)).toEqual([]);
  world.end(change, false);
  expect(world.take('b')).toBe('0-0x2');
});

test('only the member that holds a record can settle it, all of a request or nothing', () => {
  const world = new World(logOf(2, 2), limits);
  world.take('a', { recordCountMax: 2 });
  world.take('b');
  expect(world.begin('a', 0, 3, ACCEPT)).toMatchObject({ errorCode: ErrorCode.INVALID_RECORD_STATE });
  expect(world.begin('a', 4, 4, ACCEPT)).toMatchObject({ errorCode: ErrorCode.INVALID_REQUEST });
  expect(world.partition.startOffset).toBe(0);
  world.settle('a', 0, 1, ACCEPT);
  expect(world.partition.startOffset).toBe(2);
  // Already behind the start: the answer to the first time may have been lost.
  expect(world.begin('a', 0, 1, ACCEPT)).toMatchObject({ batches: [] });
});

test('records of a member that has left are free, but for those that were delivered too often', () => {
  const world = new World(logOf(1, 1), { ...limits, deliveryCountMax: 2 });
  world.take('a', { recordCountMax: 1 });
  world.end(release(world.partition, 'a', world.limits));
  expect(world.take('a', { recordCountMax: 1 })).toBe('0-0x2');
  expect(world.take('b')).toBe('1-1');
  const left = release(world.partition, 'a', world.limits);
  expect(left.batches).toEqual([
    { firstOffset: 0, lastOffset: 0, deliveryState: DeliveryState.archived, deliveryCount: 2 },
  ]);
});

test('no more records are begun than may be locked, but released ones can be taken again', () => {
  const world = new World(logOf(100, 100, 100), { ...limits, recordLocksMax: 150 });
  expect(world.take('a')).toBe('0-99');
  expect(world.take('b')).toBe('100-199');
  expect(world.partition.canAcquire(world.limits)).toBe(false);
  world.settle('b', 100, 109, RELEASE);
  expect(world.partition.canAcquire(world.limits)).toBe(true);
  expect(world.take('c')).toBe('100-109x2');
});

test('records that fail again and again come in smaller groups, and alone for the last time', () => {
  const world = new World(logOf(16), limits);
  const taken: string[] = [];
  for (let round = 0; round < 5; round++) {
    taken.push(world.take('a'));
    world.end(release(world.partition, 'a', limits));
  }
  expect(taken).toEqual(['0-15', '0-15x2', '0-15x3', '0-7x4', '0-0x5']);
});

test('the state of the last leader is taken over; what members held is available again', () => {
  const found = {
    stateEpoch: 3,
    batches: [
      { firstOffset: 2, lastOffset: 3, deliveryState: DeliveryState.acknowledged, deliveryCount: 1 },
      { firstOffset: 6, lastOffset: 6, deliveryState: DeliveryState.available, deliveryCount: 4 },
      { firstOffset: 7, lastOffset: 7, deliveryState: DeliveryState.archived, deliveryCount: 1 },
    ],
  };
  const world = new World(logOf(10), limits, new SharePartition(found, 2, 2));
  expect(world.partition).toMatchObject({ startOffset: 4, nextOffset: 8 });
  expect(world.take('a')).toBe('4-5');
  expect(world.take('a')).toBe('6-6x5');
  expect(world.take('a')).toBe('8-9');
});

test('the log has deleted or compacted what no member holds', () => {
  const world = new World(logOf(4, 4), limits);
  world.take('a', { recordCountMax: 4 });
  world.settle('a', 0, 1, RELEASE);
  world.partition.moveTo(2);
  expect(world.partition.startOffset).toBe(2);
  world.settle('a', 2, 3, ACCEPT);
  expect(world.partition.startOffset).toBe(4);
  const compacted = [{ firstOffset: 6, lastOffset: 7 }];
  const requested = { memberId: 'a', fetchOffset: 4, recordCountMax: 9, batchSize: 9, isStrict: false };
  expect(acquire(world.partition, requested, compacted, limits, 0)).toMatchObject([
    { firstOffset: 6, lastOffset: 7 },
  ]);
});

test('a group at its in-flight limit continues when compaction has removed its only released record', () => {
  const log = logOf(1, 9, 5);
  const world = new World(log, { ...limits, recordLocksMax: 10 });
  expect(world.take('a')).toBe('0-9');
  world.settle('a', 0, 0, RELEASE);
  world.settle('a', 1, 9, ACCEPT);
  const compacted = new World(log.slice(1), world.limits, world.partition);
  expect([compacted.take('a'), compacted.take('a')]).toEqual(['', '10-14']);
});

test('at random: an accepted record is never delivered again, and none more often than its limit', () => {
  for (let seed = 0; seed < 60; seed++) {
    const random = new SeededRandom(seed);
    const deliveryCountMax = random.between(2, 6);
    const sizes = Array.from({ length: 12 }, () => random.between(1, 9));
    const world = new World(logOf(...sizes), { ...limits, deliveryCountMax, recordLocksMax: 30 });
    const total = sizes.reduce((sum, size) => sum + size, 0);
    const done = new Set<number>();
    const deliveries = new Map<number, number>();
    const held = new Map<number, string>();
    const changes: { change: Transition; memberId: string; types: Map<number, number> }[] = [];
    const finish = (): void => {
      const [next] = changes.splice(random.below(changes.length), 1);
      const isStored = random.chance(0.8);
      world.end(next!.change, isStored);
      for (const [offset, type] of next!.types) {
        if (isStored && type !== RELEASE) done.add(offset);
        if (isStored) held.delete(offset);
      }
    };
    for (let step = 0; step < 3_000 && world.partition.startOffset < total; step++) {
      const memberId = random.pick(['a', 'b', 'c']);
      const chance = random.below(10);
      if (chance < 4) {
        const isStrict = random.chance(0.5);
        const taken = world.take(memberId, { recordCountMax: random.between(1, 12), batchSize: 5, isStrict });
        for (const [, first, last] of taken.matchAll(/(\d+)-(\d+)/g)) {
          for (let offset = Number(first); offset <= Number(last); offset++) {
            const count = (deliveries.get(offset) ?? 0) + 1;
            assert(!done.has(offset), `seed ${seed}: ${offset} is delivered again`);
            assert(count <= deliveryCountMax, `seed ${seed}: ${offset} is delivered ${count} times`);
            deliveries.set(offset, count);
            held.set(offset, memberId);
          }
        }
      } else if (chance < 8) {
        const own = [...held].filter(([, member]) => member === memberId).map(([offset]) => offset);
        if (own.length === 0) continue;
        const offset = random.pick(own);
        const type = random.pick([ACCEPT, ACCEPT, RELEASE, REJECT]);
        const change = world.begin(memberId, offset, offset, type);
        if (change instanceof ShareError) continue;
        changes.push({ change, memberId, types: new Map([[offset, type]]) });
      } else if (chance < 9) {
        if (changes.length > 0) finish();
      } else {
        world.nowMs += random.below(600);
        for (const { firstOffset, lastOffset } of world.partition.expire(world.nowMs, world.limits))
          for (let offset = firstOffset; offset <= lastOffset; offset++) held.delete(offset);
      }
    }
    while (changes.length > 0) finish();
    expect(world.partition.startOffset).toBeGreaterThan(0);
  }
});

test('a record that is deleted while its release is being stored does not stop the group', () => {
  const world = new World(logOf(4, 4), limits);
  world.take('a', { recordCountMax: 4 });
  const change = world.begin('a', 0, 3, RELEASE);
  world.partition.moveTo(2);
  world.end(change);
  world.partition.moveTo(2);
  expect(world.partition.fetchOffset()).toBe(2);
  expect(world.take('b')).toBe('2-3x2 4-7');
});

test('deleted records that a member holds do not keep the start back', () => {
  const world = new World(logOf(4, 4), limits);
  world.take('a', { recordCountMax: 4 });
  world.partition.moveTo(4);
  world.take('b');
  world.settle('b', 4, 7, ACCEPT);
  expect(world.partition.startOffset).toBe(8);
});

test('the lock of a record ends although its acknowledgement could not be stored', () => {
  const world = new World(logOf(4, 4), limits);
  world.take('a', { recordCountMax: 4 });
  world.nowMs = 500;
  world.take('b');
  const change = world.begin('b', 4, 7, ACCEPT);
  world.nowMs = 1_000;
  world.partition.expire(world.nowMs, limits);
  world.end(change, false);
  expect(world.partition.firstLockMs).toBe(1_500);
});
