/** The first start of a directory that has gone back in time: see `rewind.ts`. */
import { batchPositions, recordsOf } from '../../protocol/batch';
import { EntryKind, type Inspection, inspectDirectory, nodeDisk } from '../../storage';
import { highestFloors, type IdFloors } from '../host/id-floors';
import { SCHEMAS_TOPIC_NAME } from '../metadata/schemas-topic';
import { MS_PER_EPOCH, markedAsLost, RECOVERY_TERM_GAP } from '../partition/raft/recovered';
import { floorsAt } from './clock-floors';
import { walked } from './directory';
import { RescueError } from './errors';
import { promised } from './offline-store';
import { readSurvivor } from './recovery-survey';
import { knownFloors, type RewindMark, saveIdFloors } from './rewind';

/** The caller holds the lock of the directory. */
export async function skipIssuedIds(directory: string, { cause }: RewindMark): Promise<IdFloors> {
  const disk = nodeDisk(directory, () => 0);
  const inspection = await promised<Inspection>((done) => inspectDirectory(disk, done));
  // A node without a usable metadata log gets it from its peers, or its start reports the damage.
  const stored = await readSurvivor({ directory, inspection }).catch((error: unknown) =>
    error instanceof RescueError ? null : Promise.reject(error),
  );
  const producerId = stored?.nextProducerId ?? 0;
  // The backup of one node among several may rejoin a cluster that has lost no transaction.
  const isWholeCluster = cause === 'backup' && stored?.voterSets.flat().length === 1;
  const known = highestFloors([
    knownFloors(directory),
    {
      producerId,
      leaderEpoch: inspection.logs.reduce((highest, log) => Math.max(highest, log.hardState.term), 0),
      schemaId: await storedSchemaIdMax(inspection, stored?.image.topicsByName.get(SCHEMAS_TOPIC_NAME)?.id),
      fencedProducerId: isWholeCluster ? producerId : 0,
    },
  ]);
  // An import continues where Kafka has stopped, so the members of groups can continue too.
  const fencedLeaderEpoch = cause === 'import' ? 0 : known.leaderEpoch;
  // Logs that a recovery has left out jump as far as the recovered ones: see `partition/raft/surviving-offsets.ts`. The
  // clock alone does not get them there if the data has gone back in time before.
  const leaderEpoch = inspection.logs
    .filter((log) => markedAsLost(log) !== null)
    .reduce((highest, log) => Math.max(highest, log.hardState.term + RECOVERY_TERM_GAP), known.leaderEpoch);
  const skipped = {
    ...highestFloors([known, floorsAt(Date.now(), { ...known, leaderEpoch })]),
    fencedLeaderEpoch,
  };
  // The clients of a Kafka without schemas hold no schema id.
  const floors = cause === 'import' && known.schemaId === 0 ? { ...skipped, schemaId: 0 } : skipped;
  // Another copy of this backup must not get the same floors, however soon it replaces this one.
  if (cause === 'backup')
    await new Promise((resolve) => setTimeout(resolve, MS_PER_EPOCH - (Date.now() % MS_PER_EPOCH)));
  await saveIdFloors(directory, floors);
  return floors;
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
