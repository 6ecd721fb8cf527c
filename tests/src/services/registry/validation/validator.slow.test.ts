import assert from 'node:assert/strict';
import { ErrorCode } from '../../../../../protocol';
import {
  buildBatch,
  CompressionCode,
  codecsInTurns,
  type NewRecord,
  validateBatch,
} from '../../../../../protocol/batch';
import { checkSchemaValidation, resolveSchemaValidation } from '../../../../../src/config/schema-validation';
import { checkTopicValidation } from '../../../../../src/metadata/controller/schema-validation';
import { emptyImage, ImageEdit } from '../../../../../src/metadata/image';
import type { MetadataRecord } from '../../../../../src/metadata/records';
import type { SchemaRejection } from '../../../../../src/partition/schema-check';
import { validationOf } from '../../../../../src/partition/settings';
import { frame } from '../../../../../src/schema/framing';
import { SchemaValidator } from '../../../../../src/services/registry/validation/validator';
import { SchemaValidationCounts } from '../../../../../src/telemetry/schema-validation';
import { wideSchema } from '../../../../support/costly-schema';
import { topicConfig } from '../../../../support/fixtures';
import { TestRegistry } from '../support/memory-store';

type Settings = Readonly<Record<string, string>>;
const mapOf = (settings: Settings) => new Map(Object.entries(settings));

const ID = { 'confluent.value.schema.validation': 'true' };
const PAYLOAD = { 'value.schema.validation': 'payload' };
const COUNT = { 'value.schema.validation': 'count' };
const ORDER = JSON.stringify({
  title: 'Order',
  properties: { sku: { type: 'string' }, tags: { items: { type: 'integer' } } },
});

const json = (id: number, value: unknown): Buffer => frame(id, null, Buffer.from(JSON.stringify(value)));

/** A broker that validates, and another through which schemas are registered. */
class Setup {
  readonly writer = new TestRegistry();
  readonly local = new TestRegistry(this.writer.store.log);
  readonly counts = new SchemaValidationCounts();
  readonly warnings: string[] = [];
  turnCount = 0;
  readonly #validator: SchemaValidator;

  constructor() {
    const endOfTurn = (run: () => void): void => {
      this.turnCount++;
      setImmediate(run);
    };
    const note = (message: unknown): void => void this.warnings.push(String(message));
    this.#validator = new SchemaValidator({
      registry: this.local.registry,
      host: {
        codecs: codecsInTurns(endOfTurn, { hereSizeBytesMax: 0, validatedHereSizeBytesMax: 0 }),
        endOfTurn,
        monotonic: { nowMs: () => 0 },
      },
      logger: { warn: note, error: note },
      countsOf: () => this.counts,
      heldSizeBytesMax: 1 << 20,
    });
  }

  async register(subject: string, schema = ORDER, schemaType: 'JSON' | 'AVRO' | 'PROTOBUF' = 'JSON') {
    return (await this.writer.registry.register(subject, { schema, schemaType })).schema;
  }

  check(
    settings: Settings,
    items: readonly (Buffer | null | Partial<NewRecord>)[],
    compression: CompressionCode = CompressionCode.none,
  ) {
    const records = items.map((item) => ({
      timestamp: 0,
      key: null,
      value: null,
      ...(item === null || Buffer.isBuffer(item) ? { value: item } : item),
    }));
    const parts = resolveSchemaValidation(mapOf(settings))!;
    const bytes = buildBatch({ records, compression });
    const result = validateBatch(
      bytes,
      { ...validationOf('t', 0, topicConfig()), reportsContents: true },
      0,
      12,
    );
    assert(result.errorCode === 0);
    const batch = { topicName: 't', parts, records: bytes, contents: result.contents! };
    return new Promise<SchemaRejection | null>((resolve) => this.#validator.check(batch, resolve));
  }

  /** One line for each record error. */
  async errors(...args: Parameters<Setup['check']>): Promise<string[]> {
    const rejection = await this.check(...args);
    if (rejection !== null) expect(rejection.errorCode).toBe(ErrorCode.INVALID_RECORD);
    return rejection?.recordErrors.map(({ batchIndex, message }) => `${batchIndex} ${message}`) ?? [];
  }
}

