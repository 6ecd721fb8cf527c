import { spawnSync } from 'node:child_process';

const ERRORS = { 'errors.ts': 'var LimitError = class extends Error {};' };

/** What the build's check says about bundles with these source files. Jest cannot load its ES module. */
function check(contents: Readonly<Record<string, Record<string, string>>>): string {
  const script = `import('./docker/build/processes.mjs')
    .then(({ checkClasses }) => checkClasses(new Map(${JSON.stringify(Object.entries(contents))})))
    .then(() => console.log('accepted'), (error) => console.log(error.message))`;
  return spawnSync(process.execPath, ['-e', script], { encoding: 'utf8' }).stdout.trim();
}

test('the build rejects a class in two bundles of one process, and a bundle of no process', () => {
  expect(check({ commands: ERRORS, s3: ERRORS, extra: {} }).split('\n')).toEqual([
    'Add the bundle extra.js to a process in docker/build/processes.mjs.',
    'In a command, both commands.js and s3.js define the classes of errors.ts.',
  ]);
});

test('the build accepts a class in different processes, and a repeated file without a class', () => {
  const version = { 'version.ts': 'var version = 1;' };
  expect(check({ apis: { ...ERRORS, ...version }, standalone: ERRORS, start: version })).toBe('accepted');
});
