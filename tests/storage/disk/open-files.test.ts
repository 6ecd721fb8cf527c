import childProcess from 'node:child_process';
import { openFilesMax } from '../../../storage/disk/open-files';

afterEach(() => jest.restoreAllMocks());

test.each([
  ['256\n', 256],
  ['9000\n', 808],
  ['1048575\n', 2048],
  ['unlimited\n', 2048],
  ['', 256],
])('on macOS, `ulimit -n` of %j allows %d open files', (printed, count) => {
  jest.spyOn(childProcess, 'execFileSync').mockReturnValue(printed);
  expect(openFilesMax('darwin')).toBe(count);
});
