import { diffArrays } from 'diff/lib/diff/array.js';

/** The time grows with the square of the changed lines. Beyond this many, the whole text is shown as replaced. */
const CHANGED_LINES_MAX = 3_000;

/** Every line of both texts, after `-` if it was removed, `+` if it was added, and a space otherwise. */
export function editScript(old: readonly string[], now: readonly string[]): readonly string[] {
  // The comma that a line gains when another is added after it is not a change.
  const bare = (lines: readonly string[]): string[] => lines.map((line) => line.replace(/,$/, ''));
  const changes = diffArrays(bare(old), bare(now), { maxEditLength: CHANGED_LINES_MAX });
  if (changes === undefined) return [...old.map((line) => `-${line}`), ...now.map((line) => `+${line}`)];
  let [oldAt, nowAt] = [0, 0];
  return changes.flatMap(({ added, count, removed }) => {
    if (!added) oldAt += count;
    if (removed) return old.slice(oldAt - count, oldAt).map((line) => `-${line}`);
    nowAt += count;
    return now.slice(nowAt - count, nowAt).map((line) => `${added ? '+' : ' '}${line}`);
  });
}
