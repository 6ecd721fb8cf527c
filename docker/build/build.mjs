// Builds the package: `node docker/build/build.mjs [code] [types] [--outdir DIR]`. Without a step name it runs
// both. Plain JavaScript, so that it needs nothing compiled first.
//
// A running broker loads bundles on demand, and several builds may run at once. So unchanged files are left alone,
// and changed ones are replaced atomically.
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import module from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { build } from 'esbuild';
import { buildFeatures, LOADERS } from './features.mjs';
import { lazyStringWidth } from './lazy-width.mjs';
import { billOfMaterials, librariesOf, licensesOf, PACKAGE_FOLDER } from './libraries.mjs';
import { checkClasses, contentsOf } from './processes.mjs';
import { stampOf } from './stamp.cjs';

const root = resolve(dirname(fileURLToPath(import.meta.url)), '../..');
const require = module.createRequire(import.meta.url);

/** Each bundle with its source. They are separate so that, for instance, a health check does not load the broker. */
const BUNDLES = {
  pyralog: 'src/main.ts',
  start: LOADERS.start,
  index: 'src/index.ts',
  embedded: LOADERS.embedded,
  'commands/commands': LOADERS.commands,
  'kafka-tools/tools': 'src/cli/kafka-tools/tools.ts',
  codecs: 'protocol/batch/codecs-thread.ts',
  'key-store-thread': 'src/launch/key-store-thread.ts',
  'schema-thread': 'src/services/in-broker/schema-thread.ts',
};

/**
 * Bundles of the libraries that have dependencies of their own. An installation would resolve those anew, to versions
 * that we have not tested.
 */
const LIBRARIES = {
  yargs: ['yargs'],
  pretty: ['pino-pretty'],
  asn1: ['asn1js', '@peculiar/asn1-schema', '@peculiar/asn1-x509'],
};

const GLOBALS = 'src/host/node/globals.ts';

const common = {
  absWorkingDir: root,
  bundle: true,
  platform: 'node',
  target: 'node26',
  format: 'cjs',
  packages: 'external',
  logLevel: 'warning',
};

/** Makes the two entry points load the other bundles on demand instead of containing them. */
const linkBundles = {
  name: 'link-bundles',
  setup({ onResolve }) {
    onResolve({ filter: /^\.\/(?:cli\/|embedded$)/ }, ({ path, importer }) => {
      if (![BUNDLES.pyralog, BUNDLES.index].some((file) => importer === join(root, file))) return null;
      const name = Object.keys(BUNDLES).find((each) => BUNDLES[each] === `src/${path.slice(2)}.ts`);
      return name === undefined ? null : { path: `./${name}`, external: true };
    });
  },
};

/** Makes the other bundles load `jose` from the one that `bundleJose` writes. */
const linkJose = {
  name: 'link-jose',
  setup({ onResolve }) {
    onResolve({ filter: /^jose$/ }, () => ({ path: './jose.js', external: true }));
  },
};

/** Makes the other bundles load each of the `LIBRARIES` from its bundle. */
const linkLibraries = {
  name: 'link-libraries',
  setup({ onLoad, onResolve }) {
    for (const [bundle, names] of Object.entries(LIBRARIES)) {
      const namespace = `library-${bundle}`;
      onResolve({ filter: new RegExp(`^(?:${names.join('|')})$`) }, ({ path }) => ({
        path: `${path}.js`,
        namespace,
        pluginData: path,
      }));
      onLoad({ filter: /^/, namespace }, ({ pluginData }) => ({
        contents: `module.exports = require('bundle:${bundle}.js')['${pluginData}']();`,
      }));
    }
  },
};

/** The bundle exports a function for each library, which loads it. */
function bundleLibraries(outdir, [bundle, names]) {
  const contents = names.map((name) => `exports['${name}'] = () => require('${name}');`).join('\n');
  return build({
    ...common,
    packages: 'bundle',
    write: false,
    metafile: true,
    stdin: { contents, resolveDir: root },
    outfile: join(outdir, `${bundle}.js`),
    inject: [GLOBALS, 'docker/build/import-meta.mjs'],
    plugins: [lazyStringWidth],
  });
}

/**
 * Puts pino and its dependencies into the bundles: loading their 30 files takes a tenth of the startup time. Of diff, the
 * commands need too little for a dependency.
 */
const inlineLibraries = {
  name: 'inline-libraries',
  setup({ onResolve }) {
    onResolve({ filter: /^[^.]/ }, ({ path, importer }) => {
      const isInlined =
        /^(?:pino$|diff\/)/.test(path) ||
        (PACKAGE_FOLDER.test(relative(root, importer)) && !module.isBuiltin(path));
      return isInlined ? { path: module.createRequire(importer).resolve(path) } : null;
    });
  },
};

/**
 * jose is an ES module, which Jest cannot `require`, so the package has a CommonJS copy.
 * The banner supplies the globals that test environments such as jsdom lack.
 */
