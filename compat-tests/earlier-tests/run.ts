/**
 * Takes the unchanged black-box tests and examples of the last release from git, and runs them against today's build.
 * Each failure needs an entry in compat-tests/earlier-tests/failures.yaml. A part with any other failure is run a second
 * time, and fails the check if it has one again.
 *
 * `--release` takes a commit from the table of releases, or `all`. `--only` is a regular expression for the parts, which
 * `--list` prints. The tutorials need the ports that their pages name. `--no-build` takes the types and kits that dist has.
 */
import { mkdtempSync, readFileSync, realpathSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readOptions } from '../../tests/support/options';
import { earlierReleases } from '../../tests/support/releases';
import { selectByName } from '../../tests/support/selection';
import { runOk } from '../process';
import { type Part, partsOf } from './parts';
import { parseExplanations, problemsOf, type Result, WHOLE_PART } from './results';
import { prepareTree } from './tree';

const options = readOptions({
  release: 'text',
  only: 'text',
  list: 'flag',
  'no-retry': 'flag',
  'no-build': 'flag',
});
const explanations = parseExplanations(readFileSync('compat-tests/earlier-tests/failures.yaml', 'utf8'));
/** The number of skipped tests in each part. */
const skippedCounts = new Map<Part, number>();

async function passes(commit: string, part: Part): Promise<boolean> {
  const results: readonly Result[] = await part
    .run()
    .catch((error: Error) => [{ test: WHOLE_PART, failure: error.message }]);
  const own = explanations.filter((one) => one.releases.includes(commit) && part.name.includes(one.part));
  const problems = problemsOf(results, own);
  const failedCount = results.filter(({ failure }) => failure !== null).length;
  const skippedCount = results.filter(({ isSkipped }) => isSkipped).length;
  skippedCounts.set(part, skippedCount);
  const counts = `${results.length - failedCount - skippedCount} passed, ${failedCount} failed, ${skippedCount} skipped`;
  console.log(`${problems.length === 0 ? 'ok' : 'not ok'} ${commit} ${part.name}: ${counts}`);
  for (const problem of problems) console.log(`  ${problem.trimEnd().replaceAll('\n', '\n      ')}`);
  return problems.length === 0;
}

async function main(): Promise<void> {
  const all = new Map(earlierReleases().map((release) => [release.commit, release]));
  const wanted = options.release ?? [...all.keys()].at(-1)!;
  const releases = selectByName(all, wanted === 'all' ? [] : [wanted], undefined);
  const only = new RegExp(options.only ?? '');
  if (!options['no-build'])
    await runOk(process.execPath, ['docker/build/build.mjs', 'types'], { timeoutMs: 600_000 });
  const work = realpathSync(mkdtempSync(join(tmpdir(), 'pyralog-earlier-')));
  process.once('exit', () => rmSync(work, { recursive: true, force: true }));
  const failed: string[] = [];
  let count = 0;
  for (const release of releases) {
    const { commit } = release;
    const tree = join(work, commit);
    await prepareTree(release, tree);
    for (const part of partsOf(tree).filter(({ name }) => only.test(name))) {
      count++;
      if (options.list) console.log(`${commit} ${part.name}`);
      else if (!(await passes(commit, part)) && (options['no-retry'] || !(await passes(commit, part))))
        failed.push(`${commit} ${part.name}`);
    }
  }
  if (count === 0) throw new Error(`No part matches ${only}.`);
  const skippedCount = [...skippedCounts.values()].reduce((sum, one) => sum + one, 0);
  // .ci/run counts this line.
  if (!options.list)
    console.log(
      `earlier-tests: ${count - failed.length} passed, ${failed.length} failed, ${skippedCount} skipped`,
    );
  if (failed.length > 0)
    throw new Error(`${failed.length} of ${count} parts have failed:\n${failed.join('\n')}`);
  if (!options.list) console.log(`All failures in ${count} parts are explained.`);
}

main().catch((error: Error) => {
  console.error(error.message);
  // A child process of an interrupted test could keep this one alive.
  process.exit(1);
});
