import { allowanceOf, boundOf, heldBytesOf } from '../../../../src/partition/upkeep/compaction-bound';

/** The entries 11 to 50, in four segments of 100, 100, 200 and 100 bytes. The first one is clean. */
const log = {
  firstIndex: 11,
  cleanedOffset: 10,
  segments: [100, 100, 200, 100].map((sizeBytes, at) => ({
    sizeBytes,
    nextIndex: 21 + 10 * at,
    nextOffset: 10 + 10 * at,
  })),
};
const at = (index: number) => ({ index, isExact: true });
const atLeast = (index: number) => ({ index, isExact: false });

test('only the dirty entries that a replica lacks are held for it', () => {
  expect([50, 49, 40, 35, 20, 0].map((index) => heldBytesOf(log, index))).toEqual([
    0, 10, 100, 200, 400, 400,
  ]);
  expect(heldBytesOf({ ...log, cleanedOffset: 0 }, 15)).toBe(450);
});

test('compaction waits for the last replica that is within the allowance', () => {
  const bounds = [200, 199, 49].map((allowanceBytes) => boundOf(log, [at(35), at(45)], allowanceBytes));
  expect(bounds).toEqual([35, 45, Number.POSITIVE_INFINITY]);
});

test('the newest entries are kept for a replica whose position is unknown', () => {
  expect([400, 350, 200, 0].map((allowanceBytes) => boundOf(log, [atLeast(0)], allowanceBytes))).toEqual([
    0, 25, 35, 50,
  ]);
  expect(boundOf({ ...log, cleanedOffset: 0 }, [atLeast(0), at(45)], 450)).toBe(15);
});

test('logs share the budget, and small ones leave their part to the others', () => {
  expect(allowanceOf([500, 10, 500], 100)).toBe(45);
  expect(allowanceOf([60, 60], 100)).toBe(50);
  expect(allowanceOf([0, 10, 20], 100)).toBe(90);
  expect(allowanceOf([], 100)).toBe(100);
});

test('entries without bytes are held for free', () => {
  const segments = log.segments.map((segment, at) => (at === 2 ? { ...segment, sizeBytes: 0 } : segment));
  expect(boundOf({ ...log, segments }, [atLeast(0)], 100)).toBe(30);
});

test('nothing is held for a replica that is ahead', () => {
  expect(heldBytesOf(log, 55)).toBe(0);
});
