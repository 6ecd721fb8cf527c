import {
  describeLayout,
  reassign,
  setVoter,
  unregister,
  upgradeFeatures,
} from '../../../../src/client/admin/membership';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { Broker } from '../../../../src/embedded';

test('describes a single broker, and passes its refusals on', async () => {
  const broker = await Broker.start({ seed: [{ topic: 't', value: 'a' }] });
  const cluster = new Cluster({
    bootstrap: parseBootstrap(broker.bootstrapServers)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const { nodes, partitions, spaces } = await describeLayout(cluster);
  expect(nodes).toMatchObject([{ id: 1, address: broker.bootstrapServers, isAlive: true, isVoter: true }]);
  expect([...spaces]).toMatchObject([[1, { isCordoned: false }]]);
  expect(partitions).toMatchObject([
    { name: 't', replicas: [1], adding: [], sizesBytes: new Map([[1, 69]]) },
  ]);
  await expect(reassign(cluster, 't', 0, [2])).rejects.toThrow('broker 2, which is not registered');
  await expect(setVoter(cluster, nodes[0]!, false)).rejects.toThrow('the last voter');
  await expect(unregister(cluster, nodes[0]!)).rejects.toThrow('is alive');
  expect(await upgradeFeatures(cluster)).toEqual([]);
  await cluster.close();
  await broker.stop();
});
