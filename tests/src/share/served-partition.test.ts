import {
  DeliveryState,
  type StateCall,
  type StateCalls,
  type StateResult,
} from '../../../src/coordinator/share-state/types';
import { NO_FLOORS } from '../../../src/host/id-floors';
import { RECOVERY_TERM_GAP } from '../../../src/partition/raft/recovered';
import { textBatch } from '../../support/fixtures';
import { Reply, TOPIC_ID } from '../../support/partition-world';
import { ShareWorld } from './share-world';

const ACCEPT = 1;
let world: ShareWorld;

function request<Call extends StateCall>(call: Call, body: StateCalls[Call]['asked']) {
  const reply = new Reply<StateResult<Call>>();
  world.states.request(call, { groupId: 'g', topicId: TOPIC_ID, partition: 0 }, body, reply.take);
  world.partitions.until(() => reply.isThere);
  expect(reply.value!.errorCode).toBe(0);
  return reply.value!.found;
}

/** Stores what a leader with a longer log would have: a start offset and ranges of accepted records. */
function storeProgress(startOffset: number, accepted: readonly (readonly [number, number])[] = []): void {
  const { leaderEpoch } = world.log;
  const { stateEpoch } = request('read', { leaderEpoch })!;
  const batches = accepted.map(([firstOffset, lastOffset]) => ({
    firstOffset,
    lastOffset,
    deliveryState: DeliveryState.acknowledged,
    deliveryCount: 1,
  }));
  request('write', { stateEpoch, leaderEpoch, startOffset, deliveryCompleteCount: 0, batches });
}

/** The log continues from offset 3. */
function recover(): void {
  world.partitions.append(world.log, textBatch('a b c'));
  world.restart('process', { ...NO_FLOORS, leaderEpoch: RECOVERY_TERM_GAP });
  world.partitions.append(world.log, textBatch('d e f'));
}

beforeEach(() => {
  world = new ShareWorld();
});

test.each([
  [5, [], '3:d 4:e 5:f', 0],
  [0, [[1, 4]], '0:a 3:d 4:e 5:f', 2],
  [1, [[4, 5]], '1:b 2:c 3:d 4:e 5:f', 0],
] as const)(
  'after a recovery, a group at %d that has accepted %j skips no new record',
  (start, accepted, expected, count) => {
    storeProgress(start, accepted);
    recover();
    expect(world.take('m')).toBe(expected);
    expect(request('summarize', null)!.deliveryCompleteCount).toBe(count);
    world.settle('m', 3, 3, ACCEPT);
    world.restart('process');
    expect(world.take('m')).toBe(expected.replace('3:d ', ''));
  },
);

test('a group that was reset before the recovery skips no new record', () => {
  storeProgress(1);
  request('initialize', { stateEpoch: 2, startOffset: 0, keepsBegun: false });
  storeProgress(5);
  recover();
  expect(world.take('m')).toBe('3:d 4:e 5:f');
});

test('a start offset that is set after the recovery is kept', () => {
  storeProgress(4);
  recover();
  request('initialize', { stateEpoch: 2, startOffset: 5, keepsBegun: false });
  expect(world.take('m')).toBe('5:f');
});

test('a group skips no new record if the recovery has lost the whole log', () => {
  storeProgress(2);
  world.restart('process', { ...NO_FLOORS, leaderEpoch: RECOVERY_TERM_GAP });
  world.partitions.append(world.log, textBatch('d e f'));
  expect(world.take('m')).toBe('0:d 1:e 2:f');
});

test('a truncation that was computed for the state of another leader is ignored', () => {
  storeProgress(5);
  const leaderEpoch = world.log.leaderEpoch + 1;
  expect(request('read', { leaderEpoch, truncation: { leaderEpoch, endOffset: 0 } })!.startOffset).toBe(5);
});

test('only the first read of a leader is stored', () => {
  const counts = [1, 1, 2].map((leaderEpoch) => {
    const { endOffset } = world.stateLog;
    request('read', { leaderEpoch });
    return world.stateLog.endOffset - endOffset;
  });
  expect(counts).toEqual([1, 0, 1]);
});
