import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { BrokerProcess } from '../../../support/broker-process';
import { testIf } from '../../../support/platform';

async function threadCount(poolSize: string | undefined): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-threads-'));
  const broker = new BrokerProcess({
    args: ['--host=127.0.0.1', '--port=0', '--admin-port=-1', `--data-dir=${folder}`],
    env: { UV_THREADPOOL_SIZE: poolSize },
  });
  await broker.serving();
  const count = readdirSync(`/proc/${broker.child.pid}/task`).length;
  await broker.stop();
  rmSync(folder, { recursive: true });
  return count;
}

testIf(process.platform === 'linux')(
  'a broker has 16 threads for files, unless the operator chooses',
  async () => {
    expect((await threadCount(undefined)) - (await threadCount('2'))).toBe(14);
  },
);
