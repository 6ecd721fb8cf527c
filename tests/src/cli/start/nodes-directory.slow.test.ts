import { existsSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { startBrokerProcess } from '../../../support/broker-process';

const cwd = mkdtempSync(join(tmpdir(), 'pyralog-nodes-'));
const command = [process.execPath, resolve('dist/pyralog.js'), 'start'];
afterAll(() => rmSync(cwd, { recursive: true }));

test('nodes keep their data in ./data although log.dirs names another directory', async () => {
  const run = async (...more: readonly string[]): Promise<void> => {
    const args = [...more, '--nodes', '2', '--port', '0', '--admin-port', '-1'];
    await (
      await startBrokerProcess({ args: [...args, '--override', 'journal.file.bytes=1048576'], command, cwd })
    ).kill();
  };
  await run();
  writeFileSync(join(cwd, 'server.properties'), 'log.dirs=other\n');
  await run('server.properties');
  expect(['data/0/identity', 'other'].map((path) => existsSync(join(cwd, path)))).toEqual([true, false]);
});
