import type { Stream } from '../../../src/host/host';
import { PieceWriter } from '../../../src/server/piece-writer';
import { offeredBatch } from '../../support/evictable-batch';

/** Writes a head, a batch and a tail, and a second response behind them. `events` has the size of each write. */
function writing(valueSizeBytes = 70_000) {
  const rig = offeredBatch(valueSizeBytes);
  const events: (number | string)[] = [];
  const received: Buffer[] = [];
  const pending: (() => void)[] = [];
  const write: Stream['write'] = (buffers, written) => {
    received.push(Buffer.concat(buffers));
    events.push(received.at(-1)!.length);
    pending.push(written);
  };
  const writer = new PieceWriter({ write } as Stream, 16_384, { abort: (reason) => events.push(reason) });
  writer.write([Buffer.alloc(1), rig.batch, Buffer.alloc(2)], () => events.push('first'));
  writer.write([Buffer.alloc(3)], () => events.push('second'));
  const complete = (count: number): void => {
    for (let at = 0; at < count; at++) pending.shift()?.();
  };
  return { ...rig, complete, events, received, writer };
}

test('parts are written one at a time, and an evicted batch continues where it stopped', () => {
  const { batch, complete, events, original, received, world, writer } = writing();
  complete(1);
  batch.evict();
  complete(1);
  expect([events, writer.isBusy]).toEqual([[1, 32_768], true]);
  world.pass(50);
  complete(10);
  expect([events, writer.isBusy]).toEqual([
    [1, 32_768, 32_768, original.length - 65_536, 2, 'first', 3, 'second'],
    false,
  ]);
  expect(Buffer.concat(received.slice(1, 4)).equals(original)).toBe(true);
});

test('a large batch is written in 64 pieces', () => {
  const { complete, received } = writing(2_200_000);
  complete(100);
  expect(received.filter(({ length }) => length > 3)).toHaveLength(64);
});

test.each([
  ['the head', 0],
  ['a piece', 1],
])('after a close during the write of %s, the responses end when that write does', (_, count) => {
  const { complete, events, writer } = writing();
  complete(count);
  events.length = 0;
  writer.close();
  expect(events).toEqual([]);
  complete(10);
  expect(events).toEqual(['first', 'second']);
});

test('after a close during a reload, the responses end at once', () => {
  const { batch, complete, events, writer } = writing();
  batch.evict();
  complete(1);
  writer.close();
  expect(events).toEqual([1, 'first', 'second']);
});
