// Runs a TypeScript program of the tests: `node tests/support/run.cjs FILE ARGUMENTS...`. It compiles the program
// each time, so that no stale output runs.
const { buildSync } = require('esbuild');
const { basename, resolve } = require('node:path');

const [file, ...programArguments] = process.argv.slice(2);
const outfile = resolve('node_modules/.cache/pyralog', `${basename(file, '.ts')}-${process.pid}.cjs`);
buildSync({
  entryPoints: [file], outfile, bundle: true, platform: 'node', target: 'node26', format: 'cjs', packages: 'external',
  sourcemap: 'inline', logLevel: 'warning',
});
process.once('exit', () => require('node:fs').rmSync(outfile, { force: true }));
process.setSourceMapsEnabled(true);
// See `setFastApiCalls`.
require('node:v8').setFlagsFromString('--no-turbo-fast-api-calls');
process.argv = [process.argv[0], resolve(file), ...programArguments];
require(outfile);
