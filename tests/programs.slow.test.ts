import { spawnSync } from 'node:child_process';

const run = (...args: readonly string[]) =>
  spawnSync(process.execPath, ['tests/programs.cjs', ...args], { encoding: 'utf8' });

test.each([
  { args: ['sim', 'storge'], message: 'Unknown name "storge"' },
  { args: ['sim', 'links', '--sedes', '2'], message: "Unknown option '--sedes'" },
  { args: ['sim', '--seeds', '1', 'links'], message: "Unexpected argument 'links'" },
  { args: ['sim', '--seeds', 'abc'], message: '--seeds takes a whole number, not "abc"' },
  { args: ['mutants', '--cuont', '1'], message: "Unknown option '--cuont'" },
  { args: ['fuzz', '--count'], message: "'--count <value>' argument missing" },
])('$args is rejected before anything runs', ({ args, message }) => {
  expect(run(...args)).toMatchObject({ status: 2, stdout: '', stderr: expect.stringContaining(message) });
});

test('--help prints the programs of a family, and the options of a named one', () => {
  expect(run('sim', '--help').stdout).toMatch(/^ {2}storage +the log store/m);
  expect(run('sim', 'storage', '--help').stdout).toMatch(/^Options: .*--damage --few-descriptors$/m);
});

test.each(['differential', 'mutants'])('%s --help prints its usage without a run', (command) => {
  expect(run(command, '--help')).toMatchObject({ status: 0, stdout: expect.stringContaining('--only') });
});

test('a program receives every option that it declares', () => {
  expect(run('bench', 'cost', '--raise', ' ').stderr).toContain('--raise needs a reason');
});

test('the named program runs with its options', () => {
  expect(run('sim', 'links', '--seeds', '1')).toMatchObject({
    status: 0,
    stdout: expect.stringMatching(/^1 seeds, /),
  });
});
