/** Compares the committed offsets of a source's groups with those here. */
import { committedOffsets, listGroups } from '../../../client/admin/groups';
import { partitionKey, partitionName } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { activeGroupsOf, type SourceGroup } from '../../common/groups';

interface Sides {
  readonly source: Cluster;
  readonly here: Cluster;
  readonly isPromoted: boolean;
  /** Pauses, and returns false once the copy has had enough time to catch up. */
  wait(): Promise<boolean>;
}

export interface GroupComparison {
  readonly differences: string[];
  readonly notCompared: string[];
  /** By `partitionKey`, the differences that further copying does not remove: a consumer would skip records here. */
  readonly lasting: Map<string, string>;
}

const offsetsOf = async (cluster: Cluster, group: string): Promise<ReadonlyMap<string, number>> =>
  new Map((await committedOffsets(cluster, group)).map((one) => [partitionKey(one), one.offset]));

/** The source may commit meanwhile, so an offset here may lie anywhere between its earlier and its current one. */
async function deviationsOf({ here, source }: Sides, { group, offsets }: SourceGroup) {
  const ours = await offsetsOf(here, group);
  const unequal = offsets.filter((one) => ours.get(partitionKey(one)) !== one.offset);
  if (unequal.length === 0) return [];
  const current = await offsetsOf(source, group);
  return unequal.flatMap((one) => {
    const key = partitionKey(one);
    const [own, theirs] = [ours.get(key) ?? -1, current.get(key) ?? one.offset];
    const isHigher = own > Math.max(one.offset, theirs);
    const text = `group ${group}, ${partitionName(one)}: offset ${theirs} in the source, ${own < 0 ? 'none' : own} here`;
    return isHigher || own < Math.min(one.offset, theirs) ? [{ key, isHigher, text }] : [];
  });
}

export async function compareGroups(sides: Sides, groups: readonly SourceGroup[]): Promise<GroupComparison> {
  const { here, isPromoted, wait } = sides;
  const result: GroupComparison = { differences: [], notCompared: [], lasting: new Map() };
  const active = activeGroupsOf(await here.retrying(() => listGroups(here)));
  for (const group of groups) {
    // A group that has moved here is ahead for a good reason.
    const hasMoved = isPromoted || active.has(group.group);
    const differs = ({ isHigher }: { readonly isHigher: boolean }): boolean => !(isHigher && hasMoved);
    let deviations = await deviationsOf(sides, group);
    while (deviations.some(differs) && (await wait())) deviations = await deviationsOf(sides, group);
    const differing = deviations.filter(differs);
    if (differing.length > 0) result.differences.push(differing[0]!.text);
    for (const { isHigher, key, text } of differing) if (isHigher) result.lasting.set(key, text);
    if (differing.length < deviations.length)
      result.notCompared.push(`the offsets of ${group.group}, which are higher here`);
  }
  return result;
}
