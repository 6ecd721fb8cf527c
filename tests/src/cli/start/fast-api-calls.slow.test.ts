// Each kind of process survives a collection that discards optimized code during a call of `Buffer.copy`.
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** The optimized code knows a shape whose last object is gone. A copy moves a small buffer off the heap, which can start a collection. */
const AT_EXIT = `process.once('exit', () => {
  const [target, small, live] = [Buffer.alloc(100), Buffer.alloc(4), { n: 1 }];
  for (let round = 0; round < 12; round++) {
    const copy = new Function('object', 'source', 'target', 'return source.copy(target) + object.n + ' + round);
    let dead = Object.assign(Object.create({}), { n: 1 });
    %PrepareFunctionForOptimization(copy);
    for (let count = 0; count < 20_000; count++) copy(count % 2 ? dead : live, small, target);
    %OptimizeFunctionOnNextCall(copy);
    copy(live, small, target);
    const sources = Array.from({ length: 200_000 }, () => Buffer.alloc(64));
    dead = null;
    for (const source of sources) copy(live, source, target);
  }
  require('node:fs').writeSync(2, 'survived');
});`;
const FLAGS = ['--allow-natives-syntax', '--retain-maps-for-n-gc=0', '--no-incremental-marking'];

const folder = mkdtempSync(join(tmpdir(), 'pyralog-fast-calls-'));
const preload = join(folder, 'at-exit.cjs');
beforeAll(() => writeFileSync(preload, AT_EXIT));
afterAll(() => rmSync(folder, { recursive: true }));

test.each([
  ['a broker', 'dist/pyralog.js start --memory --port 0 --admin-port -1 --exit-with-stdin'.split(' ')],
  ['a command', ['dist/pyralog.js', 'log', 'verify', join(folder, 'missing')]],
  ['an embedded broker', ['-e', 'require("./dist").Broker.start().then((broker) => broker.stop())']],
  // Exiting at once runs the provocation while the start is still pending.
  ['an embedded broker that is starting', ['-e', 'require("./dist").Broker.start(); process.exit()']],
])('%s', (_, args) => {
  const { stderr } = spawnSync(process.execPath, [...FLAGS, '-r', preload, ...args], { encoding: 'utf8' });
  expect(stderr).toMatch(/survived$/);
});
