// The errors, permissions and size limits of the HTTP API's conversions, at their boundaries.
import { ConsumerStateError } from '../../../../src/client/consume/consumer-errors';
import { ReadLimitError, type ReadRecord } from '../../../../src/client/consume/reader';
import { AuthenticationError } from '../../../../src/client/errors';
import { RejectedRequestError } from '../../../../src/http/errors';
import { HttpMemory } from '../../../../src/http/memory';
import { LimitError, PayloadError, SchemaError } from '../../../../src/schema/errors';
import { Operation, Resource } from '../../../../src/security/authorizer/actions';
import { restSchemasOf } from '../../../../src/services/in-broker/rest-schemas';
import { FULL_ACCESS } from '../../../../src/services/registry/access';
import {
  administrationDenial,
  instanceDenial,
  readDenial,
  writeDenial,
} from '../../../../src/services/rest/denials';
import { badRequest, restErrorOf } from '../../../../src/services/rest/errors';
import { RawJson, requiredBody, timestampOf } from '../../../../src/services/rest/fields';
import { encode, type Format, RecordPrinter } from '../../../../src/services/rest/formats';
import { ObjectStream, splitArray, splitContainer } from '../../../../src/services/rest/json-split';
import { parseInTurns } from '../../../../src/services/rest/large-json';
import { Pacer, Turns } from '../../../../src/services/rest/pacer';
import { TestRegistry } from '../registry/support/memory-store';
import { FREE_BYTES } from './scripted-rest';

const { registry } = new TestRegistry();
const schemas = restSchemasOf(registry, FULL_ACCESS);
const pacer = new Pacer(new Turns());
const hex = (text: string): Buffer => Buffer.from(text, 'hex');
afterEach(() => jest.restoreAllMocks());

/** An account that has used its free bytes, so that every further one is counted. */
function accountOf(bytesMax = 2 ** 29) {
  const memory = new HttpMemory(() => bytesMax);
  const account = memory.open('a');
  account.charge('body', FREE_BYTES);
  return { account, memory };
}

test.each([
  [new AuthenticationError('SASL', 'broker', 'wrong password'), 40101],
  [new ConsumerStateError('CLOSED', 'closed'), 40403],
  [new ReadLimitError({ topic: 't', partition: 0, offset: 0, endOffset: null }, 'large', 1), 40801],
  [new RejectedRequestError(408, 'slow'), 408],
  [new SchemaError('invalid'), 42205],
  [new PayloadError('invalid'), 400],
  [new LimitError('depth', 'deep'), 400],
])('%s becomes error %i', (error, errorCode) => {
  expect(restErrorOf(error).toJSON()).toEqual({ error_code: errorCode, message: error.message });
});

test.each([
  [1_000, ''],
  [1_001, '...'],
])('a message of %i characters keeps 1,000', (length, end) => {
  expect(badRequest('x'.repeat(length)).message).toBe('x'.repeat(1_000) + end);
});

test.each([
  ['write', 'topic', 'write'],
  ['read', 'topic', 'read,instance'],
  ['describe', 'group', 'instance'],
  ['describe', 'topic', ''],
  ['create', 'topic', 'administration'],
  ['alter', 'topic', 'administration'],
  ['alterConfigs', 'topic', 'administration'],
  ['create', 'cluster', 'administration'],
  ['alter', 'cluster', 'administration'],
  ['alterConfigs', 'cluster', 'administration'],
  ['alterConfigs', 'group', ''],
] as const)('%s on a %s passes the checks "%s"', (operation, resource, expected) => {
  const may = (wanted: number, type: number) =>
    wanted === Operation[operation] && type === Resource[resource];
  const permissions = { grantee: 'a client', may, sees: may, mayAny: may };
  const denials = {
    write: writeDenial(permissions, 't'),
    read: readDenial(permissions, 'topic', 't'),
    instance: instanceDenial(permissions, 'g'),
    administration: administrationDenial(permissions),
  };
  expect(
    Object.entries(denials)
      .flatMap(([name, denial]) => (denial === null ? [name] : []))
      .join(),
  ).toBe(expected);
});

