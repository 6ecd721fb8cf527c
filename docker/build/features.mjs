// Optional features are bundles that the others load with `import()`. A feature contains the modules that only it needs.
// It borrows the others from its loader, so that their classes and state exist once; the loader runs them only when it
// lends them. The loader gets a feature from `require('bundle:FILE')`, which the package and the single executable each
// resolve in their own way.
import { existsSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { buildPage } from './page.mjs';
import { PROCESSES } from './processes.mjs';

const FORMATS = {
  avro: 'src/schema/avro/index.ts',
  protobuf: 'src/schema/protobuf/index.ts',
  'json-schema': 'src/schema/json-schema/index.ts',
};
const OPTIONS = {
  // First, because the others may contain handlers, which load it.
  'old-formats': 'src/old-formats/converter.ts',
  apis: 'src/services/in-broker/apis.ts',
  standalone: 'src/services/standalone/standalone.ts',
  console: 'src/services/console/server/console.ts',
  'kafka-dir': 'src/migration/kafka-dir/bundle/kafka-dir.ts',
  mirror: 'src/migration/mirror/mirror.ts',
  demo: 'src/demo/demo.ts',
};
const S3 = 'src/data-dir/s3/s3.ts';
/** The bundles that load the options. */
export const LOADERS = {
  start: 'src/cli/start/start.ts',
  embedded: 'src/embedded.ts',
  commands: 'src/cli/commands/commands.ts',
};

/** Limits the source that the broker's bundle holds only to lend it, because every start reads that bundle. */
const LENT_SIZE_BYTES_MAX = 192 * 1024;

/** Where an import of a project file leads, relative to the root; null for other imports. */
function sourceOf(root, { path, resolveDir }) {
  const base = relative(root, resolve(resolveDir, path)).replaceAll('\\', '/');
  if (base.includes('node_modules/')) return null;
  return [`${base}.ts`, `${base}/index.ts`].find((file) => existsSync(join(root, file))) ?? null;
}

/**
 * Replaces the import of a feature by a module that loads its bundle and lends it what it borrows.
 *
 * @param features  By entry file.
 */
const linkFeatures = (root, features) => ({
  name: 'link-features',
  setup({ onLoad, onResolve }) {
    // Only these names can lead to a feature; a callback for every import would slow the build.
    onResolve(
      {
        filter:
          /^\..*\/(?:apis|console|converter|demo|standalone|kafka-dir|mirror|s3|avro|protobuf|json-schema|index)$/,
      },
      (request) => {
        const source = sourceOf(root, request);
        if (!features.has(source) || request.kind === 'entry-point') return null;
        if (request.kind === 'dynamic-import') return { path: source, namespace: 'feature' };
        return { errors: [{ text: `${source} is a bundle of its own: load it with import()` }] };
      },
    );
    onLoad({ filter: /^/, namespace: 'feature' }, ({ path }) => {
      const { name, borrowed } = features.get(path);
      const files = [...borrowed];
      const lent = files.map(([file, names], at) => {
        const members = names === null ? `m${at}` : `{ ${[...names].map((one) => `${one}: m${at}.${one}`)} }`;
        return `'${file}': ${members}`;
      });
      const imports = files.map(([file], at) => `import * as m${at} from './${file.replace(/\.ts$/, '')}';`);
      const contents = `${imports.join('\n')}\nmodule.exports = require('bundle:${name}.js')({ ${lent} });`;
      return { contents, resolveDir: root };
    });
  },
});

/** By file, the names that a bundle uses; null for all. Naming them lets the loader drop unused exports. */
function borrowedBy(code) {
  const used = new Map();
  for (const [, variable, name] of code.matchAll(/\b(import_\w+)\.([\w$]+)/g))
    used.set(variable, (used.get(variable) ?? new Set()).add(name));
  const borrowed = new Map();
  for (const [, variable, file] of code.matchAll(/(?:\b(import_\w+) = )?require\("borrowed:([^"]+)"\)/g)) {
    const isWhole = variable === undefined || borrowed.get(file) === null;
    borrowed.set(
      file,
      isWhole ? null : new Set([...(borrowed.get(file) ?? []), ...(used.get(variable) ?? [])]),
    );
  }
  return borrowed;
}

/** Builds a feature as a function from the borrowed modules to its exports. */
async function buildFeature(name, entry, isBorrowed, options) {
  const borrow = {
    name: 'borrow',
    setup({ onResolve }) {
      onResolve({ filter: /^\./ }, (request) => {
        const source = sourceOf(options.absWorkingDir, request);
        const isOwn = source === null || options.inject.includes(source) || !isBorrowed(source);
        return isOwn ? null : { path: `borrowed:${source}`, external: true };
      });
    },
  };
  const result = await build({
    ...options,
    entryPoints: { [name]: entry },
    packages: 'bundle',
    write: false,
    metafile: true,
    // V8 compiles a function in parentheses at once. Any other it would parse a second time when it is called.
    banner: { js: "'use strict'; module.exports = (function (borrowed) { const module = {};" },
    footer: { js: 'return module.exports; });' },
    plugins: [...options.plugins, borrow],
  });
  const output = result.outputFiles.find(({ path }) => path.endsWith('.js'));
  const { text } = output;
  output.contents = Buffer.from(text.replace(/require\("borrowed:([^"]+)"\)/g, 'borrowed["$1"]'));
  return { name, borrowed: borrowedBy(text), result };
}

/** The source files that two bundles of one process need. A schema format counts as a part of its loader. */
async function sharedModules({ absWorkingDir, outdir }) {
  const entryPoints = { ...LOADERS, ...OPTIONS };
  const { metafile } = await build({
    absWorkingDir,
    entryPoints,
    outdir,
    bundle: true,
    // Only the import graph is needed, and with splitting each file is printed once.
    splitting: true,
    format: 'esm',
    platform: 'node',
    packages: 'external',
    write: false,
    metafile: true,
    logLevel: 'error',
  });
  const separate = [...Object.values(OPTIONS), S3];
  const modulesOf = (name) => {
    const files = new Set([entryPoints[name]]);
    for (const file of files)
      for (const { external, path } of metafile.inputs[file].imports)
        if (!external && !separate.includes(path)) files.add(path);
    return files;
  };
  const shared = new Set();
  for (const names of Object.values(PROCESSES)) {
    const seen = new Set();
    for (const name of names.filter((each) => each in entryPoints))
      for (const file of modulesOf(name)) (seen.has(file) ? shared : seen).add(file);
  }
  const ofBroker = modulesOf('start');
  const lent = [...shared].filter((file) => !ofBroker.has(file));
  const sizeBytes = lent.reduce((sum, file) => sum + metafile.inputs[file].bytes, 0);
  if (sizeBytes > LENT_SIZE_BYTES_MAX)
    throw new Error(
      `Optional features share ${sizeBytes} bytes of source, and the limit is ${LENT_SIZE_BYTES_MAX}: ${lent.join(', ')}`,
    );
  return shared;
}

/** See features.d.mts. */
export async function buildFeatures(shared) {
  const root = shared.absWorkingDir;
  const features = new Map();
  const plugin = linkFeatures(root, features);
  const options = { ...shared, plugins: [...shared.plugins, plugin] };
  const buildFormat = async ([name, entry]) => {
    const isBorrowed = (file) => !file.startsWith(`${dirname(entry)}/`);
    features.set(entry, await buildFeature(name, entry, isBorrowed, options));
  };
  const [borrowed] = await Promise.all([sharedModules(shared), ...Object.entries(FORMATS).map(buildFormat)]);
  for (const [name, entry] of Object.entries(OPTIONS))
    features.set(entry, await buildFeature(name, entry, (file) => borrowed.has(file), options));
  features.set(
    S3,
    await buildFeature('s3', S3, () => false, {
      ...options,
      minify: true,
      keepNames: true,
      sourcemap: false,
      mainFields: ['module', 'main'],
    }),
  );
  const results = [...features.values()].map(({ result }) => result);
  return { plugin, results: [...results, await buildPage(shared)] };
}
