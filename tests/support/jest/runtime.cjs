// Jest's module loader, made cheaper. Each test file still evaluates every module anew in its own context, so no
// state is shared. What a worker keeps between files is the compiled code and the resolved paths.
// This uses `executor`, `transformCache` and `_resolution`, which are private to Jest: check them on an upgrade.
const { Script, runInContext } = require('node:vm');
const { default: JestRuntime } = require('jest-runtime');

// See `setFastApiCalls`.
require('node:v8').setFlagsFromString('--no-turbo-fast-api-calls');

/**
 * In Jest's sandbox each use of a global is a call into C++ and through a proxy, which V8 cannot optimise. Constants
 * of the same names hide them from all code in the context. Globals that fake timers replace must not be listed.
 */
const GLOBALS = [
  'Array', 'ArrayBuffer', 'BigInt', 'BigInt64Array', 'Boolean', 'Buffer', 'DataView', 'Error', 'Float64Array',
  'Function', 'Int32Array', 'JSON', 'Map', 'Math', 'Number', 'Object', 'Promise', 'Reflect', 'RegExp', 'Set', 'String',
  'Symbol', 'Uint8Array', 'Uint16Array', 'Uint32Array', 'WeakMap', 'WeakSet', 'globalThis',
];
const bindGlobals = `const { ${GLOBALS.join(', ')} } = this;`;

/** By file name. A script belongs to no context, and keeps the bytecode of all functions that have run. */
const compiled = new Map();

/** By the importing file, then by the name that it imports. */
const resolvedPaths = new Map();

/** Matches code that may need the `jest` object, or more of `require` and `module` than calls and exports. */
const NEEDS_JEST = /\bjest\b|\brequire\.|\bmodule\.(?!exports)/;

function reuseCompiledCode({ executor, transformCache }, environment, requireFrom) {
  const exec = executor.exec.bind(executor);
  const compile = executor.compile.bind(executor);
  const sourceMaps = transformCache.getSourceMaps();
  const instantiate = ({ script }) => script.runInContext(environment.getVmContext());

  executor.compile = (code, filename) => {
    if (!environment.getVmContext()) return null;
    if (compiled.get(filename)?.code !== code) {
      const source = `(function (${executor.injectedModuleParameters.join(', ')}) {\n${code}\n})`;
      let script;
      try {
        script = new Script(source, { filename, lineOffset: -1 });
      } catch {
        // A syntax error or an ES module: Jest handles both.
        return compile(code, filename);
      }
      const isPlain = filename.endsWith('.ts') && !NEEDS_JEST.test(code);
      compiled.set(filename, { code, script, isPlain, sourceMap: sourceMaps.get(filename) });
    }
    return instantiate(compiled.get(filename));
  };

  // Most modules need not be read again, nor get their own `jest` object.
  executor.exec = (module, ...rest) => {
    const { filename, exports, path } = module;
    const known = compiled.get(filename);
    if (!known?.isPlain || !environment.getVmContext()) return exec(module, ...rest);
    sourceMaps.set(filename, known.sourceMap);
    instantiate(known).call(exports, module, exports, (name) => requireFrom(filename, name), path, filename);
    return 'loaded';
  };
}

function reuseResolvedPaths(resolution) {
  const resolve = resolution.resolveCjs.bind(resolution);
  resolution.resolveCjs = (from, name) => {
    if (!resolvedPaths.has(from)) resolvedPaths.set(from, new Map());
    const paths = resolvedPaths.get(from);
    if (!paths.has(name)) paths.set(name, resolve(from, name));
    return paths.get(name);
  };
}

module.exports = class Runtime extends JestRuntime {
  constructor(config, environment, resolver, transformer, cacheFS, coverage, testPath, globalConfig) {
    super(config, environment, resolver, transformer, cacheFS, coverage, testPath, globalConfig);
    runInContext(bindGlobals, environment.getVmContext());
    // In watch mode files change while the process lives, and coverage needs Jest's record of each file.
    if (globalConfig.watch || globalConfig.watchAll || globalConfig.collectCoverage) return;
    reuseResolvedPaths(this._resolution);
    reuseCompiledCode(this, environment, (from, name) => this.requireModuleOrMock(from, name));
  }
};
