/** Verifies a data directory: all checksums, and that manifest, journal, rows and batches agree. */
import { maxTimestampOf, nextOffsetOf, recordCountOf } from '../../protocol/batch';
import { repeatedly } from '../../src/base/without-recursion';
import type { Disk } from '../disk/disk';
import { RESERVE_PATH } from '../disk/reserve';
import type { Log } from '../log/log';
import { isRecycledFile } from '../segments/recycled-files';
import { isChunkFile } from '../store/chunk-file';
import { MANIFEST_PATH } from '../store/manifest';
import { EntryKind, type LogKey } from '../types';
import { type Damage, MISSING } from './damage';
import type { Inspection } from './inspect';
import { LogWalk, type WalkedDamage, type WalkedEntry } from './walk';

export interface VerifiedLog {
  readonly key: LogKey;
  readonly segments: number;
  readonly firstIndex: number;
  readonly lastIndex: number;
  readonly startOffset: number;
  readonly endOffset: number;
  /** Size of the batches. */
  readonly sizeBytes: number;
  readonly term: number;
  /** Number of undamaged entries. */
  readonly entries: number;
  readonly damages: readonly Damage[];
}

export interface StrayFiles {
  /** Files of segments that no log uses. The next start after a crash removes them. */
  readonly orphans: readonly string[];
  /** Files that this program did not create. */
  readonly foreign: readonly string[];
}

export interface VerifyOptions {
  /** Returns what is wrong with a saved state, or null. Storage does not know its format. */
  stateDamage(bytes: Buffer): string | null;
}

/** Reads and verifies a complete log. */
export function verifyLog(
  inspection: Inspection,
  log: Log,
  options: VerifyOptions,
  done: (verified: VerifiedLog) => void,
): void {
  const damages = structureDamages(log, options);
  let entries = 0;
  const walk = new LogWalk(inspection.disk, log, inspection);
  repeatedly((again) => {
    walk.next((items) => {
      if (items === null) return done(verified(log, entries, damages));
      for (const item of items) {
        const damage = item.kind === 'damage' ? lossOf(inspection, log, item) : entryDamage(log, item);
        if (damage !== null) damages.push(damage);
        else entries++;
      }
      again();
    });
  });
}

function verified(log: Log, entries: number, damages: Damage[]): VerifiedLog {
  const { key, quarantine } = log;
  // A broker has found damage before, though this read succeeded. It still does not serve these offsets.
  if (quarantine !== null && damages.length === 0) {
    const lost = `a broker serves nothing from offset ${quarantine.offset} on`;
    damages.push({ file: MANIFEST_PATH, position: 0, reason: quarantine.reason, log: key, lost });
  }
  const { firstIndex, lastIndex, startOffset, endOffset, sizeBytes, segments } = log;
  return {
    key,
    segments: segments.length,
    firstIndex,
    lastIndex,
    startOffset,
    endOffset,
    sizeBytes,
    term: log.hardState.term,
    entries,
    damages,
  };
}

function lossOf({ isWhole }: Inspection, log: Log, damage: WalkedDamage): Damage {
  const { file, position, reason } = damage;
  const isPerhapsDropped = !isWhole && reason === MISSING;
  const lost = `${lostText(damage)}${isPerhapsDropped ? ', unless a journal write that cannot be read dropped them' : ''}`;
  return { file, position, reason, log: log.key, lost };
}

/** Describes the lost entries and offsets for reports. */
export function lostText({ fromIndex, endIndex, fromOffset, endOffset }: WalkedDamage): string {
  const entries =
    endIndex - fromIndex === 1 ? `entry ${fromIndex}` : `entries ${fromIndex} to ${endIndex - 1}`;
  if (endOffset <= fromOffset) return `${entries}, no offsets`;
  const offsets =
    endOffset - fromOffset === 1 ? `offset ${fromOffset}` : `offsets ${fromOffset} to ${endOffset - 1}`;
  return `${entries}, ${offsets}`;
}

/** Reports an entry with valid checksums that contradicts its row, log or segment. */
function entryDamage(log: Log, { entry, file, position }: WalkedEntry): Damage | null {
  const reason = contradiction(log, entry);
  if (reason === null) return null;
  const lost = `the correct values of entry ${entry.index}, offset ${entry.baseOffset}`;
  return { file, position, reason, log: log.key, lost };
}

