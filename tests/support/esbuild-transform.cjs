// Jest compiles each TypeScript file with esbuild when it loads it, so a test never runs stale output. `npm run mutants`
// names a file and a text that is to be replaced in it, as the global `mutant`. `npm run mutants:generated` names a
// folder whose files replace those of the project, as the global `instrumented`.
const { createHash } = require('node:crypto');
const { existsSync, readFileSync } = require('node:fs');
const { join, relative } = require('node:path');
const { transformSync } = require('esbuild');

const ownText = readFileSync(__filename);

// Globals are slow in Jest's sandbox. jest/runtime.cjs binds the others; these two can only be hidden in a function.
const banner = `'use strict'; var Infinity = 1 / 0, NaN = 0 / 0;`;

// esbuild exports each name through two getters, which V8 cannot inline. Once a module has run, its importers get plain
// properties instead. Only a name that an import cycle has not yet defined keeps its getter. An `export let` would be
// copied too, so a module that has one is left as it is.
const footer = `if (module.exports.__esModule) module.exports = (${(live) => {
  const plain = Object.defineProperty({}, '__esModule', { value: true });
  for (const name of Object.keys(live)) {
    let value;
    try {
      value = live[name];
    } catch {}
    const property = value === undefined ? { get: () => live[name] } : { value };
    Object.defineProperty(plain, name, { enumerable: true, ...property });
  }
  return plain;
}})(module.exports);`;
const hasMutableExport = (source) => /^export (let|var) /m.test(source);

function mutated(source, path, { config }) {
  const { instrumented, mutant } = config.globals;
  const replacement = instrumented && join(instrumented, relative(config.rootDir, path));
  if (replacement && existsSync(replacement)) return readFileSync(replacement, 'utf8');
  if (mutant === undefined || path !== join(config.rootDir, mutant.file)) return source;
  return source.replace(mutant.find, () => mutant.replace);
}

module.exports = {
  // Jest stores its coverage counters under this key too. Its other settings are left out: they change nothing here, and
  // a mutant must not compile all files again.
  getCacheKey(source, path, options) {
    return createHash('sha1').update(ownText).update(`\0${path}\0${options.instrument}\0`).update(mutated(source, path, options)).digest('hex');
  },
  process(source, path, options) {
    const { code, map } = transformSync(mutated(source, path, options), {
      loader: 'ts', format: 'cjs', target: 'node26', sourcefile: path, sourcemap: 'external', sourcesContent: true, banner,
      footer: hasMutableExport(source) ? '' : footer,
      // As in the build. Jest has no import() of its own.
      supported: { 'dynamic-import': false },
    });
    return { code, map };
  },
};
