/** Reads the input of `planRecovery` from a stopped node. Works on any `Disk`, and changes nothing. */
import { type MembershipAt, noteMembership } from '../../raft';
import { EntryKind } from '../../storage';
import { MetadataMachine } from '../metadata/log/machine';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import { decodeSavedState } from '../partition/log/saved-state';
import { recoveryFloor } from '../partition/raft/recovered';
import { replayBatch } from '../replicated/records';
import { type OpenedDirectory, walked } from './directory';
import { RescueError } from './errors';
import { planRecovery, type RecoveryStep, type Survivor } from './recovery-plan';

/** `endOffset` is null if this node has no such log. */
export type SurveyedStep = RecoveryStep & { readonly endOffset: number | null };

type Inspected = Pick<OpenedDirectory, 'directory' | 'inspection'>;

/** No steps: nothing lacks a majority, or this node has been recovered already. @throws RescueError */
export async function surveyRecovery(
  { directory, inspection }: Inspected,
  lost: readonly number[],
  preferred: readonly number[] = [],
  metadataFrom: number | null = null,
): Promise<readonly SurveyedStep[]> {
  const nodeId = inspection.identity?.nodeId;
  if (nodeId !== undefined && lost.includes(nodeId))
    throw new RescueError(`${directory} belongs to node ${nodeId}, which is named as lost`);
  const survivor = await readSurvivor({ directory, inspection });
  if (survivor === null) return [];
  const known = [survivor.nodeId, ...survivor.image.nodes.keys(), ...survivor.voterSets.flat()];
  const unknown = [...lost, ...preferred, metadataFrom ?? survivor.nodeId].find((id) => !known.includes(id));
  if (unknown !== undefined) throw new RescueError(`The cluster has no node ${unknown}`);
  const ends = new Map(
    inspection.logs
      .filter(({ isDropped }) => !isDropped)
      .map(({ endOffset, key }) => [`${key.topicId}/${key.partition}`, endOffset]),
  );
  return planRecovery(survivor, lost, preferred, metadataFrom).flatMap((step) => {
    const endOffset = ends.get(`${step.topicId}/${step.partition}`) ?? null;
    if (step.outcome === 'moved' && endOffset !== null) return [];
    return {
      ...step,
      endOffset,
      outcome: step.outcome === 'kept' && endOffset === null ? 'gone' : step.outcome,
    };
  });
}

/** Treats every entry of the metadata log as committed. null: a recovery has emptied that log, as its last step. */
export async function readSurvivor({
  directory,
  inspection,
}: Inspected): Promise<(Survivor & { readonly nextProducerId: number }) | null> {
  const unreadable = new RescueError(`${directory} has no intact metadata log: see pyralog log verify`);
  const log = inspection.logs.find(({ key }) => key.topicId === METADATA_TOPIC_ID);
  if (log === undefined || inspection.identity === null || !inspection.isWhole) throw unreadable;
  if (log.lastIndex === 0 && recoveryFloor(log.hardState.term, 0) !== null) return null;
  const machine = new MetadataMachine('', () => {});
  const saved = log.savedState;
  const memberships: MembershipAt[] = saved === null ? [] : [...decodeSavedState(saved.bytes).memberships];
  for await (const items of walked(inspection, log)) {
    for (const item of items) {
      if (item.kind !== 'entry') throw unreadable;
      const { entry } = item;
      if (entry.index > (saved?.index ?? 0)) noteMembership(memberships, entry);
      if (entry.kind === EntryKind.batch && entry.baseOffset >= log.startOffset)
        replayBatch(machine, entry.bytes, entry.nextOffset);
    }
  }
  const membership = memberships.at(-1)?.membership;
  if (membership === undefined) throw unreadable;
  const voterSets = [membership.outgoing, membership.voters]
    .filter((set) => set.length > 0)
    .map((set) => set.map(({ nodeId }) => nodeId));
  return {
    nodeId: inspection.identity.nodeId,
    image: machine.image,
    nextProducerId: machine.nextProducerId,
    voterSets,
  };
}
