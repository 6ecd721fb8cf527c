/** Reads the table of releases in docs/internals/releasing.md. */
import { readFileSync } from 'node:fs';

const TABLE = 'docs/internals/releasing.md';
const HEADER = '| version | commit | journal | other files | `metadata.version` | golden directory |';
const ROW =
  /^\| (\d+\.\d+\.\d+) \| (?:`([0-9a-f]{7,40})`|current) \| (\d+) \| (\d+) \| \S+ \(level (\d+)\) \| (?:`([^`]+)` )?\|$/;

export interface Release {
  readonly version: string;
  /** Null for the version that this checkout builds. */
  readonly commit: string | null;
  readonly journalFormat: number;
  /** The format version of all other files in a data directory. */
  readonly fileFormat: number;
  /** The highest level of `metadata.version` that it supports. */
  readonly metadataLevel: number;
  /** Relative to the repository. */
  readonly goldenDirectory: string | null;
}

export interface EarlierRelease extends Release {
  readonly commit: string;
}

/** Oldest first. @throws Error  if the table is missing or a row is malformed. */
export function parseReleases(page: string): readonly Release[] {
  const lines = page.split(/\r?\n/);
  const header = lines.indexOf(HEADER);
  if (header < 0) throw new Error(`${TABLE} has no table with the header ${HEADER}`);
  const releases: Release[] = [];
  for (const line of lines.slice(header + 2)) {
    if (!line.startsWith('|')) break;
    const match = ROW.exec(line);
    if (match === null) throw new Error(`${TABLE} has a malformed row: ${line}`);
    const [, version, commit, journal, files, level, directory] = match;
    releases.push({
      version: version!,
      commit: commit ?? null,
      journalFormat: Number(journal),
      fileFormat: Number(files),
      metadataLevel: Number(level),
      goldenDirectory: directory ?? null,
    });
  }
  return releases;
}

export const readReleases = (): readonly Release[] => parseReleases(readFileSync(TABLE, 'utf8'));

export const earlierReleases = (): readonly EarlierRelease[] =>
  readReleases().filter((release): release is EarlierRelease => release.commit !== null);
