import { cpSync } from 'node:fs';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { markRewound } from '../../../../src/data-dir/rewind';
import { configRecord } from '../../../../src/services/registry/state/records';
import { SchemasLog } from '../../../../src/services/standalone/registry/schemas-log';
import { useSites } from '../../../support/backup-sites';
import { freePorts } from '../../../support/ports';

const { path, start } = useSites();

test('a registry drops its history when the broker returns with another of the same length', async () => {
  const [port] = await freePorts(1);
  const first = await start('one', { port: port! });
  await first.create('schemas');
  await first.stop();
  cpSync(path('one'), path('other'), { recursive: true });
  const cluster = new Cluster({
    bootstrap: parseBootstrap(first.address)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const reader = new SchemasLog(cluster, 'schemas');
  try {
    for (const alias of ['one', 'other']) {
      const site = await start(alias, { port: port! });
      const writer = new SchemasLog(site.cluster, 'schemas');
      await writer.catchUp();
      await writer.append([configRecord('s', { alias })]);
      await reader.catchUp();
      expect(reader.state.config('s')?.alias).toBe(alias);
      await site.stop();
    }
  } finally {
    await cluster.close();
  }
});

test('a registry skips the ids that a restore may have lost, also if it has kept running', async () => {
  const [port] = await freePorts(1);
  const first = await start('site', { port: port! });
  await first.create('schemas');
  const cluster = new Cluster({
    bootstrap: parseBootstrap(first.address)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const floorOf = async (log: SchemasLog): Promise<number> => {
    await log.catchUp();
    await log.raiseIdFloor();
    return log.idFloor;
  };
  const running = new SchemasLog(cluster, 'schemas');
  try {
    expect(await floorOf(running)).toBe(0);
    await first.stop();
    await markRewound(path('site'), 'backup');
    await start('site', { port: port! });
    for (const log of [running, new SchemasLog(cluster, 'schemas')])
      expect(await floorOf(log)).toBeGreaterThanOrEqual(1e6);
  } finally {
    await cluster.close();
  }
});
