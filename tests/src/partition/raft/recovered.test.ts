import {
  clockEpoch,
  lastEpochBeforeJump,
  lossMark,
  markedAsLost,
  RECOVERY_TERM_GAP,
  raisedTo,
  recoveryFloor,
} from '../../../../src/partition/raft/recovered';

const TERM = 60_000_000;
const voted = (term: number) => ({ term, votedFor: 1, votedForIncarnation: 'one' });

test.each([
  ['a new log', 5, 0, false],
  ['a kept copy', RECOVERY_TERM_GAP + 5, 9, false],
  ['a dropped copy', RECOVERY_TERM_GAP + 5, 0, true],
])('%s is still recognized after it has skipped to a higher term', (_title, term, lastIndex, isDropped) => {
  const raised = raisedTo(TERM, { hardState: voted(term), lastIndex, lastTerm: 0 }, 5);
  expect(raised.term).toBeGreaterThanOrEqual(TERM);
  expect([raised.votedFor, recoveryFloor(raised.term, TERM) !== null]).toEqual([-1, isDropped]);
});

test('a log that skips to a higher term remembers the lost nodes', () => {
  const hardState = raisedTo(TERM, { hardState: lossMark(voted(5), [2, 3]), lastIndex: 9, lastTerm: 5 }, 0);
  expect([hardState.term, markedAsLost({ hardState, lastTerm: 5 })]).toEqual([TERM, [2, 3]]);
});

test.each([
  [0, 0],
  [1, 1],
  [5_000, 5],
  [(2 ** 30 + 7) * 1_000, 7],
])('%i ms after the start of 2025, the clock gives epoch %i', (elapsedMs, epoch) => {
  expect(clockEpoch(Date.UTC(2025, 0, 1) + elapsedMs)).toBe(epoch);
});

test('elections account for at most half of the gap of a recovery', () => {
  expect(lastEpochBeforeJump(7)).toBe(500_007);
});
