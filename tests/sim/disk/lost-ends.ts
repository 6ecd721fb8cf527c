/** Faults that make the directory of a stopped broker look older than it is. */
import { CLEAN_PATH, encodeCleanMark } from '../../../storage/format/clean-mark';
import { decodeManifestFile, MANIFEST_PATH } from '../../../storage/store/manifest';
import type { SeededRandom } from '../random';
import type { SimulatedDisk } from './disk';

export function loseEnd(disk: SimulatedDisk, path: string, position: number, how: 'cut' | 'zeroed'): void {
  const bytes = Buffer.from(disk.contents(path)!);
  disk.damage.replaceFile(path, how === 'cut' ? bytes.subarray(0, position) : bytes.fill(0, position));
}

/** Cuts or zeroes one file, mostly of the journal, from somewhere in its used part. Returns what it did. */
export function loseRandomEnd(disk: SimulatedDisk, random: SeededRandom): string {
  const paths = disk.files().map(([path]) => path);
  const path = random.pick(random.chance(0.8) ? paths.filter((each) => each.startsWith('journal-')) : paths);
  const position = random.below(
    Math.max(
      1,
      disk.contents(path)!.findLastIndex((byte) => byte !== 0),
    ),
  );
  const how = random.pick(['cut', 'zeroed'] as const);
  loseEnd(disk, path, position, how);
  return `${path} is ${how} from byte ${position}`;
}

/** Brings back the mark of a clean shutdown that wrote the present manifest. */
export function restoreCleanMark(disk: SimulatedDisk): void {
  const { sequence } = decodeManifestFile(disk.contents(MANIFEST_PATH)!).head;
  disk.damage.replaceFile(CLEAN_PATH, encodeCleanMark(sequence));
}