describe('schema ids', () => {
  test('an id must be under the subject of its topic, and null passes', async () => {
    const setup = new Setup();
    await setup.register('t-value');
    await setup.register('other-value', '{}');
    const values = [
      json(1, 'unchecked'),
      null,
      json(2, {}),
      json(3, {}),
      Buffer.from('{"sku":1}'),
      Buffer.alloc(4),
    ];
    expect(await setup.errors(ID, values)).toEqual([
      '2 value: schema id 2 is not registered under the subject t-value',
      '3 value: schema id 3 is not registered',
      expect.stringMatching(/^4 value: it has no schema id/),
      expect.stringMatching(/^5 value: it has no schema id/),
    ]);
    expect(setup.counts).toMatchObject({ invalid: { key: 0, value: 4 }, rejectedBatches: 1 });
  });

  test('a known id needs neither a wait nor a writer, and an unknown one is then retriable', async () => {
    const setup = new Setup();
    await setup.register('t-value');
    await setup.local.registry.catchUp();
    setup.local.store.hasWriter = false;
    expect(await setup.check(ID, [json(1, 1), null, json(1, 2)])).toBeNull();
    expect(setup.turnCount).toBe(0);
    for (const id of [2, 3])
      expect(await setup.check(ID, [json(1, 1), json(id, 1)])).toMatchObject({
        errorCode: ErrorCode.NOT_ENOUGH_REPLICAS,
      });
    expect(setup.warnings).toEqual([expect.stringContaining('the schema registry is unavailable')]);
    expect(await setup.check(COUNT, [json(2, 1)])).toBeNull();
    expect(setup.counts.unavailableBatches).toBe(3);
  });

  test('one odd record among those of a known id is found, wherever it is', async () => {
    const setup = new Setup();
    await setup.register('t-key');
    await setup.local.registry.catchUp();
    const settings = { 'key.schema.validation': 'id' };
    const odd = [
      Buffer.alloc(0),
      json(1, 0).subarray(0, 4),
      json(257, 0),
      json(-1, 0),
      Buffer.of(1, 0, 0, 0, 1),
    ];
    for (const headers of [[], [{ key: 'trace', value: null }]]) {
      const keyed = (key: Buffer | null) => ({ key, value: json(7, 0), headers });
      const valid = [keyed(json(1, 0)), keyed(null)];
      expect(await setup.errors(settings, valid)).toEqual([]);
      for (const key of odd) {
        expect(await setup.errors(settings, [...valid, keyed(key)])).toEqual([
          expect.stringMatching(/^2 key/),
        ]);
        expect(await setup.errors(settings, [keyed(key), ...valid])).toEqual([
          expect.stringMatching(/^0 key/),
        ]);
      }
    }
  });

  test.each<[string, (id: number) => Partial<NewRecord>]>([
    ['a prefix', (id) => ({ value: Buffer.of(0, 0, 0, 0, 0, 0, 0, 0, id) })],
    ['an envelope', (id) => ({ value: Buffer.from(`{"schemaId":${id},"payload":{}}`) })],
    [
      'a header',
      (id) => ({
        value: Buffer.of(2),
        headers: [{ key: 'apicurio.value.globalId', value: Buffer.of(0, 0, 0, 0, 0, 0, 0, id) }],
      }),
    ],
  ])('a known id of Apicurio in %s needs no turn, and another one beside it is found', async (_, record) => {
    const setup = new Setup();
    await setup.register('t-value');
    await setup.local.registry.catchUp();
    expect([await setup.check(ID, [record(1), null, record(1)]), setup.turnCount]).toEqual([null, 0]);
    expect(await setup.errors(ID, [record(1), record(2)])).toEqual([
      '1 value: schema id 2 is not registered',
    ]);
    expect(await setup.errors(ID, [record(1), Buffer.of(2)])).toEqual([
      expect.stringMatching(/^1 .*no schema id/),
    ]);
  });

  test("the payload in Apicurio's envelope is checked", async () => {
    const setup = new Setup();
    await setup.register('t-value');
    const records = ['"a"}}', '"a"}}\n', '1}}', '"a"}]'].map((end) =>
      Buffer.from(`{"schemaId":1,"payload":{"sku":${end}`),
    );
    expect(await setup.errors(PAYLOAD, records)).toEqual([
      expect.stringMatching(/^2 .*sku/),
      expect.stringMatching(/^3 .*no schema id/),
    ]);
  });

  test('a soft-deleted version passes, and a permanently deleted one does not', async () => {
    const setup = new Setup();
    await setup.register('t-value');
    await setup.local.call('DELETE /subjects/t-value');
    expect(await setup.errors(ID, [json(1, {})])).toEqual([]);
    await setup.local.call('DELETE /subjects/t-value?permanent=true');
    expect(await setup.errors(ID, [json(1, {})])).toEqual(['0 value: schema id 1 is not registered']);
  });

  test('a subject in another context counts', async () => {
    const setup = new Setup();
    await setup.register('other-value', 'false');
    await setup.register(':.team:t-value');
    expect(await setup.errors(PAYLOAD, [json(1, {})])).toEqual([]);
  });

  test.each([ID, PAYLOAD])('the last schema header takes the place of the frame: %o', async (settings) => {
    const setup = new Setup();
    const { guid } = await setup.register('t-value');
    await setup.local.registry.catchUp();
    const known = Buffer.from(`01${guid.replaceAll('-', '')}`, 'hex');
    const record = (value: Buffer, ...names: Buffer[]) => ({
      value,
      headers: [
        { key: 'trace', value: null },
        ...names.map((name) => ({ key: '__value_schema_id', value: name })),
      ],
    });
    const valid = record(Buffer.from('{}'), Buffer.alloc(17, 1), known);
    expect(await setup.errors(settings, [valid, valid])).toEqual([]);
    expect(
      await setup.errors(settings, [
        json(1, {}),
        record(json(1, {}), Buffer.alloc(17, 1)),
        record(json(1, {}), Buffer.of(7)),
      ]),
    ).toEqual([
      '1 value: schema GUID 01010101-0101-0101-0101-010101010101 is not registered',
      '2 value: the header __value_schema_id holds neither a schema id nor a GUID',
    ]);
  });

  test.each([
    ['RecordNameStrategy', ''],
    ['io.confluent.kafka.serializers.subject.TopicRecordNameStrategy', 't-'],
  ])('%s takes the name from the schema', async (strategy, prefix) => {
    const setup = new Setup();
    await setup.register(`${prefix}Order`);
    await setup.register(`${prefix}shop.Item`, '{"type":"record","name":"shop.Item","fields":[]}', 'AVRO');
    await setup.register('t-value', '{}');
    await setup.register('other', '{"title":"Other"}');
    const values = [json(1, {}), frame(2, null, Buffer.alloc(0)), json(3, {}), json(4, {})];
    expect(await setup.errors({ ...ID, 'redpanda.value.subject.name.strategy': strategy }, values)).toEqual([
      expect.stringMatching(/^2 value: schema id 3 has no record name/),
      `3 value: schema id 4 is not registered under the subject ${prefix}Other`,
    ]);
  });
});

