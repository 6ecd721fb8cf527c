// Responses of brokers that a healthy cluster rarely gives, and the pacing and memory of writes.

import { ErrorCode } from '../../../../protocol';
import { Operation } from '../../../../src/security/authorizer/actions';
import { Turns } from '../../../../src/services/rest/pacer';
import { FREE_BYTES, Key, NO_RIGHTS, ScriptedRest, V3 } from './scripted-rest';

let rest: ScriptedRest;
beforeEach(async () => {
  rest = await new ScriptedRest().start();
});
afterEach(() => rest.close());

const each = (field: string, ...values: unknown[]) => ({ data: values.map((value) => ({ [field]: value })) });

describe('administration', () => {
  beforeEach(() => {
    rest.scripts[Key.describeConfigs] = ({ resources }: { resources: object[] }) => ({
      results: [{ ...resources[0], configs: [{ name: 'a', configSource: 99, synonyms: [{ source: 99 }] }] }],
    });
  });

  test.each<[string, object, object]>([
    ['/brokers', {}, { brokers: [0, 2, 10] }],
    ['/topics', {}, ['t', 'u', 'v']],
    [`${V3}/brokers`, {}, each('broker_id', 0, 2, 10)],
    [`${V3}/brokers/-/configs`, {}, each('broker_id', 0, 2, 10)],
    [V3, {}, { controller: { related: `http://localhost${V3}/brokers/0` } }],
    [V3, { controllerId: -1 }, { controller: null }],
    ['/v3/clusters', { clusterId: null }, each('cluster_id', '')],
    [`${V3}/topics/t`, { topics: [{ name: 't' }] }, { replication_factor: 0 }],
    [`${V3}/topics/t/partitions/0`, {}, { leader: { related: expect.stringMatching(/replicas\/0$/) } }],
    [`${V3}/topics/t/configs/a`, {}, { source: 'UNKNOWN', synonyms: [{ source: 'UNKNOWN' }] }],
    [`/topics/:long`, {}, { error_code: 400 }],
  ])('%s with the metadata %j has %j', async (target, metadata, expected) => {
    Object.assign(rest, { brokerIds: [2, 10, 0], onMetadata: () => metadata });
    expect(await rest.json(`GET ${target.replace(':long', 'x'.repeat(32_768))}`)).toMatchObject(expected);
  });

  test.each(['u', '-'])(
    'the settings of topic %s are sorted, and deleted topics are omitted',
    async (topic) => {
      rest.scripts[Key.describeConfigs] = ({ resources }: { resources: { resourceName: string }[] }) => ({
        results: resources.map((one) => ({
          ...one,
          errorCode: one.resourceName === 'u' ? 0 : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
          configs: [...'bca'].map((name) => ({ name })),
        })),
      });
      expect(await rest.json(`GET ${V3}/topics/${topic}/configs`)).toMatchObject(each('name', ...'abc'));
    },
  );

  test('adding partitions waits until the broker knows them', async () => {
    rest.onMetadata = () => {
      rest.partitionCount++;
      return {};
    };
    expect(await rest.json(`PATCH ${V3}/topics/t`, { partitions_count: 4 })).toMatchObject({
      partitions_count: 4,
    });
  });

  test.each([
    [[1, 0], true],
    [[1, 1], false],
    [[1, -1], false],
    [[], false],
  ])('a group with the member types %j is mixed: %s', async (types, isMixed) => {
    rest.scripts[Key.listGroups] = () => ({
      groups: [{ groupId: 'a' }, { groupId: 'g', protocolType: 'consumer' }],
    });
    rest.scripts[Key.consumerGroupDescribe] = () => ({
      groups: [{ members: types.map((memberType) => ({ memberType })) }],
    });
    expect(await rest.json(`GET ${V3}/consumer-groups/g`)).toMatchObject({
      is_mixed_consumer_group: isMixed,
      is_simple: false,
    });
  });

  test.each([
    ['', { errorCode: ErrorCode.GROUP_ID_NOT_FOUND }, { data: [] }],
    ['/g', { groupState: 'Dead' }, { error_code: 404 }],
  ])('consumer-groups%s lacks a group that has just been deleted', async (path, group, expected) => {
    rest.scripts[Key.listGroups] = () => ({ groups: [{ groupId: 'g' }] });
    rest.scripts[Key.consumerGroupDescribe] = () => ({
      groups: [{ errorCode: ErrorCode.GROUP_ID_NOT_FOUND }],
    });
    rest.scripts[Key.describeGroups] = () => ({ groups: [group] });
    expect(await rest.json(`GET ${V3}/consumer-groups${path}`)).toMatchObject(expected);
  });

  test.each([
    ['', { is_simple: true }],
    ['consumer', { is_simple: false }],
    ['connect', { error_code: 404 }],
  ])(
    'a group with the protocol type %j is read without listing the others',
    async (protocolType, expected) => {
      rest.scripts[Key.listGroups] = () => ({ groups: [{ groupId: 'g', protocolType }] });
      rest.scripts[Key.consumerGroupDescribe] = () => ({
        groups: [{ errorCode: ErrorCode.GROUP_ID_NOT_FOUND }],
      });
      rest.scripts[Key.describeGroups] = () => ({ groups: [{ groupState: 'Empty', protocolType }] });
      expect(await rest.json(`GET ${V3}/consumer-groups/g`)).toMatchObject(expected);
      expect(rest.countOf(Key.listGroups)).toBe(0);
    },
  );

  test('empty groups are described together, and one that has changed meanwhile alone', async () => {
    const names = Array.from({ length: 150 }, (_, at) => `g${100 + at}`);
    rest.brokerIds = [0];
    rest.scripts[Key.listGroups] = () => ({
      groups: names.map((groupId) => ({ groupId, groupState: 'Empty', groupType: 'classic' })),
    });
    rest.scripts[Key.describeGroups] = ({ groups }: { groups: string[] }) => ({
      groups: groups.map((groupId) => ({ groupId, groupState: groupId === 'g101' ? 'Dead' : 'Empty' })),
    });
    rest.scripts[Key.consumerGroupDescribe] = () => ({ groups: [{ groupState: 'Stable' }] });
    expect(await rest.json(`GET ${V3}/consumer-groups`)).toMatchObject({
      data: names.map((name) => ({ consumer_group_id: name, state: name === 'g101' ? 'STABLE' : 'EMPTY' })),
    });
    expect([Key.describeGroups, Key.consumerGroupDescribe].map((key) => rest.countOf(key))).toEqual([2, 1]);
  });

  test('a body is charged for its values', async () => {
    await rest.json('POST /consumers/g', Array(1_000).fill(0));
    expect(rest.memory.usedBytes).toBe(200_000 - FREE_BYTES);
  });

  test("the server's own errors are plain JSON", () => {
    expect(rest.api.errorResponse({ status: 408, message: 'slow' })).toMatchObject({
      status: 408,
      headers: { 'content-type': 'application/json' },
      body: ['{"error_code":408,"message":"slow"}'],
    });
  });
});

