/**
 * Compares how many pipelined Produce requests pass a quota, and the order of quota values. The quota windows are an
 * hour long, so the results do not depend on how fast the machine is.
 */
import * as protocol from '../../protocol';
import { ClientConnection } from '../../src/client/connection';
import { batch } from '../support/topics';
import { waitUntil } from '../support/wait';
import type { Broker } from './peer';
import type { Report } from './report';

export const QUOTAS_CONFIG: readonly string[] = ['quota.window.num=2', 'quota.window.size.seconds=3600'];

/** 36,000 bytes in a window: the third request exceeds it, and a fourth would be allowed after 15 minutes. */
const BYTES_PER_SECOND = 10;
const RECORDS = batch(['x'.repeat(15_000)]);
const STORED_COUNT = 3;
const PIPELINED_COUNT = 20;
const ACKS = [-1, 1, 0];
/** For requests that wrongly pass the quota to show. A slow machine can only hide such a fault, not invent one. */
const QUIET_MS = 1_000;
const TOPIC = 'pipelined';
const QUOTA_KEYS = [
  'producer_byte_rate',
  'consumer_byte_rate',
  'request_percentage',
  'controller_mutation_rate',
];

const produce = { request: protocol.ProduceRequest, response: protocol.ProduceResponse, versionMax: 9 };
const toPartition = (index: number, acks: number) => ({
  acks,
  timeoutMs: 30_000,
  topicData: [{ name: TOPIC, partitionData: [{ index, records: RECORDS }] }],
});

async function setQuotas(
  admin: ClientConnection,
  entityName: string,
  keys: readonly string[],
): Promise<void> {
  const ops = keys.map((key) => ({ key, value: BYTES_PER_SECOND, remove: false }));
  await admin.send(
    { request: protocol.AlterClientQuotasRequest, response: protocol.AlterClientQuotasResponse },
    { entries: [{ entity: [{ entityType: 'client-id', entityName }], ops }], validateOnly: false },
  );
}

async function orderOfValues(admin: ClientConnection, keys: readonly string[]): Promise<string> {
  const match = keys.join('+');
  await setQuotas(admin, match, keys);
  return waitUntil('the quota', async () => {
    const { entries } = await admin.send(
      { request: protocol.DescribeClientQuotasRequest, response: protocol.DescribeClientQuotasResponse },
      { components: [{ entityType: 'client-id', matchType: 0, match }], strict: true },
    );
    return entries?.[0]?.values.map(({ key }) => key).join() ?? false;
  });
}

/** -1 while the partition has no leader. */
async function endOffset(admin: ClientConnection, partitionIndex: number): Promise<number> {
  const { topics } = await admin.send(
    { request: protocol.ListOffsetsRequest, response: protocol.ListOffsetsResponse },
    { replicaId: -1, topics: [{ name: TOPIC, partitions: [{ partitionIndex, timestamp: -1 }] }] },
  );
  return Number(topics[0]!.partitions[0]!.offset);
}

/** Results by what was tried. */
async function observe(
  connect: (clientId: string) => Promise<ClientConnection>,
): Promise<Map<string, string>> {
  const admin = await connect('admin');
  const numPartitions = ACKS.length + 1;
  await admin.send(
    { request: protocol.CreateTopicsRequest, response: protocol.CreateTopicsResponse },
    {
      topics: [{ name: TOPIC, numPartitions, replicationFactor: 1, assignments: [], configs: [] }],
      timeoutMs: 60_000,
    },
  );
  for (let index = 0; index < numPartitions; index++)
    await waitUntil('a leader', async () => (await endOffset(admin, index)) === 0);
  for (const clientId of [...ACKS.map((acks) => `acks${acks}`), 'probe'])
    await setQuotas(admin, clientId, ['producer_byte_rate']);
  // Kafka applies quotas a moment after it has stored them, in order.
  const probe = await connect('probe');
  await waitUntil(
    'the quotas',
    async () => (await probe.send(produce, toPartition(ACKS.length, 1))).throttleTimeMs > 0,
  );
  const results = new Map<string, string>();
  for (const [index, acks] of ACKS.entries()) {
    const client = await connect(`acks${acks}`);
    const responses: string[] = [];
    for (let count = 0; count < PIPELINED_COUNT; count++) {
      const body = toPartition(index, acks);
      const sent =
        acks === 0
          ? client.sendOnly(produce, body)
          : client
              .send(produce, body)
              .then(({ throttleTimeMs }) => responses.push(throttleTimeMs > 0 ? 'throttled' : 'free'));
      // The remaining requests fail when the connection is closed.
      sent.catch(() => {});
    }
    await waitUntil(
      'the requests within the quota',
      async () =>
        (await endOffset(admin, index)) >= STORED_COUNT && (acks === 0 || responses.length >= STORED_COUNT),
    );
    await new Promise((resolve) => setTimeout(resolve, QUIET_MS));
    results.set(`acks ${acks}`, `${await endOffset(admin, index)} stored; responses: ${responses.join()}`);
  }
  for (let mask = 1; mask < 2 ** QUOTA_KEYS.length; mask++) {
    const keys = QUOTA_KEYS.filter((_key, at) => (mask >> at) & 1);
    results.set(`order of ${keys.join()}`, await orderOfValues(admin, keys));
  }
  return results;
}

async function resultsOf({ addresses }: Broker): Promise<Map<string, string>> {
  const clients: ClientConnection[] = [];
  try {
    return await observe(async (clientId) => {
      clients.push(await ClientConnection.open(addresses[0]!, { clientId, timeoutMs: 120_000 }));
      return clients.at(-1)!;
    });
  } finally {
    for (const client of clients) client.close();
  }
}

export async function compareQuotas(kafka: Broker, ours: Broker | null, report: Report): Promise<void> {
  const startMs = Date.now();
  const [expected, actual] = await Promise.all([resultsOf(kafka), ours === null ? null : resultsOf(ours)]);
  for (const [path, result] of expected) {
    if (report.isShown) console.log(`${path}: ${result}`);
    if (path.startsWith('acks') && !result.startsWith(`${STORED_COUNT} stored`))
      report.failed(`pipelined-quotas: with ${path} Kafka has ${result}`);
    if (actual !== null && actual.get(path) !== result)
      report.differs('pipelined-quotas', [{ path, kafka: result, ours: actual.get(path)! }]);
  }
  report.scenarioDone('pipelined-quotas', Date.now() - startMs);
}
