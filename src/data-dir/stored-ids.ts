/** Reads the highest ids that a stopped broker's data shows. */
import { batchPositions, recordsOf } from '../../protocol/batch';
import { EntryKind, type Inspection, inspectDirectory, nodeDisk } from '../../storage';
import { SCHEMAS_TOPIC_NAME } from '../metadata/schemas-topic';
import { markedAsLost } from '../partition/raft/recovered';
import { walked } from './directory';
import { RescueError } from './errors';
import { promised } from './offline-store';
import { readSurvivor } from './recovery-survey';

export interface StoredIds {
  readonly nextProducerId: number;
  readonly leaderEpoch: number;
  readonly schemaId: number;
  /** The terms of the logs that a recovery has left out. */
  readonly lostTerms: readonly number[];
  readonly isOnlyVoter: boolean;
}

export async function readStoredIds(directory: string): Promise<StoredIds> {
  const disk = nodeDisk(directory, () => 0);
  const inspection = await promised<Inspection>((done) => inspectDirectory(disk, done));
  // A node without a usable metadata log gets it from its peers, or its start reports the damage.
  const stored = await readSurvivor({ directory, inspection }).catch((error: unknown) =>
    error instanceof RescueError ? null : Promise.reject(error),
  );
  return {
    nextProducerId: stored?.nextProducerId ?? 0,
    leaderEpoch: inspection.logs.reduce((highest, log) => Math.max(highest, log.hardState.term), 0),
    schemaId: await storedSchemaIdMax(inspection, stored?.image.topicsByName.get(SCHEMAS_TOPIC_NAME)?.id),
    lostTerms: inspection.logs.filter((log) => markedAsLost(log) !== null).map((log) => log.hardState.term),
    isOnlyVoter: stored?.voterSets.flat().length === 1,
  };
}

async function storedSchemaIdMax(inspection: Inspection, topicId: string | undefined): Promise<number> {
  let highest = 0;
  for (const log of inspection.logs.filter(({ key }) => key.topicId === topicId)) {
    for await (const items of walked(inspection, log)) {
      for (const item of items)
        if (item.kind === 'entry' && item.entry.kind === EntryKind.batch)
          highest = Math.max(highest, schemaIdMaxOf(item.entry.bytes));
    }
  }
  return highest;
}

/** @param batches  Of `_schemas`. */
export function schemaIdMaxOf(batches: Buffer): number {
  let highest = 0;
  for (const at of batchPositions(batches)) {
    for (const { value } of recordsOf(batches, at)) {
      try {
        const id = JSON.parse(String(value))?.id;
        if (id === (id | 0)) highest = Math.max(highest, id);
      } catch {
        // The registry also skips records that are not JSON.
      }
    }
  }
  return highest;
}
