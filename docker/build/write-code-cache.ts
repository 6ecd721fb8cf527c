/**
 * Writes the V8 code cache of the broker's bundle: `write-code-cache BUNDLE DATA_DIR`, run by build.mjs. It starts a
 * broker first, so that the cache also holds the functions that are compiled during a start. The bundle of the
 * schema registry gets a cache too.
 */
import v8 from 'node:v8';
import type { StartArguments } from '../../src/cli/start/arguments';
import { loadToKeep } from '../../src/cli/start/code-cache';

interface BrokerProgram {
  start(options: StartArguments): Promise<void>;
}

async function main(bundle: string, dataDir: string): Promise<void> {
  // A cache is only valid for the V8 flags that are set when it is written, and a later process begins with none.
  const { setFlagsFromString } = v8;
  v8.setFlagsFromString = () => {};
  const program = loadToKeep(bundle);
  const options = { override: [], host: '127.0.0.1', port: 0, adminPort: -1, dataDir };
  const { start } = program.exports as BrokerProgram;
  await start(options);
  program.keep();
  // Afterwards, so that a start without the registry reads no more than it needs. That bundle loads with the flags set.
  v8.setFlagsFromString = setFlagsFromString;
  await start({ ...options, dataDir: `${dataDir}-apis`, registryPort: 0 });
  program.keepBundles();
  process.exit();
}

const [bundle, dataDir] = process.argv.slice(2);
void main(bundle!, dataDir!);