describe('payloads', () => {
  test('the message indexes of Protobuf select the record name and the type', async () => {
    const setup = new Setup();
    const text = 'syntax = "proto3"; package shop; message A {} message B { string sku = 1; }';
    await setup.register('shop.B', text, 'PROTOBUF');
    const sku = (byte: number): Buffer => Buffer.of(0x0a, 1, byte);
    const values = [
      frame(1, [1], sku(0x61)),
      frame(1, [1], sku(0xff)),
      frame(1, [0], sku(0x61)),
      frame(1, [2], sku(0x61)),
    ];
    expect(
      await setup.errors(
        { ...PAYLOAD, 'confluent.value.subject.name.strategy': 'RecordNameStrategy' },
        values,
      ),
    ).toEqual([
      expect.stringMatching(/^1 value: .*sku/),
      '2 value: schema id 1 is not registered under the subject shop.A',
      expect.stringMatching(/^3 value: schema id 1: /),
    ]);
  });

  test.each([CompressionCode.none, CompressionCode.gzip])(
    'errors name record, part and field, with codec %d',
    async (codec) => {
      const setup = new Setup();
      await setup.register('t-value');
      await setup.register('t-key', '"int"', 'AVRO');
      const records = [
        { key: frame(2, null, Buffer.of(2)), value: json(1, { sku: 'a' }) },
        { key: frame(2, null, Buffer.of(0x80)), value: json(1, { tags: [1, 'a'] }) },
      ];
      const rejection = await setup.check({ ...PAYLOAD, 'key.schema.validation': 'payload' }, records, codec);
      const message = expect.stringMatching(
        /^key: .+; value: field tags\[1\]: expected integer, found string$/,
      );
      expect(rejection?.recordErrors).toEqual([{ batchIndex: 1, message }]);
      expect(rejection?.errorMessage).toMatch(/record 1, key: .*tags\[1\]/);
    },
  );

  test.each(['gzip', 'snappy', 'lz4', 'zstd'] as const)(
    '%s batches that wait together keep their own records',
    async (name) => {
      const setup = new Setup();
      await setup.register('t-value');
      const batchWithErrorAt = (index: number) =>
        [0, 1, 2].map((at) => json(1, { sku: at === index ? 123 : 'a' }));
      // The second round finds the memory that the first has released.
      for (let round = 0; round < 2; round++) {
        const rejections = await Promise.all(
          [0, 1, 2].map((index) => setup.check(PAYLOAD, batchWithErrorAt(index), CompressionCode[name])),
        );
        const indexes = rejections.map((rejection) =>
          rejection?.recordErrors.map(({ batchIndex }) => batchIndex),
        );
        expect(indexes).toEqual([[0], [1], [2]]);
      }
    },
  );

  test('count accepts the batch and counts its invalid records', async () => {
    const setup = new Setup();
    await setup.register('t-value');
    expect(await setup.check(COUNT, [json(1, { sku: 1 }), json(1, {}), json(9, {})])).toBeNull();
    expect(setup.counts).toMatchObject({ invalid: { value: 2 }, rejectedBatches: 0 });
  });

  test('a long batch takes several turns, and has a limited number of errors', async () => {
    const setup = new Setup();
    await setup.local.registry.parse(
      await setup.local.registry
        .register('t-value', { schema: ORDER, schemaType: 'JSON' })
        .then(({ schema }) => schema),
    );
    expect(await setup.errors(PAYLOAD, Array(2000).fill(json(1, { sku: 1 })))).toHaveLength(100);
    expect(setup.counts.invalid.value).toBe(2000);
    expect(setup.turnCount).toBeGreaterThan(2);
  });

  test('a payload that needs more than a turn is checked by the worker', async () => {
    const setup = new Setup();
    await setup.register('t-value');
    const large = json(1, { tags: [...Array(17_000).fill(1), 'a'] });
    expect(await setup.errors(PAYLOAD, [large, json(1, {})])).toEqual([
      '0 value: field tags[17000]: expected integer, found string',
    ]);
    expect(setup.local.tasks).toEqual(['validate', 'validate+schema']);
  });

  test('costly payloads take several turns on the thread, which end with the first invalid one', async () => {
    const setup = new Setup();
    await setup.register('t-value');
    const [valid, invalid] = [1, 'a'].map((last) => json(1, { tags: [...Array(70_000).fill(1), last] }));
    expect(await setup.errors(PAYLOAD, [valid!, invalid!, invalid!])).toEqual([
      expect.stringMatching(/^1 value/),
    ]);
    expect(setup.local.tasks).toEqual(['validate', 'validate+schema', 'validate']);
  });

  test("JSON that can never fit into the thread's heap is refused, and 1 MB of ordinary JSON passes", async () => {
    const setup = new Setup();
    await setup.register('t-value');
    for (const value of [Array(1_200_000).fill(1), Array(200_000).fill({}), 'a'.repeat(9_000_000)]) {
      // The first record goes to the thread in the same task, and must not be blamed.
      const batch = [json(1, { tags: Array(17_000).fill(1) }), json(1, value)];
      expect(await setup.errors(PAYLOAD, batch, CompressionCode.gzip)).toEqual([
        expect.stringMatching(/^1 value: .*has 48 MiB of memory/),
      ]);
    }
    expect(
      await setup.check(PAYLOAD, [json(1, Array(25_000).fill({ sku: 'A-1234', count: 1, price: 19.5 }))]),
    ).toBeNull();
  });

  test('a schema that is too costly for the event loop is sent to the thread once, and payloads together', async () => {
    const setup = new Setup();
    await setup.register('t-Wide', wideSchema(), 'JSON');
    const settings = { ...PAYLOAD, 'confluent.value.subject.name.strategy': 'TopicRecordNameStrategy' };
    expect(await setup.errors(settings, [json(1, { p7: 'a' }), json(1, { p7: 1 }), json(1, {})])).toEqual([
      '1 value: field p7: expected string, found number',
    ]);
    expect(setup.local.tasks).toEqual(['name', 'name+schema', 'validate']);
  });
});

