import type { Stream } from '../../../src/host/host';
import { Outbox } from '../../../src/server/outbox';
import { slotOf } from '../../../src/server/slot';
import { UnsentResponses } from '../../../src/server/unsent-responses';
import { BrokerCounters } from '../../../src/telemetry/counters';
import { offeredBatch } from '../../support/evictable-batch';

const [PRODUCE, FETCH, METADATA] = [0, 1, 3];

/** An outbox beside an offered batch. `events` names the buffers of each write. */
function openOutbox() {
  const { batch, buffer, memory, world } = offeredBatch();
  const events: string[] = [];
  const pending: (() => void)[] = [];
  const write: Stream['write'] = (buffers, written) => {
    events.push(buffers.map((part) => (part.length === buffer.length ? 'batch' : String(part))).join('+'));
    pending.push(written);
  };
  const outbox = new Outbox(
    { write, end: (): void => void events.push('end') } as Stream,
    new BrokerCounters(),
    new UnsentResponses(world.machine.host.monotonic, 1 << 20, [], memory),
    {
      notify: (callback) => callback?.(),
      touch: () => 0,
      proceed: () => events.push('proceed'),
      abort: (reason) => events.push(reason),
    },
  );
  const respond = (names: readonly string[], closesAfter = false): void => {
    const slot = { ...slotOf(null, 0), closesAfter, sent: () => events.push('sent') };
    const buffers = names.map((name) => (name === 'batch' ? buffer : Buffer.from(name)));
    outbox.add(slot);
    outbox.complete(slot, buffers, 0);
    outbox.flush(0);
  };
  /** Completes all writes, and returns the new events. */
  const drain = (): string => {
    while (pending.length > 0) pending.shift()!();
    return events.splice(0).join(' ');
  };
  return { batch, drain, outbox, respond };
}

test.each<[number[], number[], boolean]>([
  [[], [], false],
  [[METADATA], [], false],
  [[METADATA, PRODUCE], [], true],
  [[METADATA, FETCH], [], true],
  [[METADATA], [PRODUCE, FETCH], false],
])('with the APIs %j running and %j ready, it awaits the log: %s', (running, ready, expected) => {
  const { outbox } = openOutbox();
  for (const apiKey of running) outbox.add({ ...slotOf(null, 0), apiKey });
  for (const apiKey of ready) outbox.add({ ...slotOf(null, 0), apiKey, buffers: [] });
  expect(outbox.awaitsLog).toBe(expected);
});

test.each([
  [['a', 'b'], false, 'a+b sent proceed'],
  [['a', 'batch', 'b'], false, 'a batch b sent proceed'],
  [['a', 'batch', 'b'], true, 'a batch b sent end proceed'],
])('the response %j, which closes the connection (%s), causes: %s', (names, closesAfter, expected) => {
  const { drain, outbox, respond } = openOutbox();
  respond(names, closesAfter);
  expect([drain(), outbox.unsentSizeBytes]).toEqual([expected, 0]);
});

test('a response waits behind an evictable batch, and later ones are written whole again', () => {
  const { drain, respond } = openOutbox();
  respond(['a', 'batch']);
  respond(['b', 'c']);
  expect(drain()).toBe('a batch sent proceed b c sent proceed');
  respond(['d', 'e']);
  expect(drain()).toBe('d+e sent proceed');
});

test('an evictable batch is not written to a client that is gone', () => {
  const { drain, outbox, respond } = openOutbox();
  outbox.discardResponses();
  respond(['a', 'batch']);
  expect(drain()).toBe('sent');
});

test('a close releases a response that waits for its batch, and leaves the stream alone', () => {
  const { batch, drain, outbox, respond } = openOutbox();
  respond(['a', 'batch'], true);
  batch.evict();
  expect(drain()).toBe('a');
  outbox.close();
  expect(drain()).toBe('sent proceed');
});
