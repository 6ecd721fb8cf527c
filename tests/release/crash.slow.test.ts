import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { version } from '../../src/version';
import { makePackageFolder } from '../support/package-folder';

const trace = (input: string) =>
  spawnSync(process.execPath, ['docker/build/trace.mjs'], { input, encoding: 'utf8' });

test.each([
  ['an uncaught exception', 'setImmediate(() => { throw error; })'],
  ['an unhandled rejection', 'Promise.reject(error)'],
  ['a failed assertion during the start', "throw Object.assign(error, { code: 'ERR_ASSERTION' })"],
])('%s in the package names the version, and can be traced to the source', (_, fail) => {
  const folder = makePackageFolder({ types: false });
  const fault = folder.write(
    'fault.cjs',
    `require('node:net').Server.prototype.listen = () => { const error = new Error('injected'); ${fail}; };`,
  );
  const args = ['-r', fault, folder.program[1]!, 'start', '--memory', '--port', '0', '--ready-json'];
  const { status, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8', timeout: 60_000 });
  expect(status).toBe(1);
  expect(stderr).toContain(`Pyralog ${version} (Node ${process.version}`);
  expect(stderr).toContain('Please report');

  const [, file, line] = /(src\/\S+\.ts):(\d+)/.exec(trace(stderr).stdout)!;
  expect(readFileSync(file!, 'utf8').split('\n')[Number(line) - 1]).toContain('.listen(');
});

test('the positions of another package are not traced', () => {
  const input = 'at load (/app/node_modules/snappy/index.js:900:3)';
  expect(trace(input)).toMatchObject({ status: 1, stdout: input });
});
