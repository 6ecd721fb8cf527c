import { verifyReplicas } from '../../../../src/client/admin/verify';
import { Cluster } from '../../../../src/client/cluster';
import { Broker } from '../../../../src/embedded';
import { freePorts } from '../../../support/ports';

test('verifies the metadata log and all topics, or the named ones', async () => {
  const [port] = await freePorts(1);
  const broker = await Broker.start({ config: { listeners: `PLAINTEXT://127.0.0.1:${port}` } });
  const cluster = new Cluster({
    bootstrap: [{ host: '127.0.0.1', port: port! }],
    clientId: 'test',
    timeoutMs: 30_000,
  });
  try {
    await cluster.topic('t', true);
    const verified = { partition: 0, replicaCount: 1, findings: [], rest: null };
    const all = await verifyReplicas(cluster, []);
    expect(all).toMatchObject(['__cluster_metadata', 't'].map((topic) => ({ ...verified, topic })));
    expect(all[0]!.sizeBytes).toBeGreaterThan(0);
    expect(await verifyReplicas(cluster, ['t'])).toEqual([all[1]]);
    await expect(verifyReplicas(cluster, ['t', 'missing'])).rejects.toThrow('Topic missing');
  } finally {
    await cluster.close();
    await broker.stop();
  }
});
