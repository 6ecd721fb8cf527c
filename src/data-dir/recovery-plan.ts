/**
 * Decides the outcome for each log when nodes are permanently lost. All survivors with the same metadata
 * reach the same plan.
 */
import { METADATA_TOPIC_ID, METADATA_TOPIC_NAME } from '../metadata/topic-names';
import { hostsOf, originOf, targetOf, without } from '../metadata/transitions';
import type { MetadataImage } from '../metadata/types';

/**
 * `kept`: this copy becomes the only voter. `dropped`: another one does. `gone`: no copy is left. `moved`: the
 * partition has moved to other nodes. The metadata that is kept may not know that, and name this node as a first voter.
 */
export type RecoveryOutcome = 'kept' | 'dropped' | 'gone' | 'moved';

export interface RecoveryStep {
  /** `topic-index`, for messages. */
  readonly name: string;
  readonly topicName: string;
  readonly topicId: string;
  readonly partition: number;
  readonly outcome: RecoveryOutcome;
  /** The highest term of the group that the metadata knows. */
  readonly knownTerm: number;
}

export interface Survivor {
  readonly nodeId: number;
  readonly image: MetadataImage;
  /** Voters of the metadata log; two sets during a membership change. */
  readonly voterSets: readonly (readonly number[])[];
}

/**
 * Leaves out the logs that have a majority, and those that concern only other survivors.
 *
 * @param preferred  Survivors whose copies are kept where they have one, in this order.
 * @param metadataFrom  The node whose metadata log is kept, even if that log has a majority.
 */
export function planRecovery(
  { image, nodeId, voterSets }: Survivor,
  lost: readonly number[],
  preferred: readonly number[] = [],
  metadataFrom: number | null = null,
): readonly RecoveryStep[] {
  const steps: RecoveryStep[] = [];
  const consider = (
    log: Omit<RecoveryStep, 'outcome'>,
    sets: Survivor['voterSets'],
    candidates: readonly number[],
  ): void => {
    if (sets.every((voters) => without(voters, lost).length * 2 > voters.length)) return;
    const [keeper] = without([...preferred.filter((id) => candidates.includes(id)), ...candidates], lost);
    if (keeper === undefined) steps.push({ ...log, outcome: 'gone' });
    else if (candidates.includes(nodeId))
      steps.push({ ...log, outcome: keeper === nodeId ? 'kept' : 'dropped' });
  };
  const metadata = {
    name: `${METADATA_TOPIC_NAME}-0`,
    topicName: METADATA_TOPIC_NAME,
    topicId: METADATA_TOPIC_ID,
    partition: 0,
    knownTerm: 0,
  };
  const nodeIds = [...image.nodes.keys()].sort((left, right) => left - right);
  if (metadataFrom === null) consider(metadata, voterSets, [...voterSets.flat(), ...nodeIds, nodeId]);
  else steps.push({ ...metadata, outcome: metadataFrom === nodeId ? 'kept' : 'dropped' });
  const losesMetadata = steps[0]?.outcome === 'dropped';
  for (const { id: topicId, name, partitions } of image.topicsById.values()) {
    for (const partition of partitions) {
      const { epochFloor, index, transition } = partition;
      const permit = transition?.permit ?? null;
      const knownTerm = Math.max(epochFloor, transition?.floor?.term ?? 0, permit?.term ?? 0);
      const origin = originOf(partition);
      // The copies that are most likely complete come first.
      const candidates = [...(permit === null ? [] : [permit.nodeId]), ...origin, ...hostsOf(partition)];
      const log = { name: `${name}-${index}`, topicName: name, topicId, partition: index, knownTerm };
      consider(log, [origin, targetOf(partition)], candidates);
      if (losesMetadata && partition.voters.length === 0 && !candidates.includes(nodeId))
        steps.push({ ...log, outcome: 'moved' });
    }
  }
  return steps;
}
