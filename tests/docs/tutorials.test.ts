// What can be checked without running a tutorial. `npm run compat -- tutorials` runs their commands.
import { readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { isAsShown, type Mode, pageOf, stepsOf, textOf } from '../../compat-tests/tutorials/page';

const projects = readdirSync('docs/examples');

test.each(projects.map(pageOf).filter((path) => path.startsWith('docs/start/')))(
  'the tutorial %s has prerequisites, a failure and next steps',
  (path) => {
    expect(readFileSync(path, 'utf8')).toMatch(/^## Prerequisites$.*^## When .*^## Next steps$/ms);
  },
);

test('each recipe has a project', () => {
  expect(projects).toEqual(
    expect.arrayContaining(readdirSync('docs/recipes').map((file) => basename(file, '.md'))),
  );
});

describe.each(projects)('the tutorial or recipe %s', (name) => {
  const page = textOf(name);
  const project = `docs/examples/${name}`;

  test('has commands that use its project, and the runner knows it', () => {
    expect(stepsOf(page).some(({ command }) => command.includes(project))).toBe(true);
    expect(readFileSync('compat-tests/tutorials/run.ts', 'utf8')).toContain(`name: '${name}'`);
  });

  test('quotes the files of its project as they are', () => {
    const unindented = (text: string): string => text.replace(/^ +/gm, '');
    const files = readdirSync(project, { recursive: true, encoding: 'utf8' });
    const tutorial = page.split('## Next steps')[0]!;
    for (const [, quoted, text] of tutorial.matchAll(/<!-- example: (\S+) -->\n```\w+\n(.*?)```/gs)) {
      const file = files.find((path) => basename(path) === quoted) ?? quoted!;
      expect(unindented(readFileSync(join(project, file), 'utf8'))).toContain(unindented(text!));
    }
  });
});

test('the commands of a page are read with their output and modes', () => {
  const page =
    '```sh\n$ a\n```\n<!-- run: fails -->\n```console\n$ b \\\n c\nd\n```\n```console\n$ e\n$ f\n```\n';
  expect(stepsOf(page)).toEqual([
    { command: 'b \\\n c', output: 'd\n', modes: ['fails'] },
    { command: 'e', output: '', modes: [] },
    { command: 'f', output: '', modes: [] },
  ]);
  expect(() => stepsOf(page.replace('fails', 'fail'))).toThrow('Unknown mode "fail"');
  expect(() => stepsOf(page.replace('$ e', 'e'))).toThrow('must begin with a command');
});

test.each<[string, Mode[], string, number, boolean]>([
  ['a  b', [], ' a b\r\n\n', 0, true],
  ['a', [], 'a\na', 0, false],
  ['', [], 'warning', 0, false],
  ['a.c', [], 'abc', 0, false],
  ['a…c', [], 'abc', 0, true],
  ['a…c', [], 'a\nc', 0, false],
  ['…\nc\n…', [], 'a\nb\nc', 0, true],
  ['…\nc\n…', [], 'a\nbc', 0, false],
  ['lag 1', [], 'lag 20', 0, false],
  ['lag 1', ['numbers'], 'lag 20', 0, true],
  ['a', [], 'a', 1, false],
  ['a', ['fails'], 'a', 1, true],
  ['a', ['fails'], 'a', 0, false],
])(
  '%j with the modes %j matches the output %j and the exit code %d: %s',
  (shown, modes, output, code, matches) => {
    expect(isAsShown({ command: '', output: shown, modes }, { code, output })).toBe(matches);
  },
);
