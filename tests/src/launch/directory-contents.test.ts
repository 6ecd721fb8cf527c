import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { storeDirectory } from '../../../src/data-dir/location';
import { hasClusterId } from '../../../src/launch/directory-contents';
import { encodeIdentity } from '../../../storage/format/identity';

const root = mkdtempSync(join(tmpdir(), 'directory-contents-'));
afterAll(() => rmSync(root, { recursive: true }));

const identityOf = (clusterId: string): Buffer => encodeIdentity({ clusterId, nodeId: 1, incarnation: 'a' });

test.each<[string, boolean, Record<string, Buffer | string>]>([
  ['is empty', false, {}],
  ['waits for other voters', false, { identity: identityOf('') }],
  ['has joined a cluster', true, { identity: identityOf(''), cluster: '' }],
  ['was created with one', true, { identity: identityOf('c') }],
  ['is damaged', true, { identity: 'damaged' }],
])('a directory that %s has a cluster id: %s', (name, expected, files) => {
  const directory = join(root, name);
  const store = storeDirectory(directory);
  mkdirSync(store, { recursive: true });
  for (const [file, content] of Object.entries(files)) writeFileSync(join(store, file), content);
  expect(hasClusterId(directory)).toBe(expected);
});
