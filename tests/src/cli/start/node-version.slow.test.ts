import { spawnSync } from 'node:child_process';
import { resolve } from 'node:path';
import manifest from '../../../../package.json';
import { nodeVersionProblem } from '../../../../src/cli/start/node-version';

const major = Number(manifest.engines.node.slice('>='.length));
const refusal = `Pyralog needs Node ${major} or newer, but this is Node 24.1.0.`;

test.each([
  [{ node: `${major}.0.0` }, true],
  [{ node: '100.0.0' }, true],
  [{ node: `${major - 1}.9.0` }, false],
  [{ node: '24.3.0', bun: '1.3.0' }, true],
  [{ node: '24.2.0', deno: '2.5.0' }, true],
])('%j is supported: %s', (versions, isSupported) => {
  expect(nodeVersionProblem(versions) === null).toBe(isSupported);
});

test.each([
  ['pyralog.js', `pyralog: ${refusal}\n`],
  ['index.js', expect.stringContaining(`Error: ${refusal}`)],
])('%s names the cause on an older Node', (bundle, stderr) => {
  const program = `Object.defineProperty(process.versions, 'node', { value: '24.1.0' });
    require(${JSON.stringify(resolve('dist', bundle))});`;
  const result = spawnSync(process.execPath, ['-e', program], { encoding: 'utf8' });
  expect(result).toMatchObject({ status: 1, stdout: '', stderr });
});
