/**
 * Pyralog outside Node on Linux. It needs Debian or Ubuntu, and installs the rest.
 *
 *   wine             Node's Windows build under Wine: the build, the scenario, the executable and a sample of the tests
 *   bun, deno        the scenario, with the broker and all commands on that runtime
 *   npm, pnpm, yarn  an ordinary user installs the tarball and runs it
 */
import { runSuites } from '../runner';
import { packageManagerSuites } from './package-managers';
import { runtimeSuites } from './runtimes';
import { wineSuite } from './wine';

runSuites([wineSuite, ...runtimeSuites, ...packageManagerSuites], process.argv.slice(2));
