// Every relative link leads to a file and heading that exist, in the repository and in the npm package.
import { execSync } from 'node:child_process';
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, normalize } from 'node:path/posix';
import { listAllFiles } from '../tidy/source';

const FOLDERS = ['.github', 'compat-tests', 'docker', 'docs', 'protocol', 'raft', 'src', 'storage', 'tests'];
const pages = listAllFiles().filter((path) => path.endsWith('.md'));

const proseOf = (page: string): string => readFileSync(page, 'utf8').replace(/```[\s\S]*?```/g, '');

/** Returns the names that GitHub gives to the headings of a page. */
const anchorsOf = (page: string): readonly string[] =>
  [...proseOf(page).matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

const links = pages.flatMap((page) =>
  [
    ...proseOf(page)
      .replace(/`[^`\n]*`/g, 'x')
      .matchAll(/\]\(([^)\s]+)\)/g),
  ]
    .map(([, link]) => ({ page, link: link! }))
    .filter(({ link }) => !/^[a-z]+:/.test(link)),
);

function targetOf(page: string, link: string): string {
  const [path] = link.split('#');
  return path === '' ? page : normalize(join(dirname(page), path!));
}

function problemOf(page: string, link: string): string | null {
  const target = targetOf(page, link);
  const [, anchor] = link.split('#');
  if (!existsSync(target)) return `${page}: ${link}: no such file`;
  if (anchor === undefined || statSync(target).isDirectory()) return null;
  return anchorsOf(target).includes(anchor) ? null : `${page}: ${link}: no such heading`;
}

/** Returns the files among `paths` that npm packs. It packs a copy, because npm 10 builds even with `--ignore-scripts`. */
function packedFiles(paths: ReadonlySet<string>): readonly string[] {
  const cwd = mkdtempSync(`${tmpdir()}/pyralog-links-`);
  try {
    for (const path of [...paths].filter(existsSync)) cpSync(path, `${cwd}/${path}`, { recursive: true });
    const { files, name, version } = JSON.parse(readFileSync('package.json', 'utf8'));
    writeFileSync(`${cwd}/package.json`, JSON.stringify({ name, version, files }));
    const output = execSync('npm pack --dry-run --json --offline', { cwd, encoding: 'utf8' });
    // On Windows, conda's npm is a batch file that echoes its command first.
    const [packed] = JSON.parse(output.slice(output.search(/^\[/m)));
    return packed.files.map(({ path }: { readonly path: string }) => path);
  } finally {
    rmSync(cwd, { recursive: true, force: true });
  }
}

test('a missing file and a missing heading are found', () => {
  expect(problemOf('README.md', 'docs/nowhere.md')).toBe('README.md: docs/nowhere.md: no such file');
  expect(problemOf('README.md', 'docs/reference/cli.md#nothing')).toBe(
    'README.md: docs/reference/cli.md#nothing: no such heading',
  );
  expect(problemOf('docs/README.md', 'reference/cli.md#topics')).toBeNull();
});

test('no page of the repository has a dead link', () => {
  expect(links.length).toBeGreaterThan(0);
  expect(links.flatMap(({ page, link }) => problemOf(page, link) ?? [])).toEqual([]);
});

test('pages of the npm package link only to its files, so they name source files by their path instead', () => {
  const packed = packedFiles(new Set(links.flatMap(({ page, link }) => [page, targetOf(page, link)])));
  const isPacked = (path: string) => packed.some((file) => `${file}/`.startsWith(join(path, '/')));
  expect(['README.md', 'docs/start', 'tests/README.md'].map(isPacked)).toEqual([true, true, false]);
  expect(links.filter(({ page, link }) => isPacked(page) && !isPacked(targetOf(page, link)))).toEqual([]);
});

test('the source files that the reference and the internals name exist', () => {
  const pathInCode = new RegExp(`(?<=\`)(?:${FOLDERS.join('|')})/[\\w./-]+(?=\`)`, 'g');
  const paths = pages
    .filter((page) => /^docs\/(?:reference|internals)\//.test(page))
    .flatMap((page) => (proseOf(page).match(pathInCode) ?? []).map((path) => ({ page, path })));
  expect(paths.length).toBeGreaterThan(0);
  // NN stands for the key of any API.
  expect(paths.filter(({ path }) => !path.includes('/NN-') && !existsSync(path))).toEqual([]);
});

test('docs/README.md or README.md names every page', () => {
  const named =
    readFileSync('README.md', 'utf8') + readFileSync('docs/README.md', 'utf8').replaceAll('](', '](docs/');
  const lost = pages
    .filter((page) => page.startsWith('docs/') && !page.includes('decisions') && page !== 'docs/README.md')
    .filter((page) => !named.includes(`(${page})`));
  expect(lost).toEqual([]);
});
