// Builds the package: `node docker/build.mjs [code] [types] [cache] [--outdir DIR]`. Without a step name it runs
// all three. Plain JavaScript, so that it needs nothing compiled first.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import module from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '..');
const require = module.createRequire(import.meta.url);

/** Each bundle with its source. They are separate so that, for instance, a health check does not load the broker. */
const BUNDLES = {
  pyralog: 'src/main.ts',
  start: 'src/cli/start/start.ts',
  index: 'src/embedded.ts',
  'commands/commands': 'src/cli/commands/commands.ts',
  'kafka-tools/tools': 'src/cli/kafka-tools/tools.ts',
  codecs: 'protocol/batch/codecs-thread.ts',
};

const CACHE_TIMEOUT_MS = 30_000;

const common = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node20',
  format: 'cjs',
  packages: 'external',
  logLevel: 'warning',
};

/** Makes `src/main.ts` load the other bundles on demand instead of containing them. */
const linkBundles = {
  name: 'link-bundles',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/cli\// }, ({ path, importer }) => {
      if (importer !== join(root, BUNDLES.pyralog)) return null;
      const name = Object.keys(BUNDLES).find((each) => BUNDLES[each] === `src/${path.slice(2)}.ts`);
      return name === undefined ? null : { path: `./${name}`, external: true };
    });
  },
};

async function buildCode(outdir) {
  await build({
    ...common,
    entryPoints: BUNDLES,
    outdir,
    inject: ['src/host/node/globals.ts'],
    supported: { 'dynamic-import': false },
    sourcemap: true,
    sourcesContent: false,
    plugins: [linkBundles],
  });
}

function buildTypes(outdir) {
  const tsc = join(dirname(require.resolve('typescript/package.json')), 'bin/tsc');
  const args = [tsc, '-p', join(root, 'tsconfig.types.json'), '--outDir', join(outdir, 'types')];
  const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
  if (status !== 0) throw new Error('tsc could not write the type declarations');
}

/** Node 22.1 and newer have a compile cache of their own. A missing cache only slows the start, so it is no error. */
async function buildCodeCache(outdir) {
  if ('enableCompileCache' in module) return;
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-build-'));
  try {
    const outfile = join(directory, 'write-code-cache.cjs');
    await build({ ...common, entryPoints: ['docker/write-code-cache.ts'], outfile });
    const args = [outfile, join(outdir, 'start.js'), join(directory, 'data')];
    const options = { encoding: 'utf8', timeout: CACHE_TIMEOUT_MS };
    const { status, stdout, stderr } = spawnSync(process.execPath, args, options);
    if (status !== 0) console.warn(`Could not write the code cache for start.js:\n${stdout}${stderr}`);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

const steps = { code: buildCode, types: buildTypes, cache: buildCodeCache };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { outdir: { type: 'string' } },
});
const unknown = positionals.find((name) => !Object.hasOwn(steps, name));
if (unknown !== undefined) {
  console.error(`Unknown build step "${unknown}". The steps are ${Object.keys(steps).join(', ')}.`);
  process.exit(2);
}
for (const [name, step] of Object.entries(steps)) {
  if (positionals.length === 0 || positionals.includes(name))
    await step(resolve(values.outdir ?? join(root, 'dist')));
}
