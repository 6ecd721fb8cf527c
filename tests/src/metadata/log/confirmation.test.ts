import { ImageConfirmation } from '../../../../src/metadata/log/confirmation';
import { HistoryDispute, type QuorumView } from '../../../../src/metadata/log/history-dispute';
import type { BrokerImage } from '../../../../src/metadata/types';
import type { UnfitReason } from '../../../../src/telemetry/unfit-reasons';
import { createWorld, SimulatedMachine } from '../../../sim/host';
import { lineLogger } from '../../../support/fixtures';

const registered = (ids: readonly number[]) =>
  new Map(ids.map((id) => [id, { id, incarnation: 'first' } as BrokerImage]));

/** What broker 1 knows. Nodes 7, 8 and 9 are dedicated controllers. */
const HEALTHY = {
  brokerIds: [1, 2, 3],
  voterIds: [7, 8, 9],
  controllerId: 9,
  /** The nodes on this side of a split. */
  reachedIds: [1, 2, 3, 7, 8, 9],
  /** Broker 2 has no controller, and gives this reason. */
  nonFollower: undefined as UnfitReason | null | undefined,
  incarnation: 'first',
  isFenced: false,
  isBehind: false,
  isFull: false,
};
type Situation = Partial<typeof HEALTHY>;

function start() {
  const world = createWorld(1);
  const machine = new SimulatedMachine(world, { address: '10.0.0.1' });
  const state = { ...HEALTHY };
  const isReached = (id: number): boolean => state.reachedIds.includes(id);
  const view: QuorumView = {
    nodeId: 1,
    fitness: {
      reaches: (fromId, toId) => isReached(fromId) && isReached(toId),
      hasController: (id) => (isReached(id) ? id !== 2 || state.nonFollower === undefined : undefined),
      reasonOf: (id) => (id === 2 ? (state.nonFollower ?? null) : null),
    },
    image: () => ({
      brokers: registered(state.brokerIds),
      nodes: registered([...state.brokerIds, ...state.voterIds]),
    }),
    controllerId: () => state.controllerId,
    voterIds: () => state.voterIds,
    incarnationOf: () => state.incarnation,
    ownCopy: () => ({ isFenced: state.isFenced, awaitsRepair: false }),
  };
  const lines: string[] = [];
  const confirmation = new ImageConfirmation({
    clock: machine.host.monotonic,
    logger: lineLogger(lines),
    view,
    lag: state,
    dispute: new HistoryDispute(view),
    isSpaceAwaited: () => state.isFull,
  });
  confirmation.start();
  const after = (situation: Situation, durationMs = 5_000): boolean => {
    Object.assign(state, situation);
    world.scheduler.advance(durationMs);
    return confirmation.mayDelete;
  };
  return { after, confirmation, lines, machine, world };
}

const onlyVoter = { voterIds: [9] };

test.each<[string, Situation, boolean, boolean]>([
  ['the controller is reached', { reachedIds: [1, 8, 9] }, true, true],
  ['all brokers are reached', { controllerId: -1, reachedIds: [1, 2, 3] }, true, true],
  ['there is no other broker', { controllerId: -1, brokerIds: [1], reachedIds: [1] }, true, true],
  ['a broker is missing too', { controllerId: -1, reachedIds: [1, 2] }, false, true],
  ['the controller has no majority', { reachedIds: [1, 2, 9] }, false, true],
  ['a change is reported', { isBehind: true }, false, false],
  ['its own log is fenced', { controllerId: -1, isFenced: true }, false, false],
  ['a node rejects the only voter', { ...onlyVoter, nonFollower: 'isolated' }, false, false],
  ['a node has yet to follow the only voter', { ...onlyVoter, nonFollower: null }, false, false],
  ['a node rejects one of several voters', { nonFollower: 'isolated' }, true, true],
  ['a node cannot store metadata', { ...onlyVoter, nonFollower: 'disk-full' }, true, true],
  ['a node has a new disk', { ...onlyVoter, nonFollower: 'isolated', incarnation: 'second' }, true, true],
])('if %s, a broker may delete: %j', (_name, situation, mayDelete, mayDeleteIfFull) => {
  const { after, confirmation, lines } = start();
  expect([after(situation), confirmation.isSuspended, lines.length]).toEqual([
    mayDelete,
    !mayDelete,
    mayDelete ? 0 : 1,
  ]);
  // An override begins at the next check, which logs it.
  expect([after({ isFull: true }, 0), after({}, 250)]).toEqual([mayDelete, mayDeleteIfFull]);
});

test('a rejection lasts until the node follows or is unregistered, and a slow start does not', () => {
  const away = { reachedIds: [1, 3, 9] };
  const outcomes = (nonFollower: UnfitReason | null, end: Situation): boolean[] => {
    const { after } = start();
    return [after({ ...onlyVoter, nonFollower }), after(away), after(end)];
  };
  const follows = { reachedIds: HEALTHY.reachedIds, nonFollower: undefined };
  expect(outcomes('isolated', follows)).toEqual([false, false, true]);
  expect(outcomes('isolated', { brokerIds: [1, 3] })).toEqual([false, false, true]);
  expect(outcomes(null, follows)).toEqual([false, true, true]);
});

test('after a pause, neither the earlier links nor a full disk allow deletions at once', () => {
  const { after, machine, world } = start();
  after({ isFull: true });
  machine.disk.lifetime.freezeUntil(world.scheduler.nowMs + 10_000);
  expect([after({}, 10_100), after({}, 1_000)]).toEqual([false, true]);
});
