import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const read = (path: string): string => readFileSync(join(__dirname, '../..', path), 'utf8');

test.each([
  ['deletions.md', '# Deletions'],
  ['storage-format.md', '## Data of earlier releases'],
])('each row of the table in %s names a test that exists', (page, heading) => {
  const rows = read(`docs/internals/${page}`)
    .split(heading)[1]!
    .split('\n')
    .filter((line) => line.startsWith('|'))
    .slice(2);
  const hasTest = (row: string): boolean => {
    const [, path, title] = /\| `([^`]+)`: "(.+)" \|\s*$/.exec(row) ?? [];
    return path !== undefined && read(path).includes(title!);
  };
  expect(rows.length).toBeGreaterThan(0);
  expect(rows.filter((row) => !hasTest(row))).toEqual([]);
});
