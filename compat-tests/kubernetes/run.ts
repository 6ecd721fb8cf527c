/**
 * `npm run compat -- kubernetes [SCENARIO…]`: runs the Helm chart and the commands of its manual with real pods. The
 * scenarios are templates, upgrade, guards, founding, security, external, backup, rollback-helm3 and rollback-helm4.
 *
 * By default it builds the images and starts a cluster of its own; cluster/up says what that needs.
 *
 *   --image NAME, --earlier-image NAME  use these images of today's code and of the last release
 *   --use-kubeconfig                    use the cluster of KUBECONFIG, which must have both images. Clients run on this
 *                                       machine, so their scenarios are skipped unless it resolves the cluster's Services
 */
import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { selectByName } from '../../tests/support/selection';
import { buildImage, IMAGE } from '../containers/engine';
import { runOk } from '../process';
import { runSuites } from '../runner';
import { type Suite, sourceFolder } from '../suite';
import { backup } from './backup';
import { external } from './external';
import { founding } from './founding';
import { guards } from './guards';
import { EARLIER_RELEASE } from './release';
import { rollbacks } from './rollback';
import { suiteOf } from './scenario';
import { security } from './security';
import { templates } from './templates';
import { upgrade } from './upgrade';

const { positionals, values } = parseArgs({
  allowPositionals: true,
  options: {
    image: { type: 'string' },
    'earlier-image': { type: 'string' },
    'use-kubeconfig': { type: 'boolean' },
  },
});
const images = {
  current: values.image ?? IMAGE,
  earlier: values['earlier-image'] ?? `localhost/pyralog-compat:${EARLIER_RELEASE}`,
};
const scenarios = [upgrade, guards, founding, security, external, backup, ...rollbacks];
const suites = [templates, ...scenarios.map((scenario) => suiteOf(scenario, images))];

async function buildEarlierImage(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-earlier-'));
  try {
    await runOk('sh', ['-c', 'git archive "$0" | tar -x -C "$1"', EARLIER_RELEASE, folder]);
    await buildImage(images.earlier, folder);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

const cluster = (script: string, ...args: readonly string[]): number =>
  spawnSync(join(sourceFolder('kubernetes'), 'cluster', script), args, { stdio: 'inherit' }).status ?? 1;

const skipped = (suite: Suite): Suite => ({
  ...suite,
  programs: [],
  prepare: async () => {},
  // No pod can start on such a machine, so the scenario must not count as passed.
  run: async ({ report }) => report.skip('the whole scenario', 'starting a cluster needs root and cgroup v1'),
});

async function main(): Promise<void> {
  const chosen = selectByName(new Map(suites.map((suite) => [suite.name, suite])), positionals, undefined);
  if (values['use-kubeconfig'] || chosen.every((suite) => suite === templates)) return runSuites(chosen, []);
  if (process.getuid?.() !== 0 || !existsSync('/sys/fs/cgroup/memory'))
    return runSuites(
      chosen.map((suite) => (suite === templates ? suite : skipped(suite))),
      [],
    );
  // Nothing can be fetched from inside the cluster.
  for (const suite of chosen) await suite.prepare();
  if (values.image === undefined) await buildImage();
  if (values['earlier-image'] === undefined) await buildEarlierImage();
  const self = [process.execPath, 'tests/support/run.cjs', 'compat-tests/kubernetes/run.ts', ...positionals];
  const options = ['--use-kubeconfig', '--image', images.current, '--earlier-image', images.earlier];
  // A signal to the process group ends the child, and this process then removes the cluster.
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => {});
  const code = cluster('up', images.current, images.earlier) || cluster('inside', ...self, ...options);
  process.exitCode = cluster('down') || code;
}

main().catch((error: Error) => {
  console.error(error.message);
  // The exit is explicit because a client of the failed scenario may still be running.
  process.exit(1);
});
