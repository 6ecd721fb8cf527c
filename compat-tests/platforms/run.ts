/**
 * Pyralog with other runtimes and package managers. It needs Debian or Ubuntu, and installs the rest.
 *
 *   bun, deno        the scenario, with the broker and all commands on that runtime
 *   npm, pnpm, yarn  an ordinary user installs the tarball and runs it
 */
import { runSuites } from '../runner';
import { packageManagerSuites } from './package-managers';
import { runtimeSuites } from './runtimes';

runSuites([...runtimeSuites, ...packageManagerSuites], process.argv.slice(2));
