/** The members of a cluster according to the directory of one of its nodes. */
import { type Inspection, inspectDirectory, nodeDisk } from '../../storage';
import { promised } from './offline-store';
import { readSurvivor } from './recovery-survey';

export interface StoredMembers {
  readonly voters: readonly number[];
  /** Voters and registered brokers. */
  readonly nodeIds: readonly number[];
}

/** Takes no lock and writes nothing. null if the metadata log is unreadable, or was emptied by a recovery. */
export async function storedMembers(directory: string): Promise<StoredMembers | null> {
  const disk = nodeDisk(directory, () => 0);
  const survivor = await promised<Inspection>((done) => inspectDirectory(disk, done))
    .then((inspection) => readSurvivor({ directory, inspection }))
    .catch(() => null);
  if (survivor === null) return null;
  const voters = [...new Set(survivor.voterSets.flat())];
  return { voters, nodeIds: [...new Set([...voters, ...survivor.image.nodes.keys()])].sort((a, b) => a - b) };
}