describe('writes', () => {
  const [LIST, STREAM] = ['POST /topics/t', `POST ${V3}/topics/t/records`];
  const headers = [{ name: '__key_schema_id' }, { name: '__value_schema_id' }];
  const int = { type: 'AVRO', schema: '"int"', data: 1 };
  const AVRO = { headers: { 'content-type': 'application/vnd.kafka.avro.v2+json' } };

  test.each<[string, string, object]>([
    [LIST, 'value', { key_schema: '"int"', records: [{ headers, key: 1 }] }],
    [LIST, 'key', { value_schema: '"int"', records: [{ headers, value: 1 }] }],
    [STREAM, 'value', { headers, key: int }],
    [STREAM, 'key', { headers, key: { type: 'JSON', data: 1 }, value: int }],
  ])('%s keeps only the schema header of the %s, which it has not framed', async (line, side, body) => {
    await rest.json(line, body, line === LIST ? AVRO : {});
    expect(String(rest.produced[0]).match(/__[a-z]+_schema_id/g)).toEqual([`__${side}_schema_id`]);
  });

  test("a topic's framing is read once in five seconds, also without the Read permission", async () => {
    rest.scripts[Key.listOffsets] = ({ topics }: { topics: { partitions: { timestamp: number }[] }[] }) => ({
      topics: [{ name: 't', partitions: [{ offset: Number(topics[0]!.partitions[0]!.timestamp === -1) }] }],
    });
    const afterMs = async (elapsedMs: number) => {
      rest.nowMs += elapsedMs;
      rest.results = [[{ value: Buffer.from('00000000000000000102', 'hex') }]];
      return { size: (await rest.json(STREAM, { value: int })).value.size, fetches: rest.fetches.length };
    };
    expect(await afterMs(0)).toEqual({ size: 10, fetches: 1 });
    expect(await afterMs(4_999)).toEqual({ size: 10, fetches: 1 });
    expect(await afterMs(1)).toEqual({ size: 10, fetches: 2 });
    rest.permissions = { ...NO_RIGHTS, sees: (operation) => operation === Operation.write };
    expect(await afterMs(5_000)).toEqual({ size: 10, fetches: 3 });
    rest.permissions = NO_RIGHTS;
    rest.nowMs += 5_000;
    await rest.json(STREAM, { value: int });
    expect(rest.fetches).toHaveLength(3);
  });

  test('a format without a schema ignores the schema fields', async () => {
    expect(await rest.json(LIST, { value_schema_id: 9, records: [{}] })).toMatchObject({
      value_schema_id: null,
    });
  });

  test('records that arrive together share a schema look-up', async () => {
    const register = jest.spyOn(rest.schemas, 'register');
    await rest.text(STREAM, JSON.stringify({ value: int }).repeat(3));
    expect(register).toHaveBeenCalledTimes(1);
  });

  test('a schema id is looked up in the context of the subject, or else of the topic', async () => {
    const byId = jest.spyOn(rest.schemas, 'byId');
    for (const choice of [{ subject: 's' }, { subject_name_strategy: 'RECORD_NAME' }])
      await rest.text(STREAM, { value: { schema_id: 9, ...choice } });
    expect(byId.mock.calls).toEqual([
      [9, 's'],
      [9, 't-value'],
    ]);
  });

  test.each([
    [LIST, '{"records":[{"partition":1},{}]}'],
    [`${LIST}/partitions/1`, '{"records":[{}]}'],
    [STREAM, '{"partition_id":1}{"x":1}'],
  ])('%s refreshes the partition count only for a new partition', async (line, body) => {
    await rest.json(LIST, { records: [{}] });
    await rest.json(LIST, { records: [{}] });
    expect(rest.countOf(Key.metadata)).toBe(1);
    rest.partitionCount = 2;
    expect(await rest.text(line, body)).toMatch(/"partition(_id)?":1,"offset":0/);
  });

  test('invalid records do not request their topic, which could create it', async () => {
    await rest.text(STREAM, { x: 1 });
    expect(rest.countOf(Key.metadata)).toBe(1);
  });

  test.each([
    [LIST, 'body of 64 KiB', 0, '{"records":[{}]}'.padEnd(65_536), 0],
    [LIST, 'larger body', 0, '{"records":[{}]}'.padEnd(65_537), 1],
    [LIST, 'list of 4,096 records', 0, { records: Array(4_096).fill({}) }, 0],
    [LIST, 'longer list', 0, { records: Array(4_097).fill({}) }, 1],
    [LIST, 'quick record', 0, { records: [{ headers }] }, 0],
    [LIST, 'slow record', 3, { records: [{ headers }] }, 4],
    [STREAM, 'quick record', 0, { headers }, 0],
    [STREAM, 'slow record', 3, { headers }, 4],
  ])('%s pauses as often as a %s needs', async (line, _title, stepMs, body, count) => {
    const next = jest.spyOn(Turns.prototype, 'next');
    rest.stepMs = stepMs;
    expect(await rest.text(line, body)).toContain('"offset":0');
    expect(next).toHaveBeenCalledTimes(count);
  });

  test.each([LIST, `${STREAM}:batch`])(
    '%s names the topic that its caller may not write to',
    async (line) => {
      rest.permissions = NO_RIGHTS;
      expect(await rest.text(line, '{}', { body: (_limit, denial) => Promise.reject(denial) })).toContain(
        'No Write permission on topic t ',
      );
    },
  );

  test.each<[string, Partial<ScriptedRest>, number, number]>([
    ['the permission', {}, 65_537, 200],
    ['no permission', { permissions: NO_RIGHTS }, 65_537, 40301],
    ['revoked credentials', { isRevoked: true }, 2, 40101],
  ])('a stream with %s has the matching result', async (_title, state, length, errorCode) => {
    Object.assign(rest, state);
    expect((await rest.json(STREAM, `${'{'.padEnd(length - 1)}}`)).error_code).toBe(errorCode);
  });

  test('a record of a stream may take a quarter of the memory', async () => {
    rest.bytesMax = 400;
    expect(await rest.text(STREAM, '{'.padEnd(101))).toContain('A record exceeds the limit of 100 bytes');
  });

  test('between chunks, a stream is charged only for a record that spans several', async () => {
    const used: number[] = [];
    async function* chunks() {
      for (const text of ['{', '', `"headers":${JSON.stringify(Array(200).fill({ name: 'h' }))}}`]) {
        yield Buffer.from(text.padEnd(10_000));
        used.push(rest.memory.usedBytes);
      }
    }
    const pieces = [];
    for await (const piece of (await rest.open(STREAM, '{}', { chunks })).body) pieces.push(piece);
    expect([used, pieces]).toEqual([
      [0, 80_000 - FREE_BYTES, 0],
      [expect.stringContaining('"error_code":200')],
    ]);
  });

  test.each([
    [ErrorCode.TOPIC_AUTHORIZATION_FAILED, 403, 40301],
    [ErrorCode.INVALID_RECORD, 200, 50002],
    [ErrorCode.NOT_ENOUGH_REPLICAS, 200, 50003],
  ])("the broker's error %i gives status %i and the result %i", async (errorCode, status, expected) => {
    rest.scripts[Key.produce] = () => {
      rest.nowMs += 60_000;
      return { responses: [{ name: 't', partitionResponses: [{ errorCode }] }] };
    };
    expect(await rest.open(LIST, { records: [{}] })).toMatchObject({
      status,
      body: [expect.stringContaining(`"error_code":${expected}`)],
    });
  });
});