function bundleJose(outdir) {
  const license = readFileSync(join(dirname(require.resolve('jose/package.json')), 'LICENSE.md'), 'utf8');
  const banner = `/*! jose\n${license}*/
'use strict';
const { atob } = require('node:buffer');
const { webcrypto: crypto } = require('node:crypto');
const { TextDecoder, TextEncoder } = require('node:util');`;
  return build({
    ...common,
    packages: 'bundle',
    write: false,
    metafile: true,
    stdin: {
      contents: "export { decodeJwt, decodeProtectedHeader, errors, jwtVerify, UnsecuredJWT } from 'jose';",
      resolveDir: root,
    },
    outfile: join(outdir, 'jose.js'),
    inject: [GLOBALS],
    banner: { js: banner },
  });
}

function writeIfChanged(path, contents) {
  if (existsSync(path) && readFileSync(path).equals(contents)) return;
  mkdirSync(dirname(path), { recursive: true });
  const temporary = `${path}.${process.pid}.tmp`;
  const isProgram = contents.toString('latin1', 0, 2) === '#!';
  try {
    writeFileSync(temporary, contents, { mode: isProgram ? 0o777 : 0o666 });
    renameSync(temporary, path);
  } finally {
    rmSync(temporary, { force: true });
  }
}

async function withTemporaryDirectory(use) {
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-build-'));
  try {
    await use(directory);
  } finally {
    rmSync(directory, { recursive: true, force: true });
  }
}

async function buildCode(outdir) {
  const stamp = outdir === join(root, 'dist') ? stampOf(root) : null;
  const options = {
    ...common,
    write: false,
    metafile: true,
    outdir,
    inject: [GLOBALS],
    supported: { 'dynamic-import': false },
    sourcemap: true,
    sourcesContent: false,
  };
  // A feature contains the devDependencies that it imports.
  const external = ['bundle:*', ...Object.keys(require('../../package.json').dependencies)];
  const features = await buildFeatures({ ...options, external, plugins: [linkJose, linkLibraries] });
  const plugins = [linkJose, linkLibraries, features.plugin, linkBundles, inlineLibraries];
  const results = [
    await build({ ...options, entryPoints: BUNDLES, external: ['bundle:*'], plugins }),
    ...features.results,
    await bundleJose(outdir),
    ...(await Promise.all(Object.entries(LIBRARIES).map((each) => bundleLibraries(outdir, each)))),
  ];
  const bundles = contentsOf(root, results);
  checkClasses(bundles);
  for (const { path, contents } of results.flatMap((one) => one.outputFiles)) {
    const toRoot = dirname(path) === outdir ? '.' : '..';
    const text = Buffer.from(contents).toString().replaceAll('require("bundle:', `require("${toRoot}/`);
    writeIfChanged(path, Buffer.from(text));
  }
  const libraries = librariesOf(root, [...bundles.values()].flatMap(Object.keys));
  // Every artifact carries this file, and with it the notice.
  const notice = readFileSync(join(root, 'NOTICE'), 'utf8');
  writeIfChanged(join(outdir, 'licenses.txt'), Buffer.from(`${notice}\n\n${licensesOf(libraries)}`));
  writeIfChanged(join(outdir, 'sbom.cdx.json'), Buffer.from(billOfMaterials(root, libraries)));
  stamp?.write();
}

async function buildTypes(outdir) {
  const tsc = join(dirname(require.resolve('typescript/package.json')), 'bin/tsc');
  await withTemporaryDirectory((directory) => {
    const args = [tsc, '-p', join(root, 'tsconfig.types.json'), '--outDir', directory];
    const { status } = spawnSync(process.execPath, args, { stdio: 'inherit' });
    if (status !== 0) throw new Error('tsc could not write the type declarations');
    for (const name of readdirSync(directory, { recursive: true })) {
      if (name.endsWith('.d.ts'))
        writeIfChanged(join(outdir, 'types', name), readFileSync(join(directory, name)));
    }
  });
}

const steps = { code: buildCode, types: buildTypes };

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: { outdir: { type: 'string' } },
});
const unknown = positionals.find((name) => !Object.hasOwn(steps, name));
if (unknown !== undefined) {
  console.error(`Unknown build step "${unknown}". The steps are ${Object.keys(steps).join(', ')}.`);
  process.exit(2);
}
const outdir = resolve(values.outdir ?? join(root, 'dist'));

// `npx pyralog` links the checkout into npm's cache, and npm runs `prepare` for every link. An existing build is used
// as it is. `prepare` must call this file directly: `npm run` would overwrite both variables.
const isNpxLink = process.env.npm_command === 'exec' && process.env.npm_lifecycle_event === 'prepare';
if (isNpxLink && existsSync(join(outdir, 'pyralog.js'))) process.exit(0);

// `npm start` begins with `exec`, so that a POSIX shell does not swallow signals. cmd.exe has no such command.
if (process.platform === 'win32')
  writeIfChanged(join(root, 'node_modules/.bin/exec.cmd'), Buffer.from('@%*\r\n'));

for (const [name, step] of Object.entries(steps)) {
  if (positionals.length === 0 || positionals.includes(name)) await step(outdir);
}
