import { readdirSync, readFileSync } from 'node:fs';

const linesOf = (file: string): readonly string[] =>
  readFileSync(`docs/internals/decisions/${file}`, 'utf8').split('\n');

test('the index lists every decision, in order and under its title', () => {
  const files = readdirSync('docs/internals/decisions').filter((file) => file !== 'README.md');
  const entries = files.sort().map((file) => `- [${linesOf(file)[0]!.slice('# '.length)}](${file})`);
  expect(linesOf('README.md').filter((line) => line.startsWith('- '))).toEqual(entries);
});
