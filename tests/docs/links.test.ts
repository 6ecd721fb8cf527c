// Every relative link of the manual leads to a file that is there, and to a heading of it where it names one.
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { dirname, join, normalize } from 'node:path/posix';

const pages = [
  'README.md',
  'CHANGELOG.md',
  '.github/SECURITY.md',
  ...readdirSync('docs', { recursive: true, encoding: 'utf8' })
    .filter((name) => name.endsWith('.md'))
    .map((name) => join('docs', name.replaceAll('\\', '/'))),
];

const withoutCode = (text: string): string => text.replace(/```[\s\S]*?```/g, '').replace(/`[^`\n]*`/g, 'x');

/** As GitHub names the headings of a page. */
const anchorsOf = (text: string): readonly string[] =>
  [...text.replace(/```[\s\S]*?```/g, '').matchAll(/^#+ (.+)$/gm)].map(([, heading]) =>
    heading!
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, '')
      .replaceAll(' ', '-'),
  );

function problemOf(page: string, link: string): string | null {
  const [path, anchor] = link.split('#') as [string, string?];
  const target = path === '' ? page : normalize(join(dirname(page), path));
  if (!existsSync(target)) return `${page}: ${link}: no such file`;
  if (anchor === undefined || statSync(target).isDirectory()) return null;
  const isThere = anchorsOf(readFileSync(target, 'utf8')).includes(anchor);
  return isThere ? null : `${page}: ${link}: no such heading`;
}

test('a missing file and a missing heading are found', () => {
  expect(problemOf('README.md', 'docs/nowhere.md')).toBe('README.md: docs/nowhere.md: no such file');
  expect(problemOf('README.md', 'docs/reference/cli.md#nothing')).toBe(
    'README.md: docs/reference/cli.md#nothing: no such heading',
  );
  expect(problemOf('docs/README.md', 'reference/cli.md#topics')).toBeNull();
});

test('links of the manual', () => {
  const links = pages.flatMap((page) =>
    [...withoutCode(readFileSync(page, 'utf8')).matchAll(/\]\(([^)\s]+)\)/g)]
      .map(([, link]) => link!)
      .filter((link) => !/^[a-z]+:/.test(link))
      .map((link) => ({ page, link })),
  );
  expect(links.length).toBeGreaterThan(0);
  expect(links.map(({ page, link }) => problemOf(page, link)).filter((one) => one !== null)).toEqual([]);
});

test('docs/README.md or README.md names every page', () => {
  const named =
    readFileSync('README.md', 'utf8') + readFileSync('docs/README.md', 'utf8').replaceAll('](', '](docs/');
  const lost = pages
    .filter((page) => page.startsWith('docs/') && !page.includes('decisions') && page !== 'docs/README.md')
    .filter((page) => !named.includes(`(${page})`));
  expect(lost).toEqual([]);
});
