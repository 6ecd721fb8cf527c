import { FramePool } from '../../../protocol';
import type { ClientSession } from '../../../src/security/listeners/session';
import type { ServerContext } from '../../../src/server/context';
import { FramesInFlight } from '../../../src/server/frames-in-flight';
import { Inbox } from '../../../src/server/inbox';
import { BrokerCounters } from '../../../src/telemetry/counters';
import { createWorld, SimulatedMachine } from '../../sim/host';

const KIB = 1024;
const { monotonic } = new SimulatedMachine(createWorld(1)).host;

function openInbox(inFlightBytesMax = 1) {
  const context = {
    counters: new BrokerCounters(),
    framePool: new FramePool({ pooledSizeBytesMax: 0, scarceSizeBytes: 1 << 30 }),
    inFlight: new FramesInFlight(monotonic, inFlightBytesMax, []),
    isCrowded: (): boolean => false,
    requestSizeBytesMax: 1 << 20,
  } as ServerContext;
  const inbox = new Inbox(context, { sasl: null, requestSizeBytesMax: 1 << 20 } as ClientSession, {
    mayBeBroker: false,
    divert: () => false,
  });
  const receive = (sizeBytes: number, arrivedBytes = sizeBytes): void => {
    const bytes = Buffer.alloc(4 + arrivedBytes);
    bytes.writeInt32BE(sizeBytes);
    for (let at = 0; at < bytes.length;) {
      const readBytes = bytes.copy(inbox.readBuffer(), 0, at);
      at += readBytes;
      inbox.advance(readBytes);
      inbox.fill(0);
    }
  };
  return { ...context, inbox, receive };
}

test.each([
  [32 * KIB + 1, 8 * KIB + 1, true],
  [32 * KIB + 1, 8 * KIB, false],
  [32 * KIB, 8 * KIB + 1, false],
])('a request of %i bytes, of which %i have arrived, needs a reservation: %s', (size, arrived, expected) => {
  const { inbox, receive } = openInbox();
  receive(size, arrived);
  expect(inbox.needsReservation).toBe(expected);
});

test.each([[[10]], [[10, 20]]])('the first of the requests %j can be put back', (sizes) => {
  const { counters, inbox, receive } = openInbox();
  for (const size of sizes) receive(size);
  const state = () => [inbox.count, inbox.memorySizeBytes, inbox.heldSizeBytes, counters.requestsWaiting];
  const before = state();
  inbox.putBack(inbox.take());
  expect(state()).toEqual(before);
  receive(30);
  expect(Array.from({ length: inbox.count }, () => inbox.take().frame!.buffer.length)).toEqual([
    ...sizes,
    30,
  ]);
});

test.each([
  [64 * KIB, false],
  [64 * KIB + 1, true],
])('a request of %i bytes counts as in flight while it is put back: %s', (sizeBytes, expected) => {
  const { inFlight, inbox, receive } = openInbox();
  receive(sizeBytes);
  inbox.putBack(inbox.take());
  expect(inFlight.maybeWait({ resumeIfRoom() {} })).toBe(expected);
});

test.each([
  [30, true],
  [31, false],
])('a request that is taken again counts once, so 30 bytes fill a limit of %i: %s', (limit, expected) => {
  const { inFlight, inbox, receive } = openInbox(limit);
  receive(10);
  receive(20);
  inbox.putBack(inbox.take());
  inbox.take();
  inbox.take();
  expect(inFlight.maybeWait({ resumeIfRoom() {} })).toBe(expected);
});