function contradiction(log: Log, entry: WalkedEntry['entry']): string | null {
  const { index, term, kind, bytes, nextOffset, maxTimestamp } = entry;
  if (log.termAt(index) !== term) return `entry ${index} has term ${term}, the log says ${log.termAt(index)}`;
  if (kind !== EntryKind.batch) return null;
  if (nextOffsetOf(bytes, 0) !== nextOffset) {
    return `the batch ends before offset ${nextOffsetOf(bytes, 0)}, its row says ${nextOffset}`;
  }
  // The row of a batch without records has no timestamp.
  const isEmpty = recordCountOf(bytes, 0) === 0 && maxTimestamp === -1;
  if (maxTimestampOf(bytes, 0) !== maxTimestamp && !isEmpty) {
    return `the batch has largest timestamp ${maxTimestampOf(bytes, 0)}, its row says ${maxTimestamp}`;
  }
  const segment = log.segments[log.segmentOfIndex(index)];
  if (segment === undefined || maxTimestamp <= segment.maxTimestamp) return null;
  return `the batch has timestamp ${maxTimestamp}, its segment's maximum is ${segment.maxTimestamp}`;
}

/** Finds contradictions within manifest and journal, without reading the segments. */
function structureDamages(log: Log, { stateDamage }: VerifyOptions): Damage[] {
  const damages: Damage[] = [];
  const report = (reason: string, lost: string): void => {
    damages.push({ file: MANIFEST_PATH, position: 0, reason, log: log.key, lost });
  };
  let index = log.firstIndex;
  let offset = log.segments[0]?.baseOffset ?? log.endOffset;
  for (const segment of log.segments) {
    if (segment.firstIndex !== index || segment.baseOffset < offset) {
      report(
        `segment ${segment.generation} begins with entry ${segment.firstIndex}, offset ${segment.baseOffset}`,
        `the entries between it and entry ${index}, offset ${offset}`,
      );
    }
    index = segment.nextIndex;
    offset = segment.nextOffset;
  }
  if (index !== log.lastIndex + 1 || offset > log.endOffset || log.startOffset > log.endOffset) {
    report(
      `the segments end before entry ${index}, offset ${offset}, the log before ${log.lastIndex + 1}, ${log.endOffset}`,
      'the entries in between',
    );
  }
  for (const { epoch, startIndex } of log.epochs) {
    // The first entries of an epoch may be below the start of the log.
    if (startIndex < log.firstIndex || startIndex > log.lastIndex || log.termAt(startIndex) === epoch)
      continue;
    report(`leader epoch ${epoch} is recorded as starting at entry ${startIndex}`, 'where that epoch begins');
  }
  for (const state of log.states) {
    const reason =
      state.index > log.lastIndex
        ? 'it belongs to an entry past the end of the log'
        : stateDamage(state.bytes);
    if (reason === null) continue;
    report(`the saved state of entry ${state.index}: ${reason}`, `producers and voters as of that entry`);
  }
  return damages;
}

const ROOT_NAMES: ReadonlySet<string> = new Set([
  'identity',
  'cluster',
  'manifest',
  'journals',
  'clean',
  'last-write',
  'logs',
  'lock',
  'lock.file',
  'scan',
  'size-cap',
  RESERVE_PATH,
]);
const ROOT_PATTERN =
  /^(journal-\d+|generations|(identity|cluster|manifest|journals|clean|generations|scan|size-cap)\.new)$/;
const FILE_PATTERN = /^\d{10}\.(data|rows)$/;

/** Finds files that no log uses. Reports no orphans if manifest or journal are damaged. */
export function strayFiles(inspection: Inspection, done: (stray: StrayFiles) => void): void {
  const live = new Set<string>();
  for (const log of inspection.logs) {
    for (const segment of log.segments) live.add(segment.dataPath).add(segment.rowsPath);
  }
  const orphans: string[] = [];
  const foreign: string[] = [];
  const names = (path: string, then: (names: readonly string[]) => void): void =>
    listed(inspection.disk, path, then);
  names('', (root) => {
    for (const name of root) {
      if (isRecycledFile(name)) orphans.push(name);
      else if (!isStoreName(name)) foreign.push(name);
    }
    names('logs', (directories) => {
      let at = 0;
      repeatedly((again) => {
        const directory = directories[at++];
        if (directory === undefined) return done({ orphans, foreign });
        names(`logs/${directory}`, (files) => {
          for (const name of files) {
            const path = `logs/${directory}/${name}`;
            if (live.has(path)) continue;
            if (!FILE_PATTERN.test(name)) foreign.push(path);
            else if (inspection.isWhole) orphans.push(path);
          }
          again();
        });
      });
    });
  });
}

/** Lists a directory; the list is empty if the path is not a directory. */
function listed(disk: Disk, path: string, then: (names: readonly string[]) => void): void {
  disk.list(path, (error, names) => then(error === null ? names : []));
}

/** Whether the store uses this name at the top of its directory. */
export const isStoreName = (name: string): boolean =>
  ROOT_NAMES.has(name) || ROOT_PATTERN.test(name) || isRecycledFile(name) || isChunkFile(name);
