import assert from 'node:assert/strict';
import { freePort } from '../../tests/support/ports';
import { waitUntil } from '../../tests/support/wait';
import { startBroker } from '../broker';
import { Running } from '../java/running';
import { Tools } from '../java/tools';
import { fetchJars } from '../jvm';
import { freshTopic, type Suite } from '../suite';

/** Metrics that a Java client reports of itself (KIP-714), read as Prometheus reads them. */
export const telemetrySuite: Suite = {
  name: 'telemetry',
  programs: ['java', 'mvn'],
  timeoutMs: 240_000,
  prepare: () => fetchJars('java'),
  run: async ({ report }) => {
    const adminPort = await freePort();
    const broker = await startBroker(['--admin-port', String(adminPort)]);
    const tools = new Tools(broker.bootstrap);
    const metrics = async (): Promise<string> =>
      (await fetch(`http://127.0.0.1:${adminPort}/metrics`)).text();
    await report.case('a consumer reports what a subscription asks for', async () => {
      const topic = freshTopic('telemetry');
      await tools.create(topic, 1);
      const subscription = ['--alter', '--name', 'all', '--interval', '500'];
      const wanted = ['--metrics', 'org.apache.kafka.consumer.fetch.manager.'];
      await tools.ok('kafka-client-metrics', [...subscription, ...wanted]);
      const consumer = new Running(tools, 'kafka-console-consumer', ['--topic', topic]);
      const reported = async (): Promise<string | false> => {
        const text = await metrics();
        return text.includes('kafka_client_consumer_fetch_manager_') && text;
      };
      const text = await waitUntil('metrics of the consumer', reported, { intervalMs: 200 }).finally(() =>
        consumer.stop(),
      );
      const names = new Set(
        Array.from(text.matchAll(/^(kafka_client_\w+)\{client_id="console-consumer"/gm), ([, name]) => name!),
      );
      assert.ok(names.size > 3, 'no metrics of the consumer');
      for (const name of names) assert.match(name, /^kafka_client_consumer_fetch_manager_/);
    });
    await report.case('the broker stops in order', async () => assert.equal(await broker.stop(), null));
  },
};
