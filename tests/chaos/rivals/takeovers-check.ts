/** Compares what producers have reported with what a `read_committed` consumer has received. */
import type { TextRecord } from './committed-records';

export const PARTITIONS = 3;

/**
 * The transactions whose commit was requested, and whether it was acknowledged. A transaction is named
 * `ID/INSTANCE/NUMBER`, and an instance starts only when the one before it can no longer initialize.
 */
export type Commits = ReadonlyMap<string, 'committing' | 'committed'>;

/** A fenced instance cannot commit, so each partition has the transactions of an id in the order of their names. */
function misordered(records: readonly TextRecord[]): string[] {
  const latest = new Map<string, { instance: number; number: number; value: string }>();
  return records.flatMap(({ partition, value }) => {
    const [id, instance, number] = value.split('/');
    const current = { instance: Number(instance), number: Number(number), value };
    const previous = latest.get(`${id} ${partition}`) ?? current;
    latest.set(`${id} ${partition}`, current);
    const order = current.instance - previous.instance || current.number - previous.number;
    return order < 0 ? [`${value} follows ${previous.value} in partition ${partition}`] : [];
  });
}

export function takeoverProblems(commits: Commits, records: readonly TextRecord[]): string[] {
  const visible = new Map<string, number[]>();
  for (const { partition, value } of records) visible.set(value, [...(visible.get(value) ?? []), partition]);
  const problems: string[] = [];
  for (const [name, partitions] of visible) {
    const distinct = new Set(partitions).size;
    const where = `partitions ${partitions.sort().join(', ')}`;
    if (distinct < PARTITIONS) problems.push(`${name} is torn: it is visible only in ${where}`);
    else if (distinct < partitions.length) problems.push(`${name} is repeated: it is visible in ${where}`);
    else if (!commits.has(name)) problems.push(`${name} is visible, but its commit was never requested`);
  }
  for (const [name, state] of commits)
    if (state === 'committed' && !visible.has(name))
      problems.push(`${name} was acknowledged, but is missing`);
  return [...problems, ...misordered(records)];
}
