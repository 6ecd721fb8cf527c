import { isFault, isOutdated, type UnfitReason } from '../../../src/telemetry/unfit-reasons';

test.each<[UnfitReason | null, boolean, boolean]>([
  [null, false, false],
  ['stopping', false, false],
  ['disk-full', true, false],
  ['disk-failed', true, true],
])('the reason %s is a fault: %s, and outdates the metadata: %s', (reason, ...expected) => {
  expect([isFault(reason), isOutdated(reason)]).toEqual(expected);
});
