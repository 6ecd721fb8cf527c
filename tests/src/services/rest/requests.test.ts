// The parts of the HTTP API that need no broker.
import { readFileSync } from 'node:fs';
import { parse } from 'yaml';
import { HttpMemory } from '../../../../src/http/memory';
import { nextTurn } from '../../../../src/http/next-turn';
import { restRoutes } from '../../../../src/services/rest/api';
import { base64Of, integerOf, parseBody, RawJson, timestampOf } from '../../../../src/services/rest/fields';
import { ObjectStream, splitArray } from '../../../../src/services/rest/json-split';
import { parseInTurns } from '../../../../src/services/rest/large-json';
import { Pacer, Turns } from '../../../../src/services/rest/pacer';

const memory = new HttpMemory(() => 2 ** 29).open('test');
const turns = new Turns();

interface Operation {
  readonly requestBody?: { readonly content: object };
}

test('the OpenAPI description has the paths, methods and request types of the route table', () => {
  const text = readFileSync('docs/guides/http-api.openapi.yaml', 'utf8');
  const { components, paths } = parse(text, { maxAliasCount: -1 });
  const described = Object.entries<Record<string, Operation>>(paths).flatMap(
    ([path, { parameters, ...methods }]) => {
      const declared = ((parameters ?? []) as { $ref: string }[]).map(
        ({ $ref }) => `{${$ref.split('/').at(-1)}}`,
      );
      expect(declared).toEqual(path.match(/\{\w+\}/g) ?? []);
      return Object.entries(methods).map(
        ([method, { requestBody }]) =>
          `${method.toUpperCase()} ${path} ${Object.keys(requestBody?.content ?? {})}`,
      );
    },
  );
  const routed = restRoutes.map(
    ({ consumes, method, path }) => `${method} ${path.replace(/\/:(\w+)/g, '/{$1}')} ${consumes}`,
  );
  expect(described.sort()).toEqual(routed.sort());
  const references = [...text.matchAll(/#\/components\/(\w+)\/(\w+)/g)];
  expect(references.filter(([, kind, name]) => components[kind!][name!] === undefined)).toEqual([]);
});

test.each([
  ['{"records":[ ]}', [], '{"records":[]}'],
  [
    '{"a":[1],"records" : [1,{"b":[2,3]},"],\\""],"c":2}',
    ['1', '{"b":[2,3]}', '"],\\""'],
    '{"a":[1],"records" : [],"c":2}',
  ],
  ['{"a":{"records":[1]},"records2":[1]}', [], '{"a":{"records":[1]},"records2":[1]}'],
  ['{"records":[1,]}', ['1', ''], '{"records":[]}'],
])('%s has the records %j', async (body, elements, rest) => {
  const split = await splitArray(Buffer.from(body), 'records', 3, new Pacer(turns), memory);
  expect([split.elements.map(String), String(split.rest)]).toEqual([elements, rest]);
});

test.each([
  ['{"records":[1,2,3,4]}', 'at most 3 records'],
  ['{"records":[1],"records":[2]}', 'occurs twice'],
])('%s is rejected: %s', async (body, message) => {
  await expect(splitArray(Buffer.from(body), 'records', 3, new Pacer(turns), memory)).rejects.toThrow(
    message,
  );
});

test('a stream gives the same objects wherever it is cut', () => {
  const objects = ['{"a":"}\\"\\\\"}', '{}', '{"é":[{}]}'];
  const bytes = Buffer.from(`\ufeff ${objects[0]}\r\n\ufeff${objects[1]}${objects[2]}\n`);
  for (let cut = 0; cut <= bytes.length; cut++) {
    const stream = new ObjectStream(20);
    const found = [...stream.add(bytes.subarray(0, cut)), ...stream.add(bytes.subarray(cut))];
    stream.end();
    expect(found.map(String)).toEqual(objects);
  }
});

test.each([
  ['[]', 'sequence of JSON objects'],
  ['{"a":1', 'ends within'],
  ['{"a":"123456', 'limit of 10 bytes'],
])('the stream %s is rejected: %s', (text, message) => {
  const stream = new ObjectStream(10);
  expect(() => [...stream.add(Buffer.from(text)), stream.end()]).toThrow(message);
});

test('base64 may lack its padding, and nothing else', () => {
  expect(['', 'YQ', 'YQ==', 'YWI='].map((text) => base64Of(text, 'x').toString())).toEqual([
    '',
    'a',
    'a',
    'ab',
  ]);
  for (const value of ['Y', 'YQ=a', 'YQ==YQ==', 'Y Q', '_-', true])
    expect(() => base64Of(value, 'x')).toThrow('base64');
});

test('a timestamp is a number or ISO 8601 with a zone, and an integer is never rounded', () => {
  expect(['5', '1970-01-01T01:00:00.005+01:00'].map((text) => timestampOf(text, 'x'))).toEqual([5, 5]);
  for (const text of ['-1', '1.5', '2024-01-01T00:00:00', '2024-02-30T00:00:00Z', '9007199254740993'])
    expect(() => timestampOf(text, 'x')).toThrow('must be a time');
  expect(() => timestampOf('1767225600', 'x')).toThrow('looks like seconds');
  expect(timestampOf('1970-01-21T10:53:45.600Z', 'x')).toBe(1767225600);
  expect(() => integerOf('9007199254740993', 'x', 0, Number.MAX_SAFE_INTEGER)).toThrow('must be between');
});

describe('parsing in turns', () => {
  /** `_` stands for white space and `~` for text, each too long to parse at once. */
  const expand = (text: string): Buffer =>
    Buffer.from(text.replaceAll('_', ' '.repeat(17_000)).replaceAll('~', 'x'.repeat(17_000)));
  const parse = async (text: string) => parseInTurns(expand(text), ['.data'], new Pacer(turns), memory);

  test.each(['_{_}', '[_]', '{"a:,":[1,"~\\"]",{"b":null}_],_"c" : 1.50}', '{"data":_null}'])(
    '%s gives what the plain parser gives',
    async (text) => expect(await parse(text)).toEqual(parseBody(expand(text))),
  );

  test.each([
    '{_]',
    '[1,_]',
    '{"a"_}',
    '{"a":_}',
    '{1:_2}',
    '[_]1',
    '[1_',
    '["~\\x"]',
    '[1:_2]',
    '[[[[1,_2]]]]',
  ])('%s is rejected', (text) => expect(parse(text)).rejects.toThrow(/JSON|too long/));

  test('large data stays unparsed', async () => {
    expect(await parse('{"data": [1,_2] }')).toEqual(new Map([['data', new RawJson(expand('[1,_2]'))]]));
  });

  test('paused loops continue in different turns', async () => {
    const events: string[] = [];
    const resumed = ['a', 'b'].map((name) => new Pacer(turns).pause().then(() => events.push(name)));
    void nextTurn().then(() => events.push('other work'));
    await Promise.all(resumed);
    expect(events).toEqual(['a', 'other work', 'b']);
  });
});