test('an absent boolean is null, and a time may not precede 1970', () => {
  const body = requiredBody(Buffer.from('{"a":"TRUE","b":false}'), ['a', 'b']);
  expect([...'abc'].map((name) => body.boolean(name))).toEqual([true, false, null]);
  expect(() => timestampOf('1969-12-31T23:59:59.999Z', 'x')).toThrow('before 1970');
});

describe('splitting JSON', () => {
  const parse = async (text: string, { account } = accountOf()) =>
    parseInTurns(Buffer.from(text), ['.1'], pacer, account);

  test.each([
    [512, 0],
    [513, 600],
    [16_384, 600],
    [16_385, 600],
  ])('three elements in %i bytes are charged %i bytes', async (length, bytes) => {
    const held = accountOf();
    await parse('[1,2,3]'.padEnd(length), held);
    expect(held.memory.usedBytes).toBe(bytes);
  });

  test.each([
    [16_384, false],
    [16_385, true],
  ])('data of %i bytes stays unparsed: %s', async (length, isRaw) => {
    const [, data] = (await parse(`[0,"${'x'.repeat(length - 2)}"]`)) as unknown[];
    expect(data instanceof RawJson).toBe(isRaw);
  });

  test.each([
    ['~', /^The request body is too long/],
    ['{"a":{"b":~}}', /^a\.b is too long/],
    ['{1:"~"}', /expected a string/],
  ])('%s with a long number for ~ is rejected with %s', async (text, message) => {
    await expect(parse(text.replace('~', '1'.repeat(16_385)))).rejects.toThrow(message);
  });

  test.each([
    [63, 0],
    [64, 64],
    [129, 128],
  ])('%i members or records fit a limit of as many, and are charged as %i', async (count, charged) => {
    const [list, members, records] = [JSON.stringify(Array(count).fill(0)), accountOf(), accountOf()];
    await splitContainer(Buffer.from(list), count, pacer, members.account);
    await splitArray(Buffer.from(`{"r":${list}}`), 'r', count, pacer, records.account);
    expect([members.memory.usedBytes, records.memory.usedBytes]).toEqual([400 * charged, 512 * charged]);
  });

  test.each([
    ['[ ]', []],
    ['[,1]', ['null=', 'null=1']],
    ['[1,]', ['null=1', 'null=']],
    ['[1:2]', ['null=1:2']],
    ['{"a":}', ['"a"=']],
    ['{"a":1:2,"b":[3,4]}', ['"a"=1:2', '"b"=[3,4]']],
  ])('%s has the members %j', async (text, expected) => {
    const members = await splitContainer(Buffer.from(text), 9, pacer, accountOf().account);
    expect(members.map(({ name, value }) => `${name}=${value}`)).toEqual(expected);
  });

  test.each(['{"r":{"a":[1]}}', '{"r":{"a":1}}', '[{"r":1},[1]]', '{"r":1,"a":[1]}'])(
    '%s has no list r',
    async (text) => {
      expect((await splitArray(Buffer.from(text), 'r', 9, pacer, accountOf().account)).elements).toEqual([]);
    },
  );

  test('the buffer of a stream doubles up to its limit, and is not kept for the next object', () => {
    const stream = new ObjectStream(10);
    const concat = jest.spyOn(Buffer, 'concat');
    const objects = [...'{"a":1234} {}'].flatMap((text) => [...stream.add(Buffer.from(text))]);
    expect([objects.join(), concat.mock.calls.map(([, size]) => size)]).toEqual([
      '{"a":1234},{}',
      [1, 2, 4, 8, 10, 1, 2],
    ]);
  });
});

