// One broker. `npm run sim -- registry` covers clusters and faults.
import { type RunningBroker, startBroker } from '../../../../../src/broker/broker';
import { defaultBrokerConfig } from '../../../../../src/config/broker-config';
import { nodeHost } from '../../../../../src/host/node/host';
import { ReplicatedStore } from '../../../../../src/services/registry/replicated/store';
import type { WriteCommand } from '../../../../../src/services/registry/state/commands';
import { MemoryDisk } from '../../../../../storage';
import { lineLogger } from '../../../../support/fixtures';
import { waitUntil } from '../../../../support/wait';

let broker: RunningBroker;
let stores: readonly [ReplicatedStore, ReplicatedStore];

async function start(registryPort = '0'): Promise<void> {
  const config = defaultBrokerConfig({ 'journal.file.bytes': '1048576', 'registry.port': registryPort });
  const host = nodeHost(new MemoryDisk((run) => void setImmediate(run)));
  broker = await startBroker({ host, config, logger: lineLogger(), server: null });
  stores = [new ReplicatedStore(broker.services), new ReplicatedStore(broker.services)];
}

afterEach(async () => {
  for (const store of stores) store.close();
  await broker.stop();
});

const registration = (schema: string): WriteCommand => ({
  kind: 'register',
  subject: 's',
  content: { schema, schemaType: 'AVRO', references: [], metadata: null, ruleSet: null },
  id: null,
  version: null,
  isImport: false,
  basis: null,
});

test('two writers that share a turn still issue each id once', async () => {
  await start();
  const writes = [0, 1, 2, 3, 4, 5].map((at) => stores[at % 2]!.write(registration(`schema ${at}`)));
  const ids = (await Promise.all(writes)).map((result) => result.kind === 'registered' && result.id);
  expect(ids.toSorted()).toEqual([1, 2, 3, 4, 5, 6]);
});

test("a store applies another one's writes without a request", async () => {
  await start();
  await stores[0].write(registration('text'));
  expect(await waitUntil('the schema', () => stores[1].state.schemaById('.', 1))).toMatchObject({
    schema: 'text',
  });
});

test('a closed store rejects its pending write', async () => {
  await start();
  const write = stores[0].write(registration('text'));
  stores[0].close();
  await expect(write).rejects.toThrow('The broker is stopping');
});

test('nothing is written while no broker has the registry on', async () => {
  await start('-1');
  await expect(stores[0].write(registration('text'))).rejects.toThrow('no broker has the schema registry on');
});

test('a topic with several partitions is refused', async () => {
  await start('-1');
  const topics = [
    { name: '_schemas', numPartitions: 2, replicationFactor: 1, assignments: null, configs: [] },
  ];
  const request = { topics, validateOnly: false, timeoutMs: 30_000, isAutomatic: false };
  await new Promise((resolve) => broker.services.metadata.createTopics(request, resolve));
  await expect(stores[0].catchUp()).rejects.toThrow('_schemas has 2 partitions');
});
