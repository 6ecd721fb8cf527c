import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { BatchingProducer } from '../../../../src/client/produce/batching-producer';
import { Broker } from '../../../../src/embedded';
import { waitUntil } from '../../../support/wait';

test('each record gets one result when the second half of a split batch fails', async () => {
  const broker = await Broker.start({ seed: [{ topic: 't', configs: { 'max.message.bytes': '1500' } }] });
  const bootstrap = parseBootstrap(broker.bootstrapServers)!;
  const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 30_000 });
  try {
    // The whole batch is too large, and its first half is written.
    broker.test.fault({ api: 'Produce', error: 'TOPIC_AUTHORIZATION_FAILED', skip: 2 });
    const producer = new BatchingProducer(cluster);
    const results: string[] = [];
    for (const name of ['first', 'second']) {
      const record = { timestamp: Date.now(), key: null, value: Buffer.alloc(1_000) };
      producer.send('t', 0, record, (result) => {
        results.push(`${name} ${result instanceof Error ? 'failed' : `at ${result.offset}`}`);
      });
    }
    await waitUntil('the second result', () => results.includes('second failed'));
    expect(results).toEqual(['first at 0', 'second failed']);
  } finally {
    await cluster.close();
    await broker.stop();
  }
});
