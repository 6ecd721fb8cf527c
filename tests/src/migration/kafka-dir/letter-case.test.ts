import fs from 'node:fs';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { checkDistinctFolders } from '../../../../src/migration/kafka-dir/letter-case';

let folder: string;
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'pyralog-case-'));
});
afterEach(() => {
  jest.restoreAllMocks();
  fs.rmdirSync(folder);
});

/** Makes any file system compare names in this way. */
function compareNames(fold: (name: string) => string): void {
  jest.spyOn(fs, 'existsSync').mockImplementation((path) =>
    fs
      .readdirSync(folder)
      .map(fold)
      .includes(fold(basename(`${path}`))),
  );
}

test('where case is ignored, both topics are named', async () => {
  compareNames((name) => name.toLowerCase());
  await checkDistinctFolders(folder, ['Orders', 'users']);
  await expect(checkDistinctFolders(folder, ['Orders', 'users', 'orders'])).rejects.toThrow(
    'The topics Orders and orders would share a folder',
  );
});

test('where case matters, both topics are accepted', async () => {
  compareNames((name) => name);
  await expect(checkDistinctFolders(folder, ['Orders', 'orders'])).resolves.toBeUndefined();
});