describe('converting a record', () => {
  beforeAll(() => schemas.register('t-key', 'AVRO', '"string"'));

  function printerOf(format: Format, { account } = accountOf(), runTask = registry.runTask) {
    const printer = new RecordPrinter(
      { key: format, value: format, hasHeaders: true, hasTimestamp: false },
      () => schemas,
      runTask,
      account,
    );
    return (record: Partial<ReadRecord>) =>
      printer.print({
        topic: 't',
        partition: 0,
        offset: 0,
        timestamp: 0,
        key: null,
        value: null,
        headers: [],
        leaderEpoch: 0,
        isAppendTime: false,
        ...record,
      });
  }

  test('charges four bytes for each character, for all records so far', async () => {
    const held = accountOf();
    const print = printerOf('binary', held);
    await print({});
    await print({
      key: hex('00'),
      headers: [
        { key: 'h', value: Buffer.alloc(4) },
        { key: 'h', value: null },
      ],
    });
    expect(held.memory.usedBytes).toBe(4 * (2 * (128 + 1 + 4) + 4 + 6 + 2 * (24 + 3) + 8));
  });

  test.each<[string, (length: number) => Partial<ReadRecord>]>([
    ['key', (length) => ({ key: Buffer.alloc(length) })],
    ['value', (length) => ({ value: Buffer.alloc(length) })],
    ['headers', (length) => ({ headers: [{ key: 'h'.repeat(length - 26), value: null }] })],
  ])('allows an eighth of the memory for the %s', async (part, recordOf) => {
    const print = (length: number) =>
      printerOf('binary', { ...accountOf(), account: new HttpMemory(() => 800).open('a') })(recordOf(length));
    expect(await print(100)).toContain('"offset":0');
    await expect(print(101)).rejects.toThrow(new RegExp(`^Cannot read the ${part} .* 100 bytes.*memory$`));
  });

  test('looks up a schema and its subjects once', async () => {
    const spies = [jest.spyOn(schemas, 'byId'), jest.spyOn(schemas, 'subjectsOf')];
    const print = printerOf('avro');
    for (let count = 0; count < 2; count++)
      expect(await print({ key: hex('0000000001046162') })).toContain('"key":"ab"');
    expect(spies.map(({ mock }) => mock.calls)).toEqual([[[1, 't-key']], [[1, 't-key']]]);
  });

  test('finds a schema by its GUID', async () => {
    const { guid } = registry.state.schemaById('.', 1)!;
    expect(await printerOf('avro')({ value: hex(`01${guid.replaceAll('-', '')}0261`) })).toContain(
      '"value":"a"',
    );
  });

  const LONG = Buffer.from(JSON.stringify(Array(40_000).fill(0)));

  test.each([
    [Object.assign(new Error('busy'), { errorCode: 50001 }), 50003, 50003],
    [new LimitError('size', 'large'), 400, 40801],
    [new PayloadError('invalid'), 400, 40801],
    [new TypeError('bug'), undefined, undefined],
  ])("reports the thread's %s as %s in a write and as %s in a read", async (error, ...expected) => {
    const fail = () => Promise.reject(error);
    const results = [
      encode(
        { format: 'json', schema: null, data: new RawJson(LONG), sizeBytes: LONG.length, path: 'value' },
        't',
        fail,
      ) as Promise<Buffer>,
      printerOf('json', accountOf(), fail)({ value: LONG }),
    ];
    expect(await Promise.all(results.map((result) => result.catch(({ errorCode }) => errorCode)))).toEqual(
      expected,
    );
  });

  test.each([['a'], [new RawJson(Buffer.from('"a"'))]])(
    'needs no thread for small data (%#)',
    async (data) => {
      expect(
        String(
          await encode({ format: 'string', schema: null, data, sizeBytes: 3, path: 'value' }, 't', () =>
            Promise.reject(new Error('busy')),
          ),
        ),
      ).toBe('a');
    },
  );
});
