/**
 * The files with which a data directory goes back in time. A command leaves a mark, and the next start replaces the
 * mark with floors (see `IdFloors`). That cannot happen earlier, because the marked directory may be copied.
 */

import { existsSync, readFileSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join } from 'node:path';
import { DIRECTORY_MODE } from '../base/file-modes';
import { highestFloors, ID_FLOORS_PATH, type IdFloors, NO_FLOORS, parseIdFloors } from '../host/id-floors';
import { rm } from '../host/node/held-files';
import { RescueError } from './errors';
import { syncDirectory, writeDurably } from './files';
import { STATES_FOLDER } from './location';
import { publish } from './staging';

const MARK_PATH = `${STATES_FOLDER}/rewound.json`;

export interface RewindMark extends IdFloors {
  readonly cause: 'backup' | 'recovery' | 'import';
}

function readJson<T>(store: string, path: string, parse: (text: string) => T): T | undefined {
  if (!existsSync(join(store, path))) return undefined;
  try {
    return parse(readFileSync(join(store, path), 'utf8'));
  } catch (error) {
    const message =
      `cannot read ${path}: ${(error as Error).message}. Put back an intact copy, if you have one. Otherwise delete it and ` +
      'restart the clients, because the broker may then issue producer ids and schema ids that they still use.';
    throw new RescueError(message, { cause: error });
  }
}

async function writeJson(store: string, path: string, value: IdFloors): Promise<void> {
  if ((await mkdir(join(store, STATES_FOLDER), { recursive: true, mode: DIRECTORY_MODE })) !== undefined)
    await syncDirectory(store);
  await writeDurably(join(store, `${path}.new`), JSON.stringify(value));
  await publish(join(store, `${path}.new`), join(store, path));
}

/** @throws RescueError */
export const readIdFloors = (store: string): IdFloors | undefined =>
  readJson(store, ID_FLOORS_PATH, parseIdFloors);

/** @throws RescueError */
export const readRewindMark = (store: string): RewindMark | undefined =>
  readJson(store, MARK_PATH, (text) => ({ ...parseIdFloors(text), cause: JSON.parse(text).cause }));

/** What was damaged in the original when this backup was made. @throws RescueError */
export const readBackupProblems = (store: string): readonly string[] =>
  readJson<string[] | undefined>(store, MARK_PATH, (text) => JSON.parse(text).problems) ?? [];

/** What earlier rewinds of this directory have left. @throws RescueError */
export const knownFloors = (store: string): IdFloors =>
  highestFloors([readIdFloors(store) ?? NO_FLOORS, readRewindMark(store) ?? NO_FLOORS]);

/** @param known  Values that were issued, and that the store itself may not show. */
export function markRewound(
  store: string,
  cause: RewindMark['cause'],
  known: IdFloors = knownFloors(store),
  problems: readonly string[] = [],
): Promise<void> {
  // A backup that is recovered before its first start is still a backup.
  const mark: RewindMark = { ...known, cause: readRewindMark(store)?.cause ?? cause };
  return writeJson(store, MARK_PATH, { ...mark, ...(problems.length > 0 && { problems }) });
}

/** Every later start applies these floors. */
export async function saveIdFloors(store: string, floors: IdFloors): Promise<void> {
  await writeJson(store, ID_FLOORS_PATH, floors);
  if (!existsSync(join(store, MARK_PATH))) return;
  await rm(join(store, MARK_PATH));
  await syncDirectory(join(store, STATES_FOLDER));
}
