import { chmodSync, mkdirSync, mkdtempSync, realpathSync, rmdirSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isPrivate, privateFolder } from '../../../../src/cli/start/private-folder';

const [ROOT, USER, OTHER] = [0, 1000, 1001];
const entry = (uid: number, mode: number) => ({ uid, mode, isDirectory: () => true });

test.each([
  ['in /tmp', entry(USER, 0o700), entry(ROOT, 0o1777), true],
  ["in the user's directory", entry(USER, 0o700), entry(USER, 0o755), true],
  ['that another user has created', entry(OTHER, 0o700), entry(ROOT, 0o1777), false],
  ['that its group may enter', entry(USER, 0o710), entry(ROOT, 0o1777), false],
  ["in another user's directory", entry(USER, 0o700), entry(OTHER, 0o755), false],
  ['that a group may rename', entry(USER, 0o700), entry(ROOT, 0o775), false],
  ['that others may rename', entry(USER, 0o700), entry(ROOT, 0o757), false],
])('a folder %s', (_, folder, parent, expected) => {
  expect(isPrivate(folder, [parent, entry(ROOT, 0o755)], USER)).toBe(expected);
});

(process.platform === 'win32' ? test.skip : test)('the real folder and all its ancestors are checked', () => {
  const outer = mkdtempSync('/tmp/pyralog-');
  const parent = join(outer, 'parent');
  expect(privateFolder(parent)).toBeNull();
  mkdirSync(parent, 0o700);
  const folder = privateFolder(parent)!;
  expect(privateFolder(parent)).toContain('/parent/pyralog-code-cache-');
  chmodSync(outer, 0o777);
  expect(privateFolder(parent)).toBeNull();
  chmodSync(outer, 0o700);
  rmdirSync(folder);
  symlinkSync(outer, folder);
  expect(privateFolder(parent)).toBeNull();
  rmSync(outer, { recursive: true });
});

test("without user ids, as on Windows, the folder is in the user's profile or nowhere", () => {
  const profile = realpathSync.native(mkdtempSync(join(tmpdir(), 'pyralog-')));
  const { env, geteuid } = process;
  const folderWith = (path: string) => {
    Object.assign(process, { env: { LOCALAPPDATA: path }, geteuid: undefined });
    return privateFolder(join(profile, 'temporary'));
  };
  try {
    expect([profile, ''].map(folderWith)).toEqual([join(profile, 'pyralog-code-cache-user'), null]);
  } finally {
    Object.assign(process, { env, geteuid });
    rmSync(profile, { recursive: true });
  }
});