describe('settings', () => {
  test.each<[Settings, boolean]>([
    [{ ...ID, ...PAYLOAD }, true],
    [{ ...ID, ...COUNT }, false],
    [{ ...ID, 'redpanda.value.schema.id.validation': 'false' }, false],
    [
      {
        'confluent.key.subject.name.strategy': 'RecordNameStrategy',
        'redpanda.key.subject.name.strategy': 'TopicNameStrategy',
      },
      false,
    ],
  ])('%o agree: %s', (settings, agrees) => {
    expect(checkSchemaValidation(mapOf(settings))).toEqual(
      agrees ? null : expect.stringContaining('contradicts'),
    );
  });

  const broker = (id: number, rest: object) => ({
    id,
    incarnation: '',
    epoch: 0,
    endpoints: [],
    rack: null,
    isFenced: false,
    ...rest,
  });
  function imageOf(brokers: readonly object[], ...more: MetadataRecord[]) {
    const edit = new ImageEdit(emptyImage('c'));
    for (const [id, rest] of brokers.entries())
      edit.apply({ kind: 'register-broker', broker: broker(id, rest) });
    for (const record of more) edit.apply(record);
    return edit.done(1);
  }

  test.each<[string, Settings, object[], string | undefined]>([
    ['t', {}, [{ hasRegistry: true }, {}], undefined],
    ['t', {}, [{}], 'no broker has the schema registry on'],
    ['t', COUNT, [{}], undefined],
    ['_schemas', {}, [{ hasRegistry: true }], 'the broker itself writes its records'],
  ])('validation of %s that had %o, with the brokers %j', (name, before, brokers, reason) => {
    const error = checkTopicValidation(name, mapOf(before), mapOf(PAYLOAD), imageOf(brokers));
    expect(error?.errorMessage).toEqual(reason && expect.stringContaining(reason));
  });
});
