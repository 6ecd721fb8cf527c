import { ReportedLag } from '../../../../src/metadata/log/lag';
import { ANY_TOPIC, GROUP_SETTINGS, TOPICS_AND_SETTINGS } from '../../../../src/metadata/log/machine';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { lineLogger } from '../../../support/fixtures';
import { peerGroup } from '../../broker/peer-group';

const nothing: readonly string[] = [];
const deleting = (...names: string[]) => [...names, TOPICS_AND_SETTINGS];
const brokerSettings = [TOPICS_AND_SETTINGS];
const groupSettings = [GROUP_SETTINGS, TOPICS_AND_SETTINGS];

function publish(lag: ReportedLag, endOffset: number, subjects: readonly string[]): void {
  lag.onImage(endOffset, { lastChanges: new Map(subjects.map((subject) => [subject, endOffset])) });
}

/** Three nodes whose images end at offset 10. Those from `reportingCount` on have not reported. */
function start(reportingCount = 3) {
  const world = createWorld(1);
  const { peersOf, scheduler } = peerGroup(3, world.scheduler);
  const controller = { isUp: false, delayMs: 1 };
  const dispute = { isRejected: false, isSuspected: false };
  const lines: string[] = [];
  const lags = Array.from({ length: reportingCount }, (_, nodeId) => {
    const clock = new SimulatedMachine(world, { address: `10.0.0.${nodeId}` }).host.monotonic;
    const lag = new ReportedLag({
      clock,
      logger: lineLogger(nodeId === 0 ? lines : []),
      peers: peersOf(nodeId),
      dispute,
      catchUp: (_timeoutMs, done) => clock.after(controller.delayMs, () => done(controller.isUp)),
    });
    lag.start();
    return lag;
  });
  for (const lag of lags) publish(lag, 10, brokerSettings);
  const apply = (nodeId: number, endOffset: number, subjects: readonly string[]): void => {
    publish(lags[nodeId]!, endOffset, subjects);
    scheduler.advance(100);
  };
  scheduler.advance(100);
  return { apply, controller, dispute, lag: lags[0]!, lags, lines, peersOf, scheduler };
}

test('a node is behind until its image has the last reported change of topics or settings', () => {
  const { apply, lag } = start();
  apply(1, 11, nothing);
  expect(lag.isBehind).toBe(false);
  apply(1, 12, brokerSettings);
  expect([lag.isBehind, lag.hasMissedGroupSettings]).toEqual([true, false]);
  apply(1, 13, groupSettings);
  apply(0, 12, brokerSettings);
  expect([lag.isBehind, lag.hasMissedGroupSettings]).toEqual([true, true]);
  apply(0, 13, groupSettings);
  expect([lag.isBehind, lag.hasMissedGroupSettings]).toEqual([false, false]);
});

test('a missed deletion casts doubt only on its name, unless that is unknown or there were too many', () => {
  const { apply, lag } = start();
  const doubted = () => ['a', 'b'].filter((name) => lag.hasMissedDeletionOf(name));
  apply(1, 11, deleting('a'));
  expect(doubted()).toEqual(['a']);
  apply(1, 12, deleting(...Array.from({ length: 1_000 }, (_, at) => `t${at}`)));
  expect(doubted()).toEqual(['a', 'b']);
  apply(0, 12, nothing);
  expect(doubted()).toEqual([]);
  apply(1, 13, deleting(ANY_TOPIC));
  expect(doubted()).toEqual(['a', 'b']);
});

test('a node passes on what it has only heard, also to a new contact', () => {
  const { lag, lags, peersOf, scheduler } = start();
  peersOf(2).tell(1, 'metadata.changes', Buffer.from('[["/all",20]]'));
  scheduler.advance(100);
  expect(lag.isBehind).toBe(true);

  const clock = { nowMs: () => 0, after: () => ({ cancel() {} }) };
  const restarted = new ReportedLag({
    clock,
    logger: lineLogger(),
    peers: peersOf(2),
    dispute: { isRejected: false, isSuspected: false },
    catchUp() {},
  });
  publish(restarted, 19, nothing);
  lags[1]!.onPeerUp(peersOf(2).self);
  scheduler.advance(100);
  expect(restarted.isBehind).toBe(true);
});

test('a deletion is final only if nothing later is reported, and all nodes report', () => {
  const { apply, lag } = start();
  apply(0, 11, deleting('a'));
  expect(['a', 'b'].map((name) => lag.hasFinalDeletionOf(name))).toEqual([true, false]);
  apply(1, 12, brokerSettings);
  expect(lag.hasFinalDeletionOf('a')).toBe(false);

  const mixed = start(2);
  mixed.apply(0, 11, deleting('a'));
  expect([mixed.lag.isBehind, mixed.lag.hasFinalDeletionOf('a')]).toEqual([false, false]);
});

test('only a controller voids the reports of a lost history, and later changes count again', () => {
  const { apply, controller, lag, lines, peersOf, scheduler } = start();
  peersOf(2).tell(0, 'metadata.changes', Buffer.from('[["/all",500],["a",500]]'));
  scheduler.advance(5_000);
  expect(lag.isBehind).toBe(true);
  controller.isUp = true;
  scheduler.advance(2_000);
  expect([lag.isBehind, lag.hasMissedDeletionOf('a')]).toEqual([false, false]);
  expect(lines).toEqual([
    expect.stringContaining('ends at offset 10, but other nodes have reached 500'),
    expect.stringContaining('current again'),
  ]);
  apply(1, 11, deleting('a'));
  expect(lag.hasMissedDeletionOf('a')).toBe(true);
});

test('a response of the controller does not void a report that is newer than the request', () => {
  const { apply, controller, lag, scheduler } = start();
  Object.assign(controller, { isUp: true, delayMs: 500 });
  apply(1, 11, deleting('a'));
  scheduler.advance(1_100);
  apply(1, 12, deleting('a'));
  scheduler.advance(500);
  expect([lag.isBehind, lag.hasMissedDeletionOf('a')]).toEqual([true, true]);
});

test('an image that other nodes reject may lack every reported change, whatever its offset', () => {
  const { apply, dispute, lag } = start();
  apply(0, 11, deleting('a'));
  dispute.isSuspected = true;
  expect([lag.isBehind, lag.hasFinalDeletionOf('a')]).toEqual([false, false]);
  dispute.isRejected = true;
  expect([lag.isBehind, ...['a', 'b'].map((name) => lag.hasMissedDeletionOf(name))]).toEqual([
    true,
    true,
    false,
  ]);
});
