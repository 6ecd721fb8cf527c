// Optional features are bundles that the others load with `import()`. A feature borrows the modules that its loader has,
// so that their classes and state exist once, and contains all others. The loader gets it from `require('bundle:FILE')`,
// which the package and the single executable each resolve in their own way.
import { existsSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { build } from 'esbuild';
import { buildPage } from './page.mjs';

const FORMATS = {
  avro: 'src/schema/avro/index.ts',
  protobuf: 'src/schema/protobuf/index.ts',
  'json-schema': 'src/schema/json-schema/index.ts',
};
const APIS = 'src/apis/apis.ts';
const STANDALONE = 'src/standalone/standalone.ts';
const CONSOLE = 'src/console/console.ts';
const KAFKA_DIR = 'src/kafka-dir/bundle/kafka-dir.ts';
const MIRROR = 'src/mirror/mirror.ts';
const S3 = 'src/object-store/s3.ts';
const BROKER = 'src/cli/start/start.ts';

/** Where an import of a project file leads, relative to the root; null for other imports. */
function sourceOf(root, { path, resolveDir }) {
  const base = relative(root, resolve(resolveDir, path)).replaceAll('\\', '/');
  if (base.includes('node_modules/')) return null;
  return [`${base}.ts`, `${base}/index.ts`].find((file) => existsSync(join(root, file))) ?? null;
}

/** An expression that loads a feature, and the imports that it needs. Their names start with `prefix`. */
function loaderOf({ name, borrowed }, prefix) {
  const files = [...borrowed];
  const lent = files.map(([file, names], at) => {
    const module = `${prefix}${at}`;
    const members = names === null ? module : `{ ${[...names].map((one) => `${one}: ${module}.${one}`)} }`;
    return `'${file}': ${members}`;
  });
  return {
    imports: files.map(([file], at) => `import * as ${prefix}${at} from './${file}';`),
    expression: `require('bundle:${name}.js')({ ${lent} })`,
  };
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
      { filter: /^\..*\/(?:apis|console|standalone|kafka-dir|mirror|s3|avro|protobuf|json-schema|index)$/ },
      (request) => {
        const source = sourceOf(root, request);
        if (!features.has(source) || request.kind === 'entry-point') return null;
        if (request.kind === 'dynamic-import') return { path: source, namespace: 'feature' };
        return { errors: [{ text: `${source} is a bundle of its own: load it with import()` }] };
      },
    );
    onLoad({ filter: /^/, namespace: 'feature' }, ({ path }) => {
      const { imports, expression } = loaderOf(features.get(path), 'm');
      return { contents: `${imports.join('\n')}\nmodule.exports = ${expression};`, resolveDir: root };
    });
  },
});

/**
 * For a bundle that runs a broker. esbuild wraps each module that an `import()` can reach in an initializer, whose
 * assignments keep V8 from treating the module's classes and tables as constants. So `import()` here only looks up a
 * loader, and the entry imports what the loaders need.
 *
 * @param targets  The source files that the bundle loads with `import()`.
 */
const linkStatically = (root, features, entry, targets) => ({
  name: 'link-statically',
  setup({ onLoad, onResolve }) {
    onResolve({ filter: /^loaders:/ }, ({ path }) => ({ path, namespace: 'loaders' }));
    onResolve({ filter: /^\./ }, (request) => {
      const source = request.kind === 'dynamic-import' ? sourceOf(root, request) : null;
      return source === null ? null : { path: source, namespace: 'loaders' };
    });
    onLoad({ filter: /\.ts$/, namespace: 'file' }, ({ path }) =>
      path === join(root, entry)
        ? { contents: `${readFileSync(path, 'utf8')}\nimport 'loaders:all';`, loader: 'ts' }
        : null,
    );
    onLoad({ filter: /^/, namespace: 'loaders' }, ({ path }) => {
      if (path === 'loaders:table') return { contents: 'export const loaders = {};' };
      const table = "import { loaders } from 'loaders:table';";
      if (path !== 'loaders:all') return { contents: `${table} module.exports = loaders['${path}']();` };
      const lines = targets.flatMap((target, at) => {
        const { imports, expression } = features.has(target)
          ? loaderOf(features.get(target), `m${at}_`)
          : { imports: [`import * as m${at} from './${target}';`], expression: `m${at}` };
        return [...imports, `loaders['${target}'] = () => ${expression};`];
      });
      return { contents: [table, ...lines].join('\n'), resolveDir: root };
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
    banner: { js: "'use strict'; module.exports = (borrowed) => { const module = {};" },
    footer: { js: 'return module.exports; };' },
    plugins: [...options.plugins, borrow],
  });
  const output = result.outputFiles.find(({ path }) => path.endsWith('.js'));
  const { text } = output;
  output.contents = Buffer.from(text.replace(/require\("borrowed:([^"]+)"\)/g, 'borrowed["$1"]'));
  return { name, borrowed: borrowedBy(text), result };
}

/** The source files of a bundle with their imports, without those of features. */
async function inputsOf(root, entryPoint) {
  const empty = [APIS, CONSOLE, STANDALONE, KAFKA_DIR, MIRROR, ...Object.values(FORMATS)].map((entry) => [
    entry,
    { name: '', borrowed: [] },
  ]);
  const { metafile } = await build({
    absWorkingDir: root,
    entryPoints: [entryPoint],
    bundle: true,
    platform: 'node',
    packages: 'external',
    write: false,
    metafile: true,
    plugins: [linkFeatures(root, new Map(empty))],
  });
  return metafile.inputs;
}

/** The source files that these inputs load with `import()`. */
function targetsOf(inputs) {
  const imports = Object.values(inputs).flatMap(({ imports }) => imports);
  const loaded = imports.filter(({ external, kind }) => kind === 'dynamic-import' && !external);
  return [...new Set(loaded.map(({ path }) => path.replace(/^feature:/, '')))].sort();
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
  const [inputs] = await Promise.all([inputsOf(root, BROKER), ...Object.entries(FORMATS).map(buildFormat)]);
  const ofBroker = new Set(Object.keys(inputs));
  features.set(APIS, await buildFeature('apis', APIS, (file) => ofBroker.has(file), options));
  features.set(
    STANDALONE,
    await buildFeature('standalone', STANDALONE, (file) => ofBroker.has(file), options),
  );
  features.set(CONSOLE, await buildFeature('console', CONSOLE, (file) => ofBroker.has(file), options));
  features.set(MIRROR, await buildFeature('mirror', MIRROR, (file) => ofBroker.has(file), options));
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
  features.set(KAFKA_DIR, await buildFeature('kafka-dir', KAFKA_DIR, (file) => ofBroker.has(file), options));
  const results = [...features.values()].map(({ result }) => result);
  const brokerPlugin = async (entry) =>
    linkStatically(root, features, entry, targetsOf(entry === BROKER ? inputs : await inputsOf(root, entry)));
  return { plugin, brokerPlugin, results: [...results, await buildPage(shared)] };
}
