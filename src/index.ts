/** The package's entry point loads embedded.ts through the code cache, because each test process would compile it again. */
import { join } from 'node:path';
import { runInThisContext } from 'node:vm';
import { setFastApiCalls } from './base/runtime/v8-internals';
import { openCodeCache, saveAllCode, supportsCodeCache } from './cli/start/code-cache';
import { nodeVersionProblem } from './cli/start/node-version';

type Embedded = typeof import('./embedded');

/** A bundler has moved the code elsewhere, and a test runner's sandbox has globals that cached code would not see. */
const isLoadedByNode = (): boolean =>
  typeof __filename === 'string' &&
  require.cache?.[__filename] === module &&
  runInThisContext('Object') === Object;

function load(): Embedded {
  const cache = isLoadedByNode() && supportsCodeCache() ? openCodeCache('embedded') : null;
  const embedded: Embedded =
    cache === null ? require('./embedded') : (cache.load(join(__dirname, 'embedded.js')) as Embedded);
  const { start } = embedded.Broker;
  embedded.Broker.start = async (options) => {
    // Code that is optimized during a long start would keep its fast calls.
    setFastApiCalls(false);
    const broker = await start(options);
    // Test runners kill their workers, so the exit would be too late.
    if (cache !== null) saveAllCode(cache);
    return broker;
  };
  return embedded;
}

const versionProblem = nodeVersionProblem(process.versions);
if (versionProblem !== null) throw new Error(versionProblem);

export const { Broker, BrokerOptionsError }: Embedded = load();
