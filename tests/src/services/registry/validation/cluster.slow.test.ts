// Schema validation in simulated brokers. Broker 1 has the registry on; broker 2 leads the topic and has it off.
import {
  CreateTopicsRequest,
  CreateTopicsResponse,
  DescribeConfigsRequest,
  DescribeConfigsResponse,
  ErrorCode,
  ProduceRequest,
  ProduceResponse,
} from '../../../../../protocol';
import { type BatchShape, buildBatch, CompressionCode } from '../../../../../protocol/batch';
import { frame } from '../../../../../src/schema/framing';
import { validationFamilies } from '../../../../../src/services/admin/metrics/validation-metrics';
import { registryOf } from '../../../../../src/services/in-broker/registry';
import { createSchemaChecker } from '../../../../../src/services/in-broker/schema-checker';
import { ClusterWorld } from '../../../../support/cluster-world';
import { decodeReply } from '../../../../support/memory-client';

const LEADER = 2;
const json = (id: number, value: unknown): Buffer => frame(id, null, Buffer.from(JSON.stringify(value)));
let cluster: ClusterWorld;

async function create(name: string, settings: Readonly<Record<string, string>>) {
  const configs = Object.entries(settings).map(([key, value]) => ({ name: key, value }));
  const assignments = [{ partitionIndex: 0, brokerIds: [LEADER] }];
  const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs }];
  const response = await cluster.request(LEADER, CreateTopicsRequest, CreateTopicsResponse, 7, {
    topics,
    timeoutMs: 10_000,
  });
  await cluster.pass(200);
  return response.topics[0]!;
}

async function register(subject: string, schema: object): Promise<number> {
  const registry = registryOf(cluster.broker(1).services);
  const registering = registry.register(subject, { schema: JSON.stringify(schema), schemaType: 'JSON' });
  return (await cluster.until(registering)).schema.id;
}

function produceRequest(name: string, values: readonly Buffer[], shape: BatchShape = {}) {
  const records = buildBatch({
    records: values.map((value) => ({ timestamp: -1, key: null, value })),
    ...shape,
  });
  return { acks: -1, timeoutMs: 10_000, topicData: [{ name, partitionData: [{ index: 0, records }] }] };
}

async function produce(...args: Parameters<typeof produceRequest>) {
  const { responses } = await cluster.request(
    LEADER,
    ProduceRequest,
    ProduceResponse,
    12,
    produceRequest(...args),
  );
  return responses[0]!.partitionResponses[0]!;
}

beforeEach(async () => {
  cluster = new ClusterWorld({
    config: { 'registry.topic.replication.factor': '3' },
    configOf: (nodeId): Record<string, string> => (nodeId === 1 ? { 'registry.port': '0' } : {}),
    loadSchemaChecker: async (services) => createSchemaChecker(services),
  });
  await cluster.start();
});

test("pipelined batches keep their order while the broker catches up, and a rejected one keeps the producer's sequence", async () => {
  await create('t', { 'value.schema.validation': 'payload' });
  const id = await register('t-value', { type: 'integer' });
  const { client } = cluster.node(LEADER);
  const sent = client!.sent;
  const producer = (baseSequence: number) => ({ producerId: 7, producerEpoch: 0, baseSequence });
  client!.send(ProduceRequest, 12, produceRequest('t', [json(id, 1), json(id, 2)], producer(0)));
  client!.send(ProduceRequest, 12, produceRequest('t', [json(id, 3), json(id, 'x')], producer(2)));
  client!.send(
    ProduceRequest,
    12,
    produceRequest('t', [json(id, 3)], { ...producer(2), compression: CompressionCode.gzip }),
  );
  await cluster.untilTrue(() => client!.frames.length === sent + 3);
  const results = client!.frames
    .slice(sent)
    .map((one) => decodeReply(ProduceResponse, 12, one).responses[0]!.partitionResponses[0]!);
  expect(results).toMatchObject([
    { errorCode: ErrorCode.NONE, baseOffset: 0 },
    {
      errorCode: ErrorCode.INVALID_RECORD,
      errorMessage: expect.stringContaining('record 1, value: expected integer'),
      recordErrors: [{ batchIndex: 1, batchIndexErrorMessage: 'value: expected integer, found string' }],
    },
    { errorCode: ErrorCode.NONE, baseOffset: 2 },
  ]);
  const [invalid] = validationFamilies(cluster.broker(LEADER).services);
  expect([...invalid!.samples]).toEqual([{ labels: { topic: 't', part: 'value' }, value: 1 }]);
});

test('a batch that is too large to be decompressed on the event loop is validated too', async () => {
  await create('t', { 'redpanda.value.schema.id.validation': 'true' });
  const large = frame(await register('t-value', {}), null, Buffer.alloc(3 << 20));
  const shape = { compression: CompressionCode.gzip };
  expect(await produce('t', [large, json(99, 1)], shape)).toMatchObject({
    recordErrors: [{ batchIndex: 1 }],
  });
  expect(await produce('t', [large], shape)).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: 0 });
});

test('without a leader of _schemas a known id passes, and an unknown one gets a retriable error', async () => {
  await create('t', { 'confluent.value.schema.validation': 'true' });
  const id = await register('t-value', {});
  expect((await produce('t', [json(id, 1)])).errorCode).toBe(ErrorCode.NONE);
  for (const nodeId of [1, 3]) cluster.crash(nodeId);
  await cluster.pass(3_000);
  expect((await produce('t', [json(id + 1, 1)])).errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS);
  expect(await produce('t', [json(id, 2)])).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: 1 });
});

test('a topic is described with only the validation settings that it has, and wrong ones are refused', async () => {
  await create('plain', {});
  await create('t', { 'confluent.key.schema.validation': 'TRUE' });
  const resources = ['plain', 't'].map((resourceName) => ({
    resourceType: 2,
    resourceName,
    configurationKeys: null,
  }));
  const { results } = await cluster.request(LEADER, DescribeConfigsRequest, DescribeConfigsResponse, 4, {
    resources,
  });
  const shown = results.map(({ configs }) => configs.filter(({ name }) => /schema|subject/.test(name)));
  expect(shown).toMatchObject([[], [{ name: 'confluent.key.schema.validation', value: 'true' }]]);
  const custom = await create('u', { 'confluent.key.subject.name.strategy': 'com.example.Strategy' });
  const internal = await create('__transaction_state', { 'key.schema.validation': 'id' });
  expect([custom.errorCode, internal.errorCode]).toEqual([
    ErrorCode.INVALID_CONFIG,
    ErrorCode.INVALID_CONFIG,
  ]);
});
