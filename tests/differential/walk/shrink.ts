/** Shortens a walk as long as it still shows its difference. */

/** The lines of one move, which belong together. */
export type Part = readonly string[];

/** The names and variables in a part. */
const subjectsOf = (part: Part): ReadonlySet<string> => new Set(part.join(' ').match(/[~$][\w-]+/g) ?? []);

/** The names and variables that a part creates. */
function made(part: Part): ReadonlySet<string> {
  const names = part
    .filter((line) => / (CreateTopics|InitProducerId) /.test(line))
    .flatMap((line) => line.match(/~[\w-]+/g) ?? []);
  const variables = part.flatMap((line) => [...line.matchAll(/keep (\w+) =/g)].map(([, name]) => `$${name}`));
  return new Set([...names, ...variables]);
}

const overlap = (some: ReadonlySet<string>, others: ReadonlySet<string>): boolean =>
  [...some].some((one) => others.has(one));

/**
 * The last part and those it depends on. `made`: the parts that created its names; `touched`: also other
 * parts that use its names; `linked`: also parts that use the names of those, and so on.
 */
export function neededBy(parts: readonly Part[], kind: 'made' | 'touched' | 'linked'): readonly Part[] {
  const last = parts[parts.length - 1]!;
  const own = subjectsOf(last);
  const known = new Set(own);
  const needed: Part[] = [last];
  for (const part of parts.slice(0, -1).reverse()) {
    const subjects = subjectsOf(part);
    const isTouching = kind !== 'made' && overlap(subjects, kind === 'linked' ? known : own);
    if (!isTouching && !overlap(made(part), known)) continue;
    for (const subject of subjects) known.add(subject);
    needed.unshift(part);
  }
  return needed;
}

/** Read-only requests: no other part depends on them. */
const LOOKS =
  /^\w+ (Fetch|ListOffsets|Metadata|(Describe|List|Find)\w+|OffsetFetch|OffsetForLeaderEpoch|Heartbeat) /;
const onlyLooks = (part: Part): boolean =>
  part.every((line) => LOOKS.test(line) && !/ (keep|until) /.test(line));

/** Replays mostly wait. */
const SIDE_BY_SIDE = 6;

/**
 * Removes halves, quarters, ... and single parts, but never the last one, while `shows` finds the
 * difference; stops early at the deadline.
 */
export async function shrink(
  parts: readonly Part[],
  shows: (parts: readonly Part[]) => Promise<boolean>,
  isLate: () => boolean,
): Promise<readonly Part[]> {
  let best = parts;
  /** Keeps the shortest candidate that still shows the difference. */
  const attempt = async (candidates: readonly (readonly Part[])[]): Promise<boolean> => {
    if (isLate()) return false;
    const shorter = candidates.filter(({ length }) => length < best.length);
    const results = await Promise.all(shorter.map(shows));
    const [shortest] = shorter
      .filter((_, at) => results[at])
      .sort((left, right) => left.length - right.length);
    best = shortest ?? best;
    return shortest !== undefined;
  };
  await attempt((['linked', 'touched', 'made'] as const).map((kind) => neededBy(parts, kind)));
  await attempt([best.filter((part, at) => at === best.length - 1 || !onlyLooks(part))]);
  for (let size = Math.ceil(best.length / 2); size >= 1; size = Math.floor(size / 2)) {
    // From the end: later parts usually depend on earlier ones.
    for (let end = best.length - 1; end > 0 && !isLate();) {
      const ends = Array.from({ length: SIDE_BY_SIDE }, (_, at) => end - at * size).filter((at) => at > 0);
      const without = (at: number): readonly Part[] => [
        ...best.slice(0, Math.max(0, at - size)),
        ...best.slice(at),
      ];
      const hasShrunk = await attempt(ends.map(without));
      end = hasShrunk ? Math.min(end, best.length - 1) : end - ends.length * size;
    }
  }
  return best;
}
