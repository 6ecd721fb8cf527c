import { cpSync } from 'node:fs';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { markRewound } from '../../../../src/data-dir/rewind';
import { configRecord } from '../../../../src/services/registry/state/records';
import { KafkaStore } from '../../../../src/services/standalone/registry/kafka-store';
import { SchemasLog } from '../../../../src/services/standalone/registry/schemas-log';
import { useSites } from '../../../support/backup-sites';
import { lineLogger } from '../../../support/fixtures';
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

test.each([true, false])(
  'a registry skips the ids that a restore has lost; kept running: %s',
  async (keepsRunning) => {
    const [port] = await freePorts(1);
    const limits = { subjectsMax: 10, contextsMax: 10, memory: { check: () => null } };
    async function open(): Promise<KafkaStore> {
      const bootstrap = parseBootstrap(`127.0.0.1:${port}`)!;
      const cluster = new Cluster({ bootstrap, clientId: 'test', timeoutMs: 30_000 });
      const options = { topic: '_schemas', replicationFactor: 1, isValidated: true, limits };
      const opened = new KafkaStore(cluster, options, async () => {}, lineLogger());
      await opened.load();
      return opened;
    }
    async function register(schema: string): Promise<number> {
      const content = { schema, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null } as const;
      const command = { subject: 's', content, id: null, version: null, isImport: false, basis: null };
      return ((await store.write({ kind: 'register', ...command })) as { id: number }).id;
    }
    const first = await start('site', { port: port! });
    let store = await open();
    try {
      expect(await register('"int"')).toBe(1);
      if (!keepsRunning) store.close();
      await first.stop();
      await markRewound(path('site'), 'backup');
      await start('site', { port: port! });
      if (!keepsRunning) store = await open();
      expect(await register('"long"')).toBeGreaterThan(1e6);
    } finally {
      store.close();
    }
  },
);
