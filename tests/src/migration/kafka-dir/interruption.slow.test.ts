// Commands in a process of their own, which is interrupted while it writes.
import { spawnSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { importKafka } from '../../../../src/migration/kafka-dir/bundle/kafka-dir';
import { sampleBroker, writeFiles } from './support/kafka-files';
import { create, warn } from './support/work';

/** At the first access to a segment of the topic `txn`, the command stalls and receives the signal. */
const interrupting = (signal: string): string => `
  const fs = require('node:fs/promises');
  const { open } = fs;
  fs.open = (path, ...rest) => {
    if (!/txn-0.\\d+\\.log$/.test(path)) return open(path, ...rest);
    process.kill(process.pid, '${signal}');
    return new Promise(() => setInterval(() => {}, 1000));
  };`;

test.each([
  ['import kafka', 'SIGINT', 'SIGINT'],
  ['import kafka --data-dir new', 'SIGTERM', 'SIGTERM'],
  ['export data --to new', 'SIGINT', 'SIGINT'],
  [
    'start --data-dir kafka --host 127.0.0.1 --port 0 --admin-port -1 --override authorizer.class.name=none',
    'SIGINT',
    130,
  ],
])('pyralog %s leaves nothing behind after %s', async (command, signal, outcome) => {
  const cwd = create({ 'interrupt.cjs': interrupting(signal) });
  const directories = [writeFiles(join(cwd, 'kafka'), sampleBroker())];
  await importKafka({ directories, dataDirectory: join(cwd, 'data') }, { warn, progress() {} });
  const names = () => readdirSync(cwd, { recursive: true }).sort();
  const before = names();
  const args = ['-r', './interrupt.cjs', join(process.cwd(), 'dist/pyralog.js'), ...command.split(' ')];
  const result = spawnSync(process.execPath, args, { cwd, timeout: 60_000, killSignal: 'SIGKILL' });
  expect([result.signal ?? result.status, names()]).toEqual([outcome, before]);
});
