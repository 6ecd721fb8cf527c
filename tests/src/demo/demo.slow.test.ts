import { committedOffsets } from '../../../src/client/admin/groups';
import { endOffsets } from '../../../src/client/admin/offsets';
import { Cluster } from '../../../src/client/cluster';
import { STOCK } from '../../../src/demo/demo';
import { startBrokerProcess } from '../../support/broker-process';
import { waitUntil } from '../../support/wait';

test('orders keep arriving and billing falls behind shipping, also after a reset', async () => {
  const broker = await startBrokerProcess({
    args: '--demo --port 0 --host 127.0.0.1 --test-controls'.split(' '),
  });
  const bootstrap = [{ host: '127.0.0.1', port: broker.port }];
  const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 20_000 });
  const readBy = async (group: string): Promise<number> =>
    (await committedOffsets(cluster, group)).reduce((sum, { offset }) => sum + offset, 0);
  const untilRead = (group: string, count: number): Promise<boolean> =>
    waitUntil(`${group} to read ${count} orders`, async () => (await readBy(group)) >= count, {
      intervalMs: 100,
    });
  try {
    await untilRead('shipping', 601);
    await untilRead('billing', 1);
    expect(await readBy('billing')).toBeLessThan(300);
    const stock = await endOffsets(cluster, [{ topic: STOCK, partition: 0 }]);
    expect([...stock.values()][0]).toBeGreaterThanOrEqual(600);

    const [, adminUrl] = await broker.waitForLog(/Console on ([^"]+)/);
    const headers = { 'content-type': 'application/json' };
    expect((await fetch(`${adminUrl}/test/reset`, { method: 'POST', headers, body: '{}' })).status).toBe(200);
    await untilRead('shipping', 1);
    expect(await readBy('shipping')).toBeLessThan(600);
    expect(broker.log()).not.toMatch(/Cannot reach|requested replicas/);
    await broker.stop();
    expect(await broker.exited).toMatchObject({ code: 0 });
  } finally {
    cluster.destroy();
    await broker.kill();
  }
});
