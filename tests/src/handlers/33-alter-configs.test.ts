import { AlterConfigsRequest, AlterConfigsResponse, ErrorCode } from '../../../protocol';
import { configTexts } from '../../support/configs';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't', { configs: { 'retention.ms': '5000', 'segment.ms': '77777' } });
});

async function request(
  resources: readonly (readonly [
    type: number,
    name: string,
    values: Readonly<Record<string, string | null>>,
  ])[],
  validateOnly = false,
  version = 2,
) {
  const { responses } = await broker.request(AlterConfigsRequest, AlterConfigsResponse, version, {
    resources: resources.map(([resourceType, resourceName, values]) => ({
      resourceType,
      resourceName,
      configs: Object.entries(values).map(([name, value]) => ({ name, value })),
    })),
    validateOnly,
  });
  return responses.map(({ errorCode }) => errorCode);
}

const ofTopic = () => configTexts(broker, 2, 't', ['retention.ms', 'segment.ms', 'max.message.bytes']);

test('every version replaces all settings, with effect at once', async () => {
  for (const version of servedVersions(33)) {
    expect(await request([[2, 't', { 'max.message.bytes': `${1000 + version}` }]], false, version)).toEqual([
      0,
    ]);
    expect(await ofTopic()).toEqual({
      'max.message.bytes': `${1000 + version} (1)`,
      'retention.ms': '604800000 (5)',
      'segment.ms': '604800000 (5)',
    });
  }
  expect((await produceTo(broker, 't', batch([{ value: Buffer.alloc(5000) }]))).errorCode).toBe(
    ErrorCode.MESSAGE_TOO_LARGE,
  );
  expect(await request([[2, 't', {}]])).toEqual([0]);
  expect((await produceTo(broker, 't', batch([{ value: Buffer.alloc(5000) }]))).errorCode).toBe(0);
});

test('alters brokers, groups and client metrics, but not loggers', async () => {
  expect(
    await request([
      [4, '1', { 'log.retention.ms': '700' }],
      [4, '', { 'log.retention.ms': '600' }],
      [32, 'g', { 'share.isolation.level': 'read_committed' }],
      [16, 'm', { 'interval.ms': '1000' }],
      [8, '1', { root: 'WARN' }],
    ]),
  ).toEqual([0, 0, 0, 0, ErrorCode.INVALID_REQUEST]);
  expect(await ofTopic()).toMatchObject({ 'retention.ms': '5000 (1)' });
  expect(await configTexts(broker, 4, '1', ['log.retention.ms'])).toEqual({ 'log.retention.ms': '700 (2)' });
  expect(await request([[4, '1', {}]])).toEqual([0]);
  expect(await configTexts(broker, 4, '1', ['log.retention.ms'])).toEqual({ 'log.retention.ms': '600 (3)' });
});

test('a refused request changes nothing', async () => {
  const before = await ofTopic();
  expect(await request([[2, 't', { 'retention.ms': null }]])).toEqual([ErrorCode.INVALID_REQUEST]);
  expect(await request([[2, 't', { 'retention.ms': 'soon' }]])).toEqual([ErrorCode.INVALID_CONFIG]);
  expect(await request([[2, 't', { 'no.such.key': '1' }]])).toEqual([ErrorCode.INVALID_CONFIG]);
  expect(await request([[2, 'missing', {}]])).toEqual([ErrorCode.UNKNOWN_TOPIC_OR_PARTITION]);
  expect(await request([[5, 't', {}]])).toEqual([ErrorCode.INVALID_REQUEST]);
  expect(
    await request([
      [2, 't', {}],
      [2, 't', {}],
    ]),
  ).toEqual([ErrorCode.INVALID_REQUEST, ErrorCode.INVALID_REQUEST]);
  expect(await request([[2, 't', {}]], true)).toEqual([0]);
  expect(await ofTopic()).toEqual(before);
});
