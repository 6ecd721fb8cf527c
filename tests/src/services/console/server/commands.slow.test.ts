import { exec } from 'node:child_process';
import { promisify } from 'node:util';
import { commitOffsets } from '../../../../../src/client/admin/groups';
import { Cluster, parseBootstrap } from '../../../../../src/client/cluster';
import { Broker } from '../../../../../src/embedded';
import type { Change } from '../../../../../src/services/console/server/common-api';
import { ConsoleClient } from '../../../../support/console-client';

test('the commands that the console shows run in a shell, also for names that begin with a dash', async () => {
  const broker = await Broker.start({
    adminPort: 0,
    testControls: true,
    config: { 'offsets.topic.num.partitions': '1' },
  });
  const api = new ConsoleClient(broker.adminPort!);
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const env = { ...process.env, NODE: process.execPath, PYRALOG_ADMIN: `127.0.0.1:${broker.adminPort}` };
  const run = ({ command }: Change) =>
    promisify(exec)(`pyralog() { "$NODE" dist/pyralog.js "$@"; }; ${command}`, { env });
  const [topic, group] = ['-orders', "--it's mine"];
  try {
    const created = await api.call('topic/create', {
      topic,
      partitions: 1,
      configs: { 'retention.ms': '-1' },
    });
    const deleted = await api.call('topic/delete', { topic });
    await run(created);
    await run(await api.call('produce', { topic, key: null, value: { text: "'$x" }, headers: [] }));
    expect((await api.call('records', { topic })).records.map(({ value }) => value!.text)).toEqual([
      "'$x",
      "'$x",
    ]);
    await commitOffsets(cluster, group, [{ topic, partition: 0, offset: 0 }]);
    await run(await api.call('group/reset', { group, topic, to: '-1', execute: false }));
    expect((await api.call('group', { group })).partitions).toMatchObject([{ offset: 1 }]);
    await run(deleted);
    expect(await api.call('outline', { topic }).catch(String)).toContain('not-found');
    const saved = await api.call('test', { command: 'snapshot', args: { name: 'a b' } });
    expect(saved.command).toContain(`--admin 127.0.0.1:${broker.adminPort}`);
    await run(saved);
    expect((await api.call('test', { command: 'snapshots', args: {} })).result.snapshots).toEqual(['a b']);
  } finally {
    await cluster.close();
    await broker.stop();
  }
});
