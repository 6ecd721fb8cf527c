/** Inspects the disk of a test, as `pyralog log verify` does with a directory. */
import type { Disk } from '../../storage/disk/disk';
import type { Damage } from '../../storage/inspect/damage';
import { type Inspection, inspectDirectory } from '../../storage/inspect/inspect';
import { type StrayFiles, strayFiles, type VerifiedLog, verifyLog } from '../../storage/inspect/verify';
import { LogWalk, type Walked } from '../../storage/inspect/walk';
import type { Log } from '../../storage/log/log';

export interface Verified {
  readonly inspection: Inspection;
  readonly logs: readonly VerifiedLog[];
  readonly stray: StrayFiles;
  readonly damages: readonly Damage[];
}

/** @param run  Runs all operations in flight. */
function responseOf<T>(run: () => void, request: (done: (value: T) => void) => void): T {
  const responses: T[] = [];
  request((value) => responses.push(value));
  run();
  if (responses.length !== 1) throw new Error(`${responses.length} answers`);
  return responses[0]!;
}

/** Throws if the directory cannot be inspected. */
export function inspect(disk: Disk, run: () => void): Inspection {
  const { error, found } = responseOf<{ error: Error | null; found: Inspection }>(run, (done) =>
    inspectDirectory(disk, (error, found) => done({ error, found })),
  );
  if (error !== null) throw error;
  return found;
}

export function verifyDirectory(
  disk: Disk,
  run: () => void,
  stateDamage: (bytes: Buffer) => string | null = () => null,
): Verified {
  const inspection = inspect(disk, run);
  const logs = inspection.logs.map((log) =>
    responseOf<VerifiedLog>(run, (done) => verifyLog(inspection, log, { stateDamage }, done)),
  );
  const stray = responseOf<StrayFiles>(run, (done) => strayFiles(inspection, done));
  return {
    inspection,
    logs,
    stray,
    damages: [...inspection.damages, ...logs.flatMap(({ damages }) => damages)],
  };
}

/** All entries and damage that a walk finds. */
export function walkAll(inspection: Inspection, log: Log, run: () => void, fromOffset?: number): Walked[] {
  const { disk, positionOf } = inspection;
  const walk = new LogWalk(disk, log, { positionOf, ...(fromOffset === undefined ? {} : { fromOffset }) });
  const all: Walked[] = [];
  for (;;) {
    const items = responseOf<readonly Walked[] | null>(run, (done) => walk.next(done));
    if (items === null) return all;
    all.push(...items);
  }
}
