import { readFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(__dirname, '../..');
const rows = readFileSync(join(root, 'docs/internals/deletions.md'), 'utf8')
  .split('\n')
  .filter((line) => line.startsWith('|'))
  .slice(2);

test('each deletion names a test that exists', () => {
  const hasTest = (row: string): boolean => {
    const [, path, title] = /\| `([^`]+)`: "(.+)" \|\s*$/.exec(row) ?? [];
    return path !== undefined && readFileSync(join(root, path), 'utf8').includes(title!);
  };
  expect(rows.length).toBeGreaterThan(0);
  expect(rows.filter((row) => !hasTest(row))).toEqual([]);
});
