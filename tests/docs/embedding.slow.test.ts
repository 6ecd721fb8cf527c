// Runs the examples of docs/guides/embedding.md as they stand there, with a jest of their own, in a folder with the package
// installed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { makePackageFolder, type PackageFolder, runIn } from '../support/package-folder';

const page = readFileSync('docs/guides/embedding.md', 'utf8');
const examples = new Map(
  [...page.matchAll(/<!-- example: (\S+) -->\n```ts\n([\s\S]*?)```/g)].map(([, name, text]) => [
    name!,
    text!,
  ]),
);
let folder: PackageFolder;

beforeAll(() => {
  folder = makePackageFolder({ types: true });
});
afterAll(() => folder.remove());

test('they pass, leave no handle open, and jest ends by itself', () => {
  expect([...examples.keys()]).toEqual(['alone.test.ts']);
  const transform = join(__dirname, '../support/esbuild-transform.cjs');
  folder.write(
    'jest.config.json',
    JSON.stringify({
      testEnvironment: 'node',
      transform: { '\\.ts$': transform },
      testMatch: ['**/*.test.ts'],
      testTimeout: 120_000,
    }),
  );
  for (const [name, text] of examples) folder.write(name, text);
  const jest = join(__dirname, '../../node_modules/jest/bin/jest.js');
  const args = [jest, '--config', 'jest.config.json', '--runInBand', '--detectOpenHandles', '--json'];
  const options = ['--outputFile=result.json', '--testPathIgnorePatterns', '^$'];
  runIn(folder, process.execPath, ...args, ...options);
  const result = JSON.parse(readFileSync(join(folder.path, 'result.json'), 'utf8')) as {
    readonly numPassedTests: number;
    readonly numTotalTests: number;
    readonly openHandles: readonly unknown[];
  };
  expect(result).toMatchObject({ numPassedTests: 1, numTotalTests: 1, openHandles: [] });
});

test('their types hold', () => {
  const files = [...examples].map(([name, text]) => folder.write(name, text));
  const args = ['--noEmit', '--strict', '--skipLibCheck', '--ignoreConfig', '--target', 'es2022'];
  const types = ['--module', 'preserve', '--types', 'node,jest'];
  const roots = ['--typeRoots', join(__dirname, '../../node_modules/@types')];
  const tsc = join(__dirname, '../../node_modules/.bin/tsc');
  expect(runIn(folder, tsc, ...args, ...types, ...roots, ...files)).toBe('');
});
