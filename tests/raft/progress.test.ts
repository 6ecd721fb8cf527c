import { accepted, becomeReplicate, isPaused, newProgress, rejected, sentTo } from '../../raft/progress';

test('after a replica has dropped appends, the window holds one and widens slowly to its limit', () => {
  const progress = newProgress({ nodeId: 2, incarnation: 'a' }, 1, true);
  const fillWindow = (): number => {
    while (!isPaused(progress, 3)) sentTo(progress, progress.nextIndex);
    return progress.inflight.length;
  };
  becomeReplicate(progress);
  expect(fillWindow()).toBe(3);
  expect(rejected(progress, 2, 1)).toBe(true);
  becomeReplicate(progress);
  const sizes = Array.from({ length: 64 }, () => {
    const size = fillWindow();
    accepted(progress, progress.matchIndex + 1);
    return size;
  });
  expect(sizes).toEqual([1, 2, 3, 3].flatMap((size) => new Array(16).fill(size)));
});
