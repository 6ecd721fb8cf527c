import { spawnSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const [V1, V2] = ['memory/memory.limit_in_bytes', 'memory.max'];
const SCRIPT =
  '. docker/tune-malloc.sh; tune_malloc "$0"; env | grep -e ^MALLOC_ -e ^NODE_ | sort | cut -d= -f2-';
const YOUNG = '--max-semi-space-size=4';

// Windows has no sh.
(process.platform === 'win32' ? test.skip : test).each([
  [V2, '536870911', {}, `1 2200000 16000000 ${YOUNG}`],
  [V1, '402653184', {}, `1 2200000 16000000 ${YOUNG}`],
  [V2, '402653183', {}, '1 2200000 16000000'],
  [V1, '268435456', {}, '1 2200000 16000000'],
  [V2, '268435456', { MALLOC_ARENA_MAX: '4' }, '4 2200000 16000000'],
  [V2, '536870912', {}, YOUNG],
  [V2, '536870912', { NODE_OPTIONS: '--max-old-space-size=99' }, '--max-old-space-size=99'],
  [V2, '536870912', { NODE_OPTIONS: '' }, ''],
  [V2, '536870913', {}, ''],
  [V2, 'max', {}, ''],
  [V1, '9223372036854771712', {}, ''],
  ['other', '1', {}, ''],
])('if %s is %s and the user sets %j, the broker gets %j', (file, limit, variables, expected) => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-cgroup-'));
  mkdirSync(join(folder, 'memory'));
  writeFileSync(join(folder, file), `${limit}\n`);
  const env = { PATH: process.env.PATH, ...variables };
  const { stderr, stdout } = spawnSync('sh', ['-c', SCRIPT, folder], { env, encoding: 'utf8' });
  rmSync(folder, { recursive: true });
  expect([stdout.trim().replaceAll('\n', ' '), stderr]).toEqual([expected, '']);
});
