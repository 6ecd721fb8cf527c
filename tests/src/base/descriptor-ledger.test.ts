import { DescriptorLedger } from '../../../src/base/descriptor-ledger';
import { planDescriptors } from '../../../src/base/descriptor-plan';
import { createWorld } from '../../sim/host';

test.each([
  [1_024, 837, 901],
  [4_096, 3_528, 3_797],
  [65_536, 63_294, 63_704],
  [Number.POSITIVE_INFINITY, 2 ** 31 - 1, 2 ** 31 - 1],
])('a limit of %d allows %d clients, and %d on request', (limit, ...counts) => {
  const ledger = new DescriptorLedger(planDescriptors(limit - 64));
  expect([ledger.clientLimit(false), ledger.clientLimit(true)]).toEqual(counts);
  expect([ledger.clientLimitMax(false), ledger.clientLimitMax(true)]).toEqual(counts);
});

test('in any order of use, the parts fill the limit without exceeding it, and none is starved', () => {
  const { random } = createWorld(1);
  const plan = planDescriptors(960, 1);
  const ledger = new DescriptorLedger(plan, ['rest']);
  const shares = [
    { limit: () => ledger.clientLimit(false), track: (count: () => number) => ledger.trackClients(count) },
    ledger.segmentFiles,
    ledger.heldConnections,
    ledger.adminConnections,
    ledger.apiConnections('rest'),
  ];
  const guaranteed = [plan.connections, 16, 15, 12, 16];
  const used = shares.map(() => 0);
  for (const [at, share] of shares.entries()) share.track(() => used[at]!);
  for (let round = 0; round < 200; round++) {
    for (const at of used.keys()) used[at] = random.below(used[at]! + 1);
    const first = random.below(shares.length);
    for (const step of used.keys()) {
      const at = (first + step) % shares.length;
      expect(shares[at]!.limit()).toBeGreaterThanOrEqual(Math.max(used[at]!, guaranteed[at]!));
      used[at] = shares[at]!.limit();
    }
    expect(used.reduce((sum, count) => sum + count)).toBe(960 - plan.ownCount);
  }
  used.fill(0);
  expect(ledger.segmentFiles.limit()).toBe(plan.segmentFiles);
});
