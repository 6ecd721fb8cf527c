import { FetchMemory } from '../../../src/partition/fetch-memory';
import { type ResponseHolder, UnsentResponses } from '../../../src/server/unsent-responses';
import { createWorld, SimulatedMachine } from '../../sim/host';

/** One connection with unsent responses. */
function stalled(unsentSizeBytes: number, { limitBytes = 1_000, ageMs = 0 } = {}) {
  const world = createWorld(1);
  const { host } = new SimulatedMachine(world);
  const records = new FetchMemory(host, 100);
  const open = new Set<ResponseHolder>();
  const total = new UnsentResponses(host.monotonic, limitBytes, open, records);
  open.add({ unsentSizeBytes, unsentSinceMs: host.monotonic.nowMs() - ageMs, abort: () => open.clear() });
  total.add(unsentSizeBytes);
  return { world, records, total, isClosed: () => open.size === 0 };
}

test.each([
  [1, 16],
  [23, 32],
  [64, 128],
])('with a limit of %i MiB, a connection encrypts %i KiB at a time', (limit, copy) => {
  expect(stalled(0, { limitBytes: limit << 20 }).total.copySizeBytesMax).toBe(copy << 10);
});

test.each([
  [500, 0, false],
  [501, 0, true],
  [501, 1, false],
])('%i of 1,000 bytes, %i of them evicted, make memory scarce: %s', (sizeBytes, evictedBytes, expected) => {
  const { records, total } = stalled(sizeBytes);
  records.evictedBytes = evictedBytes;
  expect(total.isScarce).toBe(expected);
});

test.each([
  [1_500, false],
  [1_501, true],
])(
  'evicted batches and the one outside the limit do not count: %i bytes close a connection: %s',
  (sizeBytes, expected) => {
    const { isClosed, records, world } = stalled(sizeBytes);
    records.evictedBytes = 200;
    records.maybeReserve({ reservedBytes: 0 }, 300);
    world.scheduler.advance(4_000);
    expect(isClosed()).toBe(expected);
  },
);

test.each([
  [1, 29_999, false],
  [1, 30_000, true],
  [0, 30_000, false],
])('a starved fetch closes a connection with %i bytes unread for %i ms: %s', (sizeBytes, ageMs, expected) => {
  const { isClosed, records } = stalled(sizeBytes, { ageMs });
  records.onStarved!();
  expect(isClosed()).toBe(expected);
});
