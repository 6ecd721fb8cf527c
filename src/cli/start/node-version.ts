/** npm only warns about `engines`, and an older Node would fail much later, such as at the first batch with zstd. */
const MAJOR_MIN = 26;

/** Returns null if Pyralog can run. Bun and Deno report the version of Node that they imitate, which says little. */
export function nodeVersionProblem(versions: Readonly<Record<string, string | undefined>>): string | null {
  const { bun, deno, node = '' } = versions;
  if (bun !== undefined || deno !== undefined || Number.parseInt(node, 10) >= MAJOR_MIN) return null;
  return `Pyralog needs Node ${MAJOR_MIN} or newer, but this is Node ${node}.`;
}
