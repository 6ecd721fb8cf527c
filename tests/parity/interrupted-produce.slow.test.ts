import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import { Broker } from '../../src/embedded';

test('a signal ends produce after it has told the outcome of each line', async () => {
  const broker = await Broker.start();
  const child = spawn(process.execPath, ['dist/pyralog.js', 'produce', 't', '-b', broker.bootstrapServers]);
  try {
    const ended = Promise.all([text(child.stderr), once(child, 'exit')]);
    child.stdin.write('1\n');
    await broker.test.waitForRecords('t');
    const id = broker.test.fault({ api: 'Produce', silence: true });
    child.stdin.write('2\nincomplete');
    await broker.test.waitForFault(id);
    child.kill('SIGINT');
    const [errors, status] = await ended;
    expect([...errors.split('\n').slice(0, 4), ...status]).toEqual([
      'pyralog: Interrupted by SIGINT',
      'Written: line 1 (1 record)',
      'Unknown: line 2',
      'Not written: lines 3-',
      null,
      'SIGINT',
    ]);
  } finally {
    child.kill('SIGKILL');
    await broker.stop();
  }
}, 60_000);
