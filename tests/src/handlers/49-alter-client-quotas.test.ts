import { AlterClientQuotasRequest, AlterClientQuotasResponse } from '../../../protocol';
import { describeQuotas, setQuotas } from '../../support/quotas';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

test('quotas are set and removed, and outlast restarts and snapshots', async () => {
  let broker = await startSimulatedBroker({ 'metadata.log.max.record.bytes.between.snapshots': '1' });
  const ann = { 'client-id': 'app', user: 'ann' };
  for (const version of servedVersions(49)) {
    const set = [
      { entity: ann, values: { producer_byte_rate: 1024, request_percentage: 12.5 } },
      { entity: { ip: null }, values: { connection_creation_rate: 7 } },
      { entity: { user: null }, values: { consumer_byte_rate: 3 } },
    ];
    expect(await setQuotas(broker, set, { version })).toEqual(['0 null', '0 null', '0 null']);
  }
  const removed = [
    { entity: { user: null }, values: { consumer_byte_rate: null, producer_byte_rate: null } },
  ];
  expect(await setQuotas(broker, removed, { validateOnly: true })).toEqual(['0 null']);
  expect(await describeQuotas(broker)).toHaveLength(3);
  expect(await setQuotas(broker, removed)).toEqual(['0 null']);
  for (let start = 0; start < 2; start++) {
    const left = await describeQuotas(broker);
    expect(left).toHaveLength(2);
    expect(left).toContainEqual({
      entity: ann,
      values: { producer_byte_rate: 1024, request_percentage: 12.5 },
    });
    expect(left).toContainEqual({ entity: { ip: null }, values: { connection_creation_rate: 7 } });
    expect(broker.broker.services.quotas.isActive).toBe(true);
    broker = await broker.restart('power');
  }
});

test('each entity succeeds or fails as a whole', async () => {
  const broker = await startSimulatedBroker();
  const bytes = { producer_byte_rate: 1 };
  const results = await setQuotas(broker, [
    { entity: { user: 'ok' }, values: bytes },
    { entity: {}, values: bytes },
    { entity: { user: '' }, values: bytes },
    { entity: { ip: '10.0.0.1', user: 'ann' }, values: {} },
    { entity: { ip: '10.0.0.1' }, values: bytes },
    { entity: { ip: '10.0.0.2' }, values: { connection_creation_rate: 2 ** 31 } },
    { entity: { user: 'a' }, values: { ...bytes, connection_creation_rate: 1 } },
    { entity: { user: 'b' }, values: { producer_byte_rate: 0 } },
    { entity: { user: 'c' }, values: { producer_byte_rate: 1.5 } },
    { entity: { user: 'd' }, values: { producer_byte_rate: Number.NaN } },
    { entity: { user: 'e' }, values: { consumer_byte_rate: 2 ** 64 } },
    { entity: { user: 'f' }, values: bytes },
    { entity: { user: 'f' }, values: bytes },
  ]);
  expect(results).toEqual([
    '0 null',
    '42 Invalid empty client quota entity',
    '42 Empty user not supported',
    '42 Invalid quota entity combination, IP entity should not be combined with User or ClientId',
    '42 Invalid configuration key producer_byte_rate',
    '42 Proposed value for connection_creation_rate is too large for an INT.',
    '42 Invalid configuration key connection_creation_rate',
    '42 Quota producer_byte_rate must be greater than 0',
    '42 producer_byte_rate cannot be a fractional value.',
    '42 Quota producer_byte_rate must be greater than 0',
    '42 Proposed value for consumer_byte_rate is too large for a LONG.',
    '42 An entity appears more than once in the request',
  ]);
  expect(await describeQuotas(broker)).toEqual([{ entity: { user: 'ok' }, values: bytes }]);
  const odd = await broker.request(AlterClientQuotasRequest, AlterClientQuotasResponse, 1, {
    entries: [
      { entity: [{ entityType: 'planet', entityName: 'x' }], ops: [] },
      { entity: [{ entityType: 'ip', entityName: 'nowhere.invalid' }], ops: [] },
    ],
    validateOnly: false,
  });
  expect(odd.entries).toEqual([
    {
      errorCode: 42,
      errorMessage: 'Unhandled client quota entity type: planet',
      entity: [{ entityType: 'planet', entityName: 'x' }],
    },
    {
      errorCode: 42,
      errorMessage: 'nowhere.invalid is not a valid IP or resolvable host.',
      entity: [{ entityType: 'ip', entityName: 'nowhere.invalid' }],
    },
  ]);
});
