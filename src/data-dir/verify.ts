/** The report about a whole data directory: its identity, each log, all damage. */
import {
  type Damage,
  type InspectedJournal,
  type Inspection,
  readClusterId,
  type StoreIdentity,
  type StrayFiles,
  strayFiles,
  type VerifiedLog,
  verifyLog,
} from '../../storage';
import { decodeSavedState } from '../partition/log/saved-state';
import { logName, type OpenedDirectory } from './directory';
import { STATES_FOLDER } from './location';

export interface ReportedLog extends Omit<VerifiedLog, 'damages' | 'key'> {
  /** null when the metadata log does not name it. */
  readonly topic: string | null;
  readonly topicId: string;
  readonly partition: number;
  readonly isDamaged: boolean;
}

export interface ReportedDamage extends Omit<Damage, 'log'> {
  /** Name and partition; null when the damage concerns no log or several. */
  readonly log: string | null;
}

export interface VerifyReport extends StrayFiles {
  readonly directory: string;
  readonly isWhole: boolean;
  readonly identity: StoreIdentity | null;
  readonly manifestSequence: number | null;
  readonly journal: InspectedJournal | null;
  readonly logs: readonly ReportedLog[];
  readonly damages: readonly ReportedDamage[];
}

export async function verifyReport({ directory, inspection, names }: OpenedDirectory): Promise<VerifyReport> {
  const damages: Damage[] = [...inspection.damages];
  const logs: ReportedLog[] = [];
  for (const log of inspection.logs) {
    const verified = await new Promise<VerifiedLog>((done) => {
      verifyLog(inspection, log, { stateDamage }, done);
    });
    const { key, damages: found, ...rest } = verified;
    for (const damage of found) damages.push(damage);
    const topic = names.get(key.topicId) ?? null;
    logs.push({
      topic,
      topicId: key.topicId,
      partition: key.partition,
      isDamaged: found.length > 0,
      ...rest,
    });
  }
  const stray = await new Promise<StrayFiles>((done) => strayFiles(inspection, done));
  return {
    directory,
    isWhole: damages.length === 0,
    identity: await identityOf(inspection),
    manifestSequence: inspection.manifest?.sequence ?? null,
    journal: inspection.journal,
    logs,
    damages: damages.map(({ log, ...rest }) => ({
      ...rest,
      log: log === null ? null : logName(names, log),
    })),
    orphans: stray.orphans,
    foreign: stray.foreign.filter((name) => name !== STATES_FOLDER),
  };
}

async function identityOf({ disk, identity }: Inspection): Promise<StoreIdentity | null> {
  if (identity === null) return null;
  return { ...identity, clusterId: await new Promise((resolve) => readClusterId(disk, identity, resolve)) };
}

function stateDamage(bytes: Buffer): string | null {
  try {
    decodeSavedState(bytes);
    return null;
  } catch (error) {
    return (error as Error).message;
  }
}

/** The report without the table of logs, which is printed between the two parts. */
export function reportLines(report: VerifyReport): {
  readonly before: readonly string[];
  readonly after: readonly string[];
} {
  const { identity, manifestSequence, journal, damages, orphans, foreign } = report;
  const before = [`directory ${report.directory}`];
  if (identity !== null) {
    const { clusterId, nodeId, incarnation } = identity;
    before.push(`identity  cluster ${clusterId || 'unknown'}, node ${nodeId}, incarnation ${incarnation}`);
  }
  if (manifestSequence !== null) before.push(`manifest  ${manifestSequence}`);
  if (journal !== null) before.push(...journalLines(journal));
  const after = damages.map(damageLine);
  for (const path of orphans) after.push(`orphan: ${path}: not used by any log`);
  for (const path of foreign) after.push(`foreign: ${path}: not created by Pyralog, left unchanged`);
  after.push(report.isWhole ? 'whole' : `damaged: ${damages.length}`);
  return { before, after };
}

function journalLines(journal: InspectedJournal): readonly string[] {
  const { files, isClean, writeCount, markCount, place, boot, torn } = journal;
  const sizeBytes = files.reduce((sum, file) => sum + file.sizeBytes, 0);
  const size = `${files.length} ${files.length === 1 ? 'file' : 'files'}, ${sizeBytes} bytes`;
  if (isClean) return [`journal   ${size}; closed cleanly, no replay needed`];
  const end = `journal-${place.number} at byte ${place.position}, generation ${place.generation}, boot ${boot}`;
  const mark = journal.isMarked ? 'confirmed' : 'not confirmed by a mark';
  const lines = [
    `journal   ${size}; ${writeCount} writes after the manifest, ${markCount} of them marks`,
    `journal   group ${place.sequence} ends ${end}, ${mark}`,
  ];
  if (torn !== null) {
    const { file, position } = torn;
    const what = `a group of ${torn.sizeBytes} bytes was started but not completed`;
    lines.push(`torn      ${file} at byte ${position}: ${what}; nothing in it was acknowledged`);
  }
  return lines;
}

export function damageLine({ file, position, reason, log, lost }: ReportedDamage): string {
  return `damage: ${file} at byte ${position}: ${reason}; lost: ${log === null ? '' : `${log}: `}${lost}`;
}
