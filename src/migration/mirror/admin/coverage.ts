/** Finds what a source has beyond the partitions and groups that its mirror copies. */
import { listGroups } from '../../../client/admin/groups';
import { byTopic } from '../../../client/admin/offsets';
import type { Cluster } from '../../../client/cluster';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { isInternalTopicName } from '../../../metadata/topic-names';
import { counted } from '../../../text/counted';
import { matcherOf } from '../../common/patterns';
import type { MirrorDescription } from './control';

/** @param others  The other mirrors here, which may be stages of the same move. */
export async function coverageOf(
  source: Cluster,
  { partitions, settings }: MirrorDescription,
  others: readonly MirrorDescription[],
): Promise<{ readonly differences: string[]; readonly notCompared: string[] }> {
  const matcher = (key: string) => matcherOf((settings[key] ?? '').split(','));
  const [isIncluded, isExcluded, selectsGroup] = [
    matcher('topics'),
    matcher('topics.exclude'),
    matcher('groups'),
  ];
  const stages = others.filter(
    (other) => other.settings['bootstrap.servers'] === settings['bootstrap.servers'],
  );
  const [copied, ofStages] = [byTopic(partitions), byTopic(stages.flatMap((stage) => stage.partitions))];
  const differences: string[] = [];
  const leftOut: string[] = [];
  for (const { isInternal, name, partitions: theirs } of (await source.describe(null)).topics) {
    if (isInternal || isInternalTopicName(name)) continue;
    const count = copied.get(name)?.length ?? 0;
    if (count === 0 && (!isIncluded(name) || isExcluded(name) || ofStages.has(name))) leftOut.push(name);
    else if (count === 0 || count !== theirs.length)
      differences.push(
        `${name}: the source has ${counted(theirs.length, 'partition')}, and the copy ${count}`,
      );
  }
  const groups = (await source.retrying(() => listGroups(source)))
    .filter(({ group, type }) => type === 'share' || !selectsGroup(group))
    .map(({ group }) => group);
  const notCompared = [
    ...(leftOut.length > 0 ? [`topics that the mirror leaves out: ${leftOut.sort().join(', ')}`] : []),
    ...(groups.length > 0 ? [`groups that the mirror leaves out: ${groups.join(', ')}`] : []),
    ...(copied.has(SCHEMAS_TOPIC_NAME)
      ? []
      : [`schemas, because the mirror has no topic ${SCHEMAS_TOPIC_NAME}`]),
    'settings, ACLs, users, quotas, and whatever the source hides from this user',
  ];
  return { differences, notCompared };
}
