// The table of releases in docs/internals/releasing.md against the rest of the repository. Needs no git history.
// tests/src/broker/release.test.ts opens the golden directories of every earlier row.
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { METADATA_VERSION_LEVEL } from '../../src/metadata/features';
import { version } from '../../src/version';
import { JOURNAL_VERSION } from '../../storage/format/journal-format';
import { earlierReleases, parseReleases, readReleases } from '../support/releases';
import { listFiles } from '../tidy/source';

const read = (path: string): string => readFileSync(path, 'utf8');
const releases = readReleases();
const current = releases.at(-1)!;

describe('the current row', () => {
  test('is the last one, and the only one without a commit', () => {
    expect(releases.filter(({ commit }) => commit === null)).toEqual([current]);
  });

  test('has the version of the package, which no earlier row has', () => {
    expect(current.version).toBe(version);
    expect(earlierReleases().map((release) => release.version)).not.toContain(version);
  });

  test('has the version of the lock file', () => {
    expect(JSON.parse(read('package-lock.json'))).toMatchObject({ version, packages: { '': { version } } });
  });

  test('has the journal format and the metadata.version of the code', () => {
    expect(current).toMatchObject({ journalFormat: JOURNAL_VERSION, metadataLevel: METADATA_VERSION_LEVEL });
  });

  test('has the highest format version of all other files', () => {
    // Read from the source, so that the constant of a new kind of file is checked too.
    const constants = listFiles(['storage'], ['.ts']).flatMap((path) =>
      [...read(path).matchAll(/\bconst (?!JOURNAL_VERSION)\w*VERSION = (\d+)/g)].map(([, value]) => ({
        path,
        value: Number(value),
      })),
    );
    expect(constants.map(({ path }) => path)).toContain('storage/store/manifest.ts');
    expect(constants.filter(({ value }) => value !== 1)).toEqual([
      { path: 'storage/store/manifest.ts', value: current.fileFormat },
    ]);
  });
});

test('the table keeps the first ten releases', () => {
  expect(releases.slice(0, 10).map(({ commit }) => commit)).toEqual([
    '69c7f60',
    '8038d06',
    'ff6f9f6b',
    'f9bbe1c9',
    '6bcc529e',
    '2c27d5b5',
    'd7dc1cae',
    'ca564bdb',
    'bdb827c8',
    'ee033a221',
  ]);
});

test.each(earlierReleases())(
  'commit $commit has a golden directory of its own',
  ({ commit, goldenDirectory }) => {
    expect(goldenDirectory).not.toBeNull();
    expect(readdirSync(goldenDirectory!)).toEqual(
      expect.arrayContaining(['closed.json.gz', 'closed.txt', 'crashed.json.gz', 'crashed.txt']),
    );
    expect(read(join(goldenDirectory!, 'README.md'))).toContain(commit);
  },
);

test('the changelog has a section for the current release only', () => {
  const headings = [...read('CHANGELOG.md').matchAll(/^## (\S+)/gm)].map(([, heading]) => heading);
  expect(headings).toEqual([current.version]);
});

test('the notes for an upgrade come first in their section of the changelog', () => {
  const sections = read('CHANGELOG.md').split(/^## /m);
  const withNotes = sections.filter((section) => section.includes('### Before you upgrade'));
  const firstHeadings = new Set(withNotes.map((section) => /^### (.+)/m.exec(section)![1]));
  expect([...firstHeadings]).toEqual(['Before you upgrade']);
});

test.each([
  'README.md',
  'docs/start/node-tests.md',
  'docs/guides/test-containers.md',
  'docs/reference/platforms.md',
])('%s names no tarball of another version', (page) => {
  const names = read(page).match(/pyralog-[\d.]+\.tgz/g) ?? [];
  expect(names.filter((name) => name !== `pyralog-${version}.tgz`)).toEqual([]);
});

test('a malformed row is rejected, not skipped', () => {
  const page = read('docs/internals/releasing.md').replace('`8038d06` |', '8038d06 |');
  expect(() => parseReleases(page)).toThrow('malformed row: | 0.1.0 | 8038d06 |');
});
