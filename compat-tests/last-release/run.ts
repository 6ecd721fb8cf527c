/**
 * Follows the manual of the last release with today's build. Every command, option, setting, metric and problem code that it
 * lists must still exist. Its tutorials and recipes, with their examples, must still print what they show.
 *
 * Name pages, or `names`, to run only those. The tutorials need what `npm run compat -- tutorials` needs.
 */
import { spawnSync } from 'node:child_process';
import {
  appendFileSync,
  cpSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { extractCommit } from '../../tests/support/earlier-build';
import { earlierReleases } from '../../tests/support/releases';
import { runOk } from '../process';
import { Report } from '../report';
import { SEQUELS } from '../tutorials/page';
import { namesIn, REFERENCE_PAGES } from './names';

/** What a reader does or sees differently. The changelog has each under "Before you upgrade", unless only a sentence differs. */
const EDITS: readonly { readonly path: string; readonly from: string; readonly to: string }[] = [
  { path: 'docs/reference/commands.md', from: '| `--retention-hours` |', to: '| |' },
];

const release = earlierReleases().at(-1)!;

/** Today's checkout with the release's manual. */
async function prepareTree(tree: string): Promise<void> {
  await extractCommit(release.commit, tree, ['docs']);
  for (const path of (await runOk('git', ['ls-files', '-z', '--', ':!docs'])).split('\0').slice(0, -1))
    cpSync(path, join(tree, path));
  symlinkSync(resolve('node_modules'), join(tree, 'node_modules'));
  // `npm pack` would leave out a link.
  cpSync('dist', join(tree, 'dist'), { recursive: true });
  // A sequel that is newer than the release has no commands.
  for (const path of Object.values(SEQUELS).flat()) appendFileSync(join(tree, path), '');
  const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
  const earlierVersion = new RegExp(`(?<![\\d.])${release.version.replaceAll('.', '\\.')}(?!\\d)`, 'g');
  for (const path of readdirSync(join(tree, 'docs'), { recursive: true, encoding: 'utf8' }))
    if (/\.(?:md|xml|json|kts|yaml)$/.test(path))
      edit(join(tree, 'docs', path), (text) => text.replace(earlierVersion, version));
  for (const { from, path, to } of EDITS)
    edit(join(tree, path), (text) => {
      if (!text.includes(from))
        throw new Error(`${path} of release ${release.version} does not contain: ${from}`);
      return text.replace(from, to);
    });
}

const edit = (path: string, change: (text: string) => string): void =>
  writeFileSync(path, change(readFileSync(path, 'utf8')));

function keepsNames(tree: string): boolean {
  const report = new Report('names');
  for (const page of REFERENCE_PAGES) {
    const read = (root: string) =>
      namesIn(page, readFileSync(join(root, `docs/reference/${page}.md`), 'utf8'));
    const [earlier, present] = [read(tree), read('.')];
    const missing = [...earlier].filter((name) => !present.has(name));
    if (earlier.size === 0) report.fail(page, 'The page lists no names.');
    else if (missing.length > 0) report.fail(page, `These no longer exist:\n${missing.join('\n')}`);
    else report.pass(`${earlier.size} names in ${page}.md`);
  }
  console.log(`names: ${report.passed} passed, ${report.failed} failed`);
  return report.failed === 0;
}

function followsPages(tree: string, pages: readonly string[]): boolean {
  const program = ['tests/support/run.cjs', 'compat-tests/tutorials/run.ts'].map((path) => resolve(path));
  return spawnSync(process.execPath, [...program, ...pages], { cwd: tree, stdio: 'inherit' }).status === 0;
}

async function main(): Promise<void> {
  const tree = mkdtempSync(join(tmpdir(), 'pyralog-last-release-'));
  try {
    await prepareTree(tree);
    const all = readdirSync(join(tree, 'docs/examples'));
    const chosen = process.argv.length > 2 ? process.argv.slice(2) : ['names', ...all];
    const pages = chosen.filter((name) => name !== 'names');
    if (chosen.includes('names') && !keepsNames(tree)) process.exitCode = 1;
    if (pages.length > 0 && !followsPages(tree, pages)) process.exitCode = 1;
  } finally {
    rmSync(tree, { recursive: true, force: true });
  }
}

void main();
