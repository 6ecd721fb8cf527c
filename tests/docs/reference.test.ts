// The reference pages are generated from the code, so they cannot go out of date.
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { listFiles } from '../tidy/source';
import { renderBrokerMessages } from './reference/broker-messages';
import { renderCommands } from './reference/commands';
import { renderDefaults } from './reference/defaults';
import { expectGenerated, expectGeneratedPart } from './reference/generated';
import { renderLiveClients } from './reference/live-clients';
import { renderMetrics } from './reference/metrics';
import { renderProblems } from './reference/problems';
import { renderPrograms } from './reference/programs';
import { renderSettings } from './reference/settings';

test('docs/reference/commands.md matches the output of `npm run docs`', () => {
  expectGenerated('docs/reference/commands.md', renderCommands());
});

test.each(['start', 'consume', 'cluster backup'])(
  'docs/reference/commands.md has every option in the help of %s',
  (command) => {
    const help = execFileSync(process.execPath, ['dist/pyralog.js', ...command.split(' '), '--help'], {
      encoding: 'utf8',
    });
    const page = readFileSync('docs/reference/commands.md', 'utf8');
    const names = help.match(/(?<=^ {2}(?:-\w,| {3}) )--[\w-]+/gm)!;
    expect(names.length).toBeGreaterThan(2);
    expect(names.filter((name) => !page.includes(`\`${name}\``))).toEqual([]);
  },
);

test('the programs in tests/README.md match the output of `npm run docs`', () => {
  expectGeneratedPart('tests/README.md', 'programs', renderPrograms());
});

test('the clients in docs/reference/test-resets.md match the output of `npm run docs`', () => {
  expectGeneratedPart('docs/reference/test-resets.md', 'clients', renderLiveClients());
});

test('the defaults in docs/operate/configuration.md match the output of `npm run docs`', () => {
  expectGeneratedPart('docs/operate/configuration.md', 'defaults', renderDefaults());
});

test('docs/reference/settings.md matches the output of `npm run docs`', () => {
  expectGenerated('docs/reference/settings.md', renderSettings());
});

test('docs/reference/problems.md matches the output of `npm run docs`', () => {
  expectGenerated('docs/reference/problems.md', renderProblems());
});

test('docs/internals/broker-messages.md matches the output of `npm run docs`', () => {
  expectGenerated('docs/internals/broker-messages.md', renderBrokerMessages());
});

// Some metrics of the process exist only on Linux.
(process.platform === 'linux' ? test : test.skip)(
  'docs/reference/metrics.md matches the output of `npm run docs`',
  async () => {
    expectGenerated('docs/reference/metrics.md', await renderMetrics());
  },
);

test('no metric is missing from the reference because its feature was off during the scrape', () => {
  const page = readFileSync('docs/reference/metrics.md', 'utf8');
  const prefixes = listFiles(['src/services'], ['.ts']).flatMap(
    (path) => readFileSync(path, 'utf8').match(/(?<=['`])(?:pyralog|kafka|nodejs|process)_\w+/g) ?? [],
  );
  expect(prefixes).toContain('pyralog_mirror_lag');
  expect(prefixes.filter((prefix) => !page.includes(`\`${prefix}`))).toEqual([]);
});
