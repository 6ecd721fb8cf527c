import { spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isLinux } from '../support/platform';

/** `waits` ends only if `signals` runs beside it. */
const STEPS = `
step setup programs 60 one true
step setup install 60 one true
step gate quick 60 one true
step all waits 60 one 'until [[ -e signal ]]; do sleep 0.05; done'
overlap waits fails
step all signals 60 one 'touch signal'
step all fails 60 one false
step all silent 60 jest true
`;

function run(args: readonly string[], declared = STEPS) {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-ci-'));
  try {
    mkdirSync(join(folder, '.ci'));
    cpSync('.ci/run', join(folder, '.ci/run'));
    writeFileSync(join(folder, '.ci/steps.sh'), declared);
    const { status, stderr, stdout } = spawnSync('bash', ['.ci/run', ...args], {
      cwd: folder,
      encoding: 'utf8',
    });
    const steps = [...stdout.matchAll(/^(\w+) +\d+ s /gm)].map(([, name]) => name).slice(2);
    return { status, stderr, steps: steps.join(' '), last: stdout.trimEnd().split('\n').at(-1) };
  } finally {
    rmSync(folder, { recursive: true });
  }
}

(isLinux ? describe : describe.skip)('.ci/run', () => {
  test.each([
    { args: [], steps: 'quick', last: '3 passed, 0 failed', status: 0 },
    { args: ['--all'], steps: 'quick signals fails waits silent', last: '5 passed, 2 failed', status: 1 },
    { args: ['waits..signals'], steps: 'signals waits', last: '4 passed, 0 failed', status: 0 },
    { args: ['signals..fails'], steps: 'signals fails', last: '3 passed, 1 failed', status: 1 },
    { args: ['signals', 'quick'], steps: 'signals quick', last: '4 passed, 0 failed', status: 0 },
  ])('with $args, the summary lists $steps', ({ args, ...expected }) => {
    expect(run(args)).toEqual({ ...expected, stderr: '' });
  });

  test.each([
    { args: ['fails..quick'], message: 'quick comes before fails' },
    { args: ['quick..'], message: 'Unknown step ""' },
    { args: ['quik..fails'], message: 'Unknown step "quik"' },
    { args: ['quick..fails', 'silent'], message: 'A range takes no other step names' },
  ])('$args is rejected before anything runs', ({ args, message }) => {
    expect(run(args)).toEqual({
      status: 2,
      stderr: expect.stringContaining(message),
      steps: '',
      last: '',
    });
  });

  test('a step that is declared twice is rejected, since the second would take it out of the gate', () => {
    expect(run([], `${STEPS}step all quick 60 one true\n`)).toMatchObject({
      status: 2,
      stderr: 'The step "quick" is declared twice\n',
    });
  });
});
