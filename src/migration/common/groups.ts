/** Reads the committed offsets of a source's groups. */
import { ErrorCode } from '../../../protocol';
import {
  type CommittedOffset,
  committedOffsets,
  type ListedGroup,
  listGroups,
} from '../../client/admin/groups';
import type { Cluster } from '../../client/cluster';
import { ResponseError } from '../../client/errors';
import { matcherOf } from './patterns';

export interface SourceGroup {
  readonly group: string;
  readonly hasMembers: boolean;
  /** Never empty. Their leader epochs mean nothing here: a Java consumer would wait for such an epoch for ever. */
  readonly offsets: readonly Omit<CommittedOffset, 'leaderEpoch'>[];
}

const GROUPS_AT_ONCE = 16;
/** Groups of Connect workers and of registries have no offsets. */
const PROTOCOLS_WITHOUT_OFFSETS: readonly string[] = ['connect', 'sr'];

export interface SourceGroups {
  /** The selected groups that have offsets for the selected topics. */
  readonly groups: readonly SourceGroup[];
  /** Selected groups that cannot be read. */
  readonly problems: readonly string[];
}

/** The names of the groups that have members. */
export const activeGroupsOf = (listed: readonly ListedGroup[]): ReadonlySet<string> =>
  new Set(listed.filter(({ state }) => !['', 'Empty', 'Dead'].includes(state)).map(({ group }) => group));

export async function readGroups(
  source: Cluster,
  patterns: readonly string[],
  selectsTopic: (name: string) => boolean,
): Promise<SourceGroups> {
  if (patterns.length === 0) return { groups: [], problems: [] };
  const all = await source.retrying(() => listGroups(source));
  // A broker leaves out the groups that the user may not describe, without an error.
  const problems = patterns
    .filter((pattern) => !pattern.includes('*') && !all.some(({ group }) => group === pattern))
    .map((name) => `Group ${name}: the source has no such group, or does not allow describing it`);
  const selectsGroup = matcherOf(patterns);
  const listed = all.filter(
    ({ group, protocol, type }) =>
      type !== 'share' && !PROTOCOLS_WITHOUT_OFFSETS.includes(protocol) && selectsGroup(group),
  );
  // With Describe on the cluster, it lists all of them.
  const offsetsOf = (group: string) =>
    committedOffsets(source, group).catch((error: unknown) => {
      if (!(error instanceof ResponseError) || error.errorCode !== ErrorCode.GROUP_AUTHORIZATION_FAILED)
        throw error;
      problems.push(
        `Group ${group}: the source does not allow describing it. Allow that, or leave it out of --groups`,
      );
      return [];
    });
  // Two brokers list a group while its coordinator changes.
  const names = [...new Set(listed.map(({ group }) => group))];
  const active = activeGroupsOf(listed);
  const groups: SourceGroup[] = [];
  for (let from = 0; from < names.length; from += GROUPS_AT_ONCE) {
    const reads = names.slice(from, from + GROUPS_AT_ONCE).map(async (group) => ({
      group,
      hasMembers: active.has(group),
      offsets: (await offsetsOf(group))
        .filter(({ topic }) => selectsTopic(topic))
        .map(({ metadata, offset, partition, topic }) => ({ topic, partition, offset, metadata })),
    }));
    groups.push(...(await Promise.all(reads)).filter(({ offsets }) => offsets.length > 0));
  }
  return { groups, problems: problems.sort() };
}
