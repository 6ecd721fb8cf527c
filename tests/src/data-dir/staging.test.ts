import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildDirectory } from '../../../src/data-dir/staging';

let folder: string;
let target: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-staging-'));
  target = join(folder, 'target');
});
afterEach(() => rmSync(folder, { recursive: true }));

const options = { command: 'clone' };
const writeOne = async (directory: string): Promise<void> => writeFileSync(join(directory, 'new'), 'text');

test('the target appears only when it is complete, and a second run cannot interfere', async () => {
  await buildDirectory(target, options, async (directory) => {
    await writeOne(directory);
    expect(existsSync(target)).toBe(false);
    await expect(buildDirectory(target, options, writeOne)).rejects.toThrow('Another clone is writing');
  });
  expect([readdirSync(folder), readdirSync(target)]).toEqual([['target'], ['new']]);
  await expect(buildDirectory(target, options, writeOne)).rejects.toThrow('already exists');
});

test('missing parents are created, and only the target gets the mode', async () => {
  const deep = join(folder, 'a', 'b', 'target');
  await buildDirectory(`${deep}/`, { ...options, mode: 0o700 }, writeOne);
  mkdirSync(target);
  // A temporary directory has mode 700.
  expect([statSync(deep).mode, statSync(join(folder, 'a', 'b')).mode]).toEqual([
    statSync(folder).mode,
    statSync(target).mode,
  ]);
});

test('a failed build of a directory leaves no files behind', async () => {
  const fail = (directory: string) => writeOne(directory).then(() => Promise.reject(new Error('no source')));
  await expect(buildDirectory(target, options, fail)).rejects.toThrow('no source');
  expect(readdirSync(folder)).toEqual([]);
});

test("the files of an interrupted run are replaced, but never the user's", async () => {
  const notes = join(`${target}.unfinished`, 'notes.txt');
  mkdirSync(join(`${target}.unfinished`, 'copy', 'old'), { recursive: true });
  writeFileSync(notes, '');
  await expect(buildDirectory(target, options, writeOne)).rejects.toThrow('contains notes.txt');
  rmSync(notes);
  await buildDirectory(target, options, writeOne);
  expect([readdirSync(folder), readdirSync(target)]).toEqual([['target'], ['new']]);
});

test.each([{ code: 'ENOSPC' }, { code: 'EDQUOT' }, { cause: { code: 'ENOSPC' } }])(
  'a full disk is reported with the target: %j',
  async (fields) => {
    const fail = () => Promise.reject(Object.assign(new Error('write'), fields));
    await expect(buildDirectory(target, options, fail)).rejects.toThrow(`${target}: its disk is full`);
  },
);
