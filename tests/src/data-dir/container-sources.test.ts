import { resolve } from 'node:path';
import { containerSources } from '../../../src/data-dir/container-sources';

test('an empty variable is kept, and an unset one is not', () => {
  expect([...containerSources({ EMPTY: '', UNSET: undefined }).variables]).toEqual([['EMPTY', '']]);
});

test.each([
  ['a folder, which an engine mounts in place of a missing file', 'docker'],
  ['a path below a file', 'package.json/identity'],
  ['a missing file', 'docker/missing'],
])('%s is no file', (_what, path) => {
  expect(containerSources({}).file(resolve(path))).toBeNull();
});
