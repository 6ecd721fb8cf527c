import { describeQuotas, setQuotas } from '../../support/quotas';
import { servedVersions, startSimulatedBroker } from '../../support/simulated-broker';

const [exact, byDefault, specified] = [0, 1, 2];

test('lists the entities that have all types and names of the filter', async () => {
  const broker = await startSimulatedBroker();
  const values = { consumer_byte_rate: 5 };
  const entities = [
    { user: 'ann' },
    { user: null },
    { user: 'ann', 'client-id': 'app' },
    { 'client-id': 'app' },
    { 'client-id': null },
  ];
  await setQuotas(
    broker,
    entities.map((entity) => ({ entity, values })),
  );
  const find = async (
    ...[components, strict, version]: readonly [Parameters<typeof describeQuotas>[1], boolean?, number?]
  ) => {
    const found = await describeQuotas(broker, components, { strict, version });
    if (typeof found === 'string') return found;
    return found.map(({ entity }) =>
      entities.findIndex((one) => JSON.stringify(one) === JSON.stringify(entity)),
    );
  };
  for (const version of servedVersions(48)) {
    expect((await find([], false, version)).length).toBe(5);
  }
  expect(await find([], true)).toEqual([]);
  expect(await find([['user', exact, 'ann']])).toHaveLength(2);
  expect(await find([['user', exact, 'ann']], true)).toEqual([0]);
  expect(await find([['user', byDefault, null]])).toEqual([1]);
  expect(await find([['user', specified, null]])).toHaveLength(3);
  expect(
    await find(
      [
        ['client-id', specified, null],
        ['user', specified, null],
      ],
      true,
    ),
  ).toHaveLength(1);
  expect(await find([['ip', specified, null]])).toEqual([]);
});

test('a filter that means nothing is refused', async () => {
  const broker = await startSimulatedBroker();
  const refusal = (...components: NonNullable<Parameters<typeof describeQuotas>[1]>) =>
    describeQuotas(broker, components);
  expect([
    await refusal(['', specified, null]),
    await refusal(['user', specified, null], ['user', exact, 'ann']),
    await refusal(['planet', specified, null]),
    await refusal(['user', 3, null]),
    await refusal(['user', exact, null]),
    await refusal(['user', byDefault, 'ann']),
    await refusal(['user', specified, null], ['ip', specified, null]),
  ]).toEqual([
    '42 Invalid empty entity type.',
    '42 Entity type user cannot appear more than once in the filter.',
    '35 Unsupported entity type planet',
    '42 Unknown match type 3',
    '42 The filter requests an exact match, but has no name.',
    '42 The filter has the name ann, but does not request an exact match.',
    '42 A filter for addresses cannot be combined with one for users or client ids.',
  ]);
});

test("lists the values of an entity in Kafka's order, not in the order in which they were set", async () => {
  const broker = await startSimulatedBroker();
  const values = { producer_byte_rate: 1, consumer_byte_rate: 1, request_percentage: 1 };
  await setQuotas(broker, [{ entity: { user: 'ann' }, values }]);
  const [found] = (await describeQuotas(broker)) as { values: object }[];
  expect(Object.keys(found!.values)).toEqual([
    'consumer_byte_rate',
    'request_percentage',
    'producer_byte_rate',
  ]);
});
