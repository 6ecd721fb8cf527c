// The probes of a single broker whose disk takes no appends.
import type { ShortageCode } from '../../../../src/base/shortage';
import { containerHealth, liveness, readiness } from '../../../../src/services/admin/admin';
import { ProcessWatch } from '../../../../src/services/admin/metrics/process-metrics';
import { withShortage } from '../../../sim/shortage/host';
import { BrokerWorld } from '../../../support/broker-world';
import { textBatch } from '../../../support/fixtures';
import { elapse } from '../../../support/memory-client';

const watch = new ProcessWatch();
afterAll(() => watch.stop());

const ALL = ['livez', 'readyz', 'healthz'];

async function started() {
  const world = new BrokerWorld();
  const system = { code: null as ShortageCode | null };
  world.machine.host = withShortage(world.machine.host, (call) => (call === 'open' ? system.code : null));
  await world.start();
  await world.create([{ name: 'orders', numPartitions: 1 }]);
  const source = { brokers: () => [world.broker], process: watch };
  const errorCodes: number[] = [];
  return {
    world,
    system,
    errorCodes,
    faults: world.machine.disk.faults,
    /** Appends a batch that goes straight into a new segment. */
    append: () =>
      world.request('orders', textBatch('x'.repeat(200_000)), 0, ({ errorCode }) =>
        errorCodes.push(errorCode),
      ),
    async passingAfter(ms: number): Promise<string[]> {
      await elapse(world.world, ms, 100);
      const responses = await world.until(
        Promise.all([liveness(source), readiness(source), containerHealth(source)]),
      );
      return ALL.filter((_, at) => responses[at]!.status === 200);
    },
  };
}

test('a lasting shortage is named, and leaves no trace', async () => {
  const { append, errorCodes, passingAfter, system, world } = await started();
  system.code = 'EMFILE';
  append();
  expect(await passingAfter(6_000)).toEqual(['livez']);
  expect(world.broker.notReadyReason()).toMatch(/limit on open files .*EMFILE/);
  system.code = null;
  expect([await passingAfter(500), errorCodes]).toEqual([ALL, [0]]);
});

test('a stalled disk makes the broker unready while it lasts', async () => {
  const { append, faults, passingAfter } = await started();
  expect(await passingAfter(6_000)).toEqual(ALL);
  faults.isStalled = true;
  append();
  expect(await passingAfter(4_000)).toEqual(ALL);
  expect(await passingAfter(2_000)).toEqual(['livez']);
  faults.isStalled = false;
  expect(await passingAfter(1_000)).toEqual(ALL);
});

test.each([/^logs/, /^journal/])('a failed write to %s asks for a restart', async (path) => {
  const { append, faults, passingAfter, world } = await started();
  faults.failNext.push({ operation: 'write', path, code: 'EIO' });
  append();
  expect(await passingAfter(500)).toEqual([]);
  await world.crash('process');
  expect(await passingAfter(500)).toEqual(ALL);
});

test('a full disk asks for no restart', async () => {
  const { append, faults, passingAfter } = await started();
  faults.spaceSizeBytes = 0;
  append();
  expect(await passingAfter(12_000)).toEqual(['livez', 'healthz']);
});

test('an fsync that failed for lack of space asks for a restart only when there is space', async () => {
  const { append, faults, passingAfter, world } = await started();
  faults.failNext.push({ operation: 'sync', path: /^logs/, code: 'ENOSPC' });
  for (let count = 0; faults.failNext.length > 0 && count < 200; count++) {
    world.request('orders', textBatch('x'.repeat(50_000)), 0, () => {});
    await elapse(world.world, 20);
  }
  faults.spaceSizeBytes = world.machine.disk.usedSizeBytes();
  append();
  expect(await passingAfter(500)).toEqual(['livez', 'healthz']);
  faults.spaceSizeBytes *= 10;
  expect(await passingAfter(500)).toEqual([]);
});
