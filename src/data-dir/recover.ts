/** Makes a stopped node the only voter of logs that have lost their majority. */
import { bootstrapMembership, encodeMembership, type MembershipAt, noteMembership } from '../../raft';
import {
  EntryKind,
  type LogStore,
  type LogStoreOptions,
  nodeDisk,
  openLogStore,
  type StoredLog,
} from '../../storage';
import { defaultBrokerConfig } from '../config/broker-config';
import { monotonicMs, nodeHost } from '../host/node/host';
import { MetadataMachine } from '../metadata/log/machine';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import { decodeSavedState } from '../partition/log/saved-state';
import { replayBatch } from '../replicated/records';
import { type OpenedDirectory, walked, withDirectory } from './directory';
import { RescueError } from './errors';
import { planRecovery, type RecoveryStep, type Survivor } from './recovery-plan';

/** The lost nodes may have held elections of which this one never heard, and clients remember their epochs. */
const UNHEARD_TERMS_MAX = 1_000;

/** `endOffset` is null if this node has no such log. */
export type SurveyedStep = RecoveryStep & { readonly endOffset: number | null };

/** Holds the lock of the directory while `work` runs. @throws RescueError, and what `withDirectory` does */
export function surveyDirectory(
  directory: string,
  lost: readonly number[],
  work: (steps: readonly SurveyedStep[]) => Promise<unknown>,
): Promise<unknown> {
  return withDirectory(directory, async (opened) => {
    const survivor = await readSurvivor(opened);
    const known = [...survivor.image.nodes.keys(), ...survivor.voterSets.flat()];
    for (const id of lost) {
      if (id === survivor.nodeId)
        throw new RescueError(`${directory} belongs to node ${id}, which is named as lost`);
      if (!known.includes(id)) throw new RescueError(`The cluster has no node ${id}`);
    }
    const ends = new Map(
      opened.inspection.logs.map(({ endOffset, key }) => [`${key.topicId}/${key.partition}`, endOffset]),
    );
    return work(
      planRecovery(survivor, lost).map((step) => {
        const endOffset = ends.get(`${step.topicId}/${step.partition}`) ?? null;
        return { ...step, endOffset, fate: step.fate === 'kept' && endOffset === null ? 'gone' : step.fate };
      }),
    );
  });
}

/** Takes every entry of the metadata log for committed, as it will be. */
async function readSurvivor({ directory, inspection }: OpenedDirectory): Promise<Survivor> {
  const unreadable = new RescueError(`${directory} has no whole metadata log: see pyralog log verify`);
  const log = inspection.logs.find(({ key }) => key.topicId === METADATA_TOPIC_ID);
  if (log === undefined || inspection.identity === null || !inspection.isWhole) throw unreadable;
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
  return { nodeId: inspection.identity.nodeId, image: machine.image, voterSets };
}

/** The caller holds the lock of the directory. */
export async function carryOut(directory: string, steps: readonly RecoveryStep[]): Promise<void> {
  const { disk, monotonic } = nodeHost(nodeDisk(directory, monotonicMs));
  const ignore = (): void => {};
  await new Promise<void>((fulfil, reject) => {
    const options: LogStoreOptions = {
      // Never used: the survey has found an identity.
      identityIfNew: { clusterId: '', nodeId: -1, incarnation: '' },
      timers: monotonic,
      journal: defaultBrokerConfig().journal,
      onStored: ignore,
      onHardStateStored: ignore,
      onStorageHealed: ignore,
      onDamaged: ignore,
      onNotice: ignore,
      onStorageFailed: (_log, error) => reject(error),
      snapshotState: () => null,
    };
    openLogStore(disk, options, (error, store) => {
      if (error !== null) return reject(error);
      const damaged = steps.find((step) => step.fate === 'kept' && store.log(step)?.quarantine);
      if (damaged !== undefined)
        return store.close(() =>
          reject(
            new RescueError(`${damaged.name} is damaged here: see pyralog log verify. Nothing was changed`),
          ),
        );
      for (const step of steps) {
        if (step.fate === 'dropped') store.delete(step);
        else if (step.fate === 'kept') makeOnlyVoter(store, store.log(step)!, step.knownTerm);
      }
      store.flush();
      store.close((closeError) => (closeError === null ? fulfil() : reject(closeError)));
    });
  });
}

function makeOnlyVoter(
  { identity: { incarnation, nodeId } }: LogStore,
  log: StoredLog,
  knownTerm: number,
): void {
  const term = Math.max(log.hardState.term, knownTerm) + UNHEARD_TERMS_MAX;
  const { endOffset, lastIndex } = log;
  const bytes = Buffer.from(encodeMembership(bootstrapMembership([{ nodeId, incarnation }])));
  log.saveHardState({ term, votedFor: nodeId, votedForIncarnation: incarnation });
  log.append([
    {
      index: lastIndex + 1,
      term,
      kind: EntryKind.membership,
      baseOffset: endOffset,
      nextOffset: endOffset,
      maxTimestamp: -1,
      bytes,
    },
  ]);
}
