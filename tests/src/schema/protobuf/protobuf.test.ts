import { BACKGROUND_STEPS, Budget, INLINE_STEPS, payloadBudget } from '../../../../src/schema/budget';
import { LimitError, PayloadError, SchemaError } from '../../../../src/schema/errors';
import type { JsonStyle, PrintStyle } from '../../../../src/schema/format';
import { parseJson } from '../../../../src/schema/json';
import { protobufFormat } from '../../../../src/schema/protobuf/schema';
import { createTarget } from '../../../fuzz/contents/protobuf-compatibility';
import { SeededRandom } from '../../../sim/random';
import { PROTO_REFERENCES } from '../../../support/proto-files';

const budget = () => new Budget(BACKGROUND_STEPS);
const proto3 = (body: string) => `syntax = "proto3"; ${body}`;
const hex = (text: string) => Buffer.from(text.replaceAll(' ', ''), 'hex');

function parse(text: string, references: Record<string, string> = {}, isNew = true) {
  const list = Object.entries(references).map(([name, body]) => ({
    name,
    source: { text: body, references: [] },
  }));
  return protobufFormat.parse({ text, references: list }, { isNew, budget: budget() });
}

const print = (text: string, style: PrintStyle) => parse(text).print(style, budget());

const ORDER = `// An order.
syntax = 'proto3';
option java_package = "com." "shop";
import "google/protobuf/timestamp.proto"; import "confluent/meta.proto";
package shop;
enum State { option deprecated = true; NEW = 0; PAID = 0x2; SENT = 1; reserved 5 to 7, 9; }
service Orders { rpc Get(Order) returns (stream Order) { option deprecated = true; } rpc Put(Order) returns (Order) {} }
message Order {
  message Line { oneof item { string sku = 2; } int32 count = 1; }
  map<string,Line> lines = 3;
  optional string note = 2 [json_name = "n", (confluent.field_meta).doc = "it's", (confluent.field_meta).tags = "PII"];
  google.protobuf.Timestamp at = 1 [deprecated = true];
  reserved "old"; reserved 10 to max, 8;
}
message Empty {}`;

describe('printing', () => {
  test('the plain form groups declarations by kind and keeps names as written', () => {
    expect(print(ORDER, 'plain')).toBe(`syntax = "proto3";
package shop;

import "google/protobuf/timestamp.proto";
import "confluent/meta.proto";

option java_package = "com.shop";

message Order {
  reserved "old";
  reserved 10 to max, 8;

  map<string, Line> lines = 3;
  optional string note = 2 [
    (confluent.field_meta).doc = "it\\'s",
    (confluent.field_meta).tags = "PII",
    json_name = "n"
  ];
  google.protobuf.Timestamp at = 1 [deprecated = true];

  message Line {
    int32 count = 1;
${'  '}
    oneof item {
      string sku = 2;
    }
  }
}
message Empty {}
enum State {
  reserved 5 to 7, 9;
  option deprecated = true;
  NEW = 0;
  PAID = 2;
  SENT = 1;
}

service Orders {
  rpc Get (Order) returns (stream Order) {
    option deprecated = true;
  };
  rpc Put (Order) returns (Order);
}
`);
  });

  test('the normalized form sorts, qualifies names and merges options', () => {
    const normalized = print(ORDER, 'normalized');
    expect(normalized).toContain(`message Order {
  reserved 8;
  reserved 10 to max;
  reserved "old";

  .google.protobuf.Timestamp at = 1 [deprecated = true];
  optional string note = 2 [
    (confluent.field_meta) = {
      doc: "it\\'s",
      tags: "PII"
    },
    json_name = "n"
  ];
  map<string, .shop.Order.Line> lines = 3;
`);
    expect(normalized).toContain('import "confluent/meta.proto";\nimport "google/protobuf/timestamp.proto";');
    expect(normalized).toContain('  SENT = 1;\n  PAID = 2;');
  });

  test.each([
    [
      '(opt.rule_Field).inner.min = 1, (opt.rule_Field).inner.level = LOW',
      '{ inner: { level: LOW, min: 1 } }',
    ],
    ['(opt.rule_Field) = { tags: "a" }, (opt.rule_Field).tags = "a"', '{ tags: [ "a", "a" ] }'],
    ['(opt.rule_Field).real = 1e-4', '{ real: 0.0001 }'],
    ['(opt.rule_Field).real = 1, (opt.rule_Field).flag = true', '{ flag: true }'],
    ['(opt.rule_Field) = { [extra]: "x" }', '{ [opt.extra]: "x" }'],
  ])('the options %s are normalized as %s', (options, expected) => {
    const text = proto3(`import "options.proto"; message M { bool f = 1 [${options}]; }`);
    const normalized = parse(text, PROTO_REFERENCES).print('normalized', budget());
    expect(normalized.replace(/\s+/g, ' ')).toContain(`[(opt.rule_Field) = ${expected}]`);
  });

  test('a normalized option keeps its leading dot where an inner scope has its first name', () => {
    const text = proto3('package shop.opt; import "options.proto"; option (.opt.real_File) = 1;');
    expect(parse(text, PROTO_REFERENCES).print('normalized', budget())).toContain('(.opt.real_File) = 1');
  });

  test.each([
    ['B = 2; C = 3; A = 1;', 'B = 2; A = 1; C = 3;'],
    ['Z = 0; N = -1;', 'Z = 0; N = -1;'],
    ['option allow_alias = true; Z = 0; B = 1; A = 1;', 'Z = 0; B = 1; A = 1;'],
  ])('the enum %s keeps its default and its names when it is normalized', (values, expected) => {
    expect(print(`enum E { ${values} }`, 'normalized').replace(/\s+/g, ' ')).toContain(expected);
  });

  test('a text and its descriptor have the same normalized form', () => {
    const descriptor = print(ORDER, 'serialized');
    expect(print(descriptor, 'normalized')).toBe(print(ORDER, 'normalized'));
    expect(print(descriptor, 'plain')).toContain('  repeated .shop.Order.LinesEntry lines = 3;');
  });

  test('extension ranges keep their options', () => {
    const text = 'message M { extensions 8, 5 to 6 [verification = UNVERIFIED]; }';
    const lines = (...ranges: string[]) =>
      `\nmessage M {\n${ranges.map((range) => `  extensions ${range} [verification = UNVERIFIED];\n`).join('')}}\n`;
    expect(print(text, 'plain')).toBe(lines('8, 5 to 6'));
    expect(print(text, 'normalized')).toBe(lines('5 to 6', '8'));
    expect(print(print(text, 'serialized'), 'plain')).toBe(lines('8', '5 to 6'));
  });

  test("ignore_extensions omits extensions and custom options, except Confluent's", () => {
    const text = (custom: (part: string) => string) => `import "confluent/meta.proto";
      ${custom('option (a) = 1; extend M { optional int32 e = 5; }')}
      message M {
        ${custom('extensions 5 to 6; option (b).c = 1; extend M { optional int32 f = 6; }')}
        optional int32 x = 1 ${custom('[(d) = 1]')};
        optional int32 y = 2 [${custom('(d) = 1,')} deprecated = true, (confluent.field_meta).doc = "y"];
        optional int32 z = 3 [(.confluent.field_meta).doc = "z"];
      }
      service S { rpc Get(M) returns (M) { ${custom('option (e) = 1;')} } }`;
    const [full, bare] = [text((part) => part), text(() => '')];
    expect(print(full, 'ignore_extensions')).toBe(print(bare, 'plain'));
  });

  test('a descriptor may have relative names and no field types', () => {
    // message A { optional B b = 1; } message B {}
    const descriptor = hex('220f 0a0141 120a 0a0162 1801 2001 320142  2203 0a0142').toString('base64');
    expect(print(descriptor, 'plain')).toBe('\nmessage A {\n  optional B b = 1;\n}\nmessage B {}\n');
  });

  test.each([
    ['int64', '-0x10', '-0x10', '-16'],
    ['uint64', '18446744073709551615', '18446744073709551615', '18446744073709551615'],
    ['double', '1.50e3', '1.50e3', '1500'],
    ['double', '0.06250', '0.06250', '0.0625'],
    ['double', '-0', '-0', '-0'],
    ['float', '1E-9', '1E-9', '1e-9'],
    ['float', '3.14159265358979', '3.14159265358979', '3.1415927'],
    ['float', '-inf', '-inf', '-inf'],
    ['string', '"\\303\\251\\n"', '"é\\n"', '"é\\n"'],
    ['bytes', '"abc"', 'abc', 'abc'],
    ['bytes', '"\\xff a"', '"\\377 a"', '"\\377 a"'],
  ])('the %s default %s is printed as %s and normalized as %s', (type, value, plain, normalized) => {
    const text = `message M { optional ${type} f = 1 [default = ${value}]; }`;
    expect(print(text, 'plain')).toContain(`[default = ${plain}]`);
    expect(print(text, 'normalized')).toContain(`[default = ${normalized}]`);
  });
});

describe('parsing', () => {
  test.each([
    ['message M {\n int32 a = 1; }', 'line 2, column 8: a field in proto2 must be'],
    ['edition = "2023";', 'editions are not supported'],
    ['nonsense', 'expected a declaration'],
    [proto3('message M { int32 a = 1 }'), 'expected ";", but found "}"'],
    [
      proto3('import "b.proto"; message M { B b = 1; }'),
      'not a known type; the import "b.proto" has no reference',
    ],
    [proto3('message M { int32 a = 1; int32 b = 1; }'), 'M.b has the number 1, which a has too'],
    [proto3('message M { reserved 1 to 3; int32 a = 2; }'), 'M.a has the reserved number 2'],
    [proto3('message M { map<float, int32> a = 1; }'), 'is the key of a map'],
    [proto3('message M { int32 a_b = 1; int32 c = 2 [json_name = "aB"]; }'), 'has the same JSON name'],
    [proto3('enum E { A = 1; }'), 'its first value must be 0'],
    [proto3('enum E { A = 0; } enum F { A = 0; }'), 'A is defined twice'],
    [proto3('option deprecated = 5;'), 'deprecated must be of type bool'],
    ['message M { extensions 5; } extend M { optional int32 e = 6; }', 'not an extension number of M'],
  ])('%j is rejected', (text, message) => {
    expect(() => parse(text)).toThrow(SchemaError);
    expect(() => parse(text)).toThrow(message);
  });

  test.each([
    [
      'import "validate.proto"; message M { int32 a = 1 [(validate.rules).int32.gt = 0]; }',
      ['missing import', 'custom option'],
    ],
    ['message M { string address1 = 1; string address_1 = 2; }', ['shared JSON name']],
    ['message M { google.type.Money price = 1; }', ['name outside the imports']],
  ])('%j is accepted, as in Confluent', (body, tolerated) => {
    expect([...parse(proto3(body)).linked.problems.tolerated]).toEqual(tolerated);
  });

  test.each([
    ['string', 'service S { rpc Call(string.M) returns (M); }'],
    ['group', 'extend group.M { optional int32 e = 1; }'],
  ])('the name of a message cannot begin with %s in a new schema, as in protoc', (name, body) => {
    const text = `package ${name}; message M { extensions 1; } ${body}`;
    expect(() => parse(text)).toThrow(`${name} is a built-in type`);
    const normalized = parse(text, {}, false).print('normalized', budget());
    expect(print(normalized, 'plain')).toContain(`.${name}.M`);
  });

  test.each([
    ['reserved 1, 2147483647;', 'reserves a number above 2147483646', 'reserved 2147483646;'],
    ['repeated map.M m = 1;', 'begins with the keyword "map"', 'repeated .map.M m = 1;'],
  ])('%j loads only in a stored schema', (body, message, valid) => {
    const text = (inner: string) => proto3(`package map; message M { ${inner} }`);
    expect(() => parse(text(body))).toThrow(message);
    expect(parse(text(body), {}, false).print('plain', budget())).toContain(body);
    expect(print(text(valid), 'plain')).toContain(valid);
  });

  test('a stored schema loads although it breaks the rules', () => {
    const text = proto3('package a-b; message M { Gone a = 1; int32 b = 1; reserved 1, "a"; }');
    expect(parse(text, {}, false).print('plain', budget())).toContain('package a-b;');
  });

  test.each([
    ['"\\d+"', 'invalid escape', '"d+"'],
    ['"a\nb"', 'not closed', '"a\\nb"'],
  ])('the string %j loads only in a stored schema', (literal, message, printed) => {
    const text = `option (a) = ${literal};`;
    expect(() => parse(text)).toThrow(message);
    expect(parse(text, {}, false).print('plain', budget())).toContain(printed);
  });

  test.each([
    ['deep messages', 'message M {'.repeat(200), 'depth'],
    ['deep options', `option (a) = ${'{a:'.repeat(200)}`, 'depth'],
    ['a long name', `message ${'M'.repeat(2000)} {}`, 'size'],
    ['many statements', ';'.repeat(100_000), 'budget'],
  ])('a schema with %s exceeds a limit', (_, text, limit) => {
    const run = () =>
      protobufFormat.parse({ text, references: [] }, { isNew: true, budget: new Budget(INLINE_STEPS) });
    expect(run).toThrow(expect.objectContaining({ name: 'LimitError', limit }));
  });
});

describe('compatibility', () => {
  const message = (fields: string) =>
    parse(`syntax = "proto2"; enum E { A = 0; } message N {} message M { ${fields} }`);
  const findings = (
    reader: ReturnType<typeof parse>,
    writer: typeof reader,
    isStrict = false,
    isReaderOlder = false,
  ) =>
    reader
      .checkCanRead(writer, { budget: budget(), isStrict, isLenient: false, isReaderOlder })
      .map(({ rule, path }) => `${rule} ${path}`)
      .join(', ');

  test.each([
    ['optional int32 a = 1;', 'optional int64 b = 1; optional N c = 2;', '', ''],
    ['optional int32 a = 1;', 'optional E a = 1;', '', ''],
    ['optional int32 a = 1;', 'optional sint32 a = 1;', 'FIELD_SCALAR_KIND_CHANGED #/M/1', null],
    ['optional bytes a = 1;', 'optional N a = 1;', 'FIELD_KIND_CHANGED #/M/1', null],
    ['optional M a = 1;', 'optional N a = 1;', 'FIELD_NAMED_TYPE_CHANGED #/M/1', null],
    ['optional int32 a = 1;', 'repeated int32 a = 1;', 'FIELD_NUMERIC_LABEL_CHANGED #/M/1', null],
    ['map<string, int32> a = 1;', 'map<string, string> a = 1;', 'FIELD_SCALAR_KIND_CHANGED #/M/1', null],
    [
      'required int32 a = 1;',
      'required int32 b = 2;',
      'REQUIRED_FIELD_REMOVED #/M/1, REQUIRED_FIELD_ADDED #/M/2',
      null,
    ],
    ['message Inner {}', '', 'MESSAGE_REMOVED #/M/Inner', null],
    ['oneof o { E a = 1; E b = 2; }', 'oneof o { E a = 1; }', 'ONEOF_FIELD_REMOVED #/M/o/2', null],
    [
      'optional E a = 1; optional E b = 2;',
      'oneof o { E a = 1; E b = 2; }',
      'MULTIPLE_FIELDS_MOVED_TO_ONEOF #/M/o',
      null,
    ],
    [
      'optional E a = 1; oneof o { E b = 2; }',
      'oneof o { E a = 1; E b = 2; }',
      'FIELD_MOVED_TO_EXISTING_ONEOF #/M/o',
      null,
    ],
    ['optional E a = 1;', 'oneof o { E a = 1; E b = 2; }', '', ''],
    ['optional E a = 1;', 'oneof o { string a = 1; }', 'FIELD_SCALAR_KIND_CHANGED #/M/o/1', null],
    ['oneof o { N a = 1; }', 'optional M a = 1;', 'FIELD_NAMED_TYPE_CHANGED #/M/1', null],
    ['oneof o { N a = 1; }', 'oneof p { bytes a = 1; }', 'FIELD_KIND_CHANGED #/M/p/1', null],
    ['oneof o { E a = 1; }', 'required E a = 1;', 'REQUIRED_FIELD_ADDED #/M/1', null],
    ['oneof o { E a = 1; E b = 2; }', 'oneof p { E a = 1; E b = 2; E c = 3; }', '', ''],
    ['oneof o { E a = 1; E b = 2; }', 'oneof o { E a = 1; } optional E b = 2;', '', ''],
    ['oneof o { E a = 1; E b = 2; }', 'oneof o { E a = 1; } oneof p { E b = 2; }', '', ''],
    ['oneof o { E a = 1; E b = 2; }', '', '', ''],
    ['oneof o { E a = 1; E b = 2; }', 'oneof p { E a = 1; }', 'ONEOF_FIELD_REMOVED #/M/o/2', null],
    ['oneof o { E a = 1; }', 'oneof o { E b = 2; }', 'ONEOF_FIELD_REMOVED #/M/o/1', null],
    [
      'oneof o { E a = 1; } oneof p { E b = 2; }',
      'oneof q { E a = 1; E b = 2; }',
      'FIELD_MOVED_TO_EXISTING_ONEOF #/M/q',
      null,
    ],
    ['reserved 1 to 3;', 'optional E a = 2;', '', 'RESERVED_NUMBER_REUSED #/M/2'],
    ['optional int64 a = 1;', 'optional int32 a = 1;', 'FIELD_TYPE_NARROWED #/M/1', null],
    ['optional int32 a = 1;', 'oneof o { sint32 a = 1; }', 'FIELD_SCALAR_KIND_CHANGED #/M/o/1', null],
    ['optional E a = 1;', 'optional uint32 a = 1;', '', 'FIELD_TYPE_NARROWED #/M/1'],
    ['optional bytes a = 1;', 'optional string a = 1;', '', 'FIELD_TYPE_NARROWED #/M/1'],
    ['repeated string a = 1;', 'optional string a = 1;', '', 'FIELD_NO_LONGER_REPEATED #/M/1'],
    ['enum F { X = 1; }', 'enum F { X = 2; }', '', 'ENUM_NUMBER_CHANGED #/M/F/X'],
    [
      'optional group G = 1 { optional E a = 1; }',
      'optional group G = 1 { optional N a = 1; }',
      'FIELD_NAMED_TYPE_CHANGED #/M/1, FIELD_KIND_CHANGED #/M/G/1',
      null,
    ],
    ['optional group G = 1 {}', 'optional group H = 1 {}', '', ''],
  ])('a change from %j to %j gives %j, and %j when strict', (before, after, expected, strict) => {
    const [writer, reader] = [message(before), message(after)];
    expect(findings(reader, writer)).toBe(expected);
    expect(findings(reader, writer, true)).toBe(strict ?? expected);
  });

  test('reserving the number of a removed field is strictly forward compatible', () => {
    expect(findings(message('optional E a = 2;'), message('reserved 2;'), true, true)).toBe('');
  });

  test('a file that only re-exports another is compared as that file', () => {
    const text = (type: string) => proto3(`package a; message M { ${type} a = 1; }`);
    const wrapper = (type: string) => parse(proto3('import public "m.proto";'), { 'm.proto': text(type) });
    expect(findings(wrapper('string'), wrapper('int64'))).toBe('FIELD_SCALAR_KIND_CHANGED #/M/1');
    expect(findings(wrapper('int64'), parse(text('int64')))).toBe('');
  });

  test('what one schema wrote is read unchanged with a schema that is called compatible', () => {
    const [target, random] = [createTarget(), new SeededRandom(1)];
    const outcomes = Array.from({ length: 150 }, () => target.run(target.generate(random)));
    expect(new Set(outcomes)).toEqual(new Set(['accepted', 'rejected']));
  });

  test('another package is incompatible', () => {
    expect(findings(parse('package a;'), parse('package b;'))).toBe('PACKAGE_CHANGED #/');
  });

  test('a change in a recursive imported message is reported with the field that uses it', () => {
    const version = (type: string) =>
      parse(proto3('import "n.proto"; message M { N n = 4; }'), {
        'n.proto': proto3(`message N { N next = 1; ${type} a = 2; }`),
      });
    expect(findings(version('int64'), version('int32'))).toBe('');
    expect(findings(version('string'), version('int32'))).toBe(
      'FIELD_NAMED_TYPE_CHANGED #/M/4, FIELD_SCALAR_KIND_CHANGED #/N/2, FIELD_NAMED_TYPE_CHANGED #/N/1',
    );
  });
});

describe('payloads', () => {
  const schema = parse(
    proto3(`package p;
    import "google/protobuf/any.proto"; import "google/protobuf/timestamp.proto"; import "confluent/type/decimal.proto";
    message A { message Long { uint64 big_id = 1; } }
    message B {
      oneof v {
        string s = 1; B b = 2; float f = 3; confluent.type.Decimal d = 4; google.protobuf.Any any = 5;
        google.protobuf.Timestamp at = 6; sint64 n = 7; C c = 8;
      }
    }
    message C { repeated fixed32 list = 1; map<string, int64> map = 2; }`),
  );
  const codec = (...indexes: number[]) => schema.codec(indexes, budget());
  const encode = (json: string, style: JsonStyle, ...indexes: number[]) =>
    codec(...indexes).encode(parseJson(json, budget()), style, payloadBudget(json.length));

  test('a 64-bit number keeps its digits', () => {
    const payload = encode('{"big_id":18446744073709551615}', 'wire', 0, 0);
    expect(payload).toEqual(hex('08 ffffffffffffffffff01'));
    expect(codec(0, 0).decode(payload, 'wire', budget())).toBe('{"bigId":"18446744073709551615"}');
    expect(codec(0, 0).recordName).toBe('p.A.Long');
  });

  test.each([
    ['{"f":0.1}', '{"f":0.1}'],
    ['{"b":{"f":-0.0}}', '{"b":{"f":-0.0}}'],
    ['{"n":-9007199254740993}', '{"n":"-9007199254740993"}'],
    ['{"n":1.5e3}', '{"n":"1500"}'],
    ['{"n":"1.5e3"}', '{"n":"1500"}'],
    ['{"d":-12.80}', '{"d":"-12.80"}'],
    ['{"d":{"value":"AIA=","scale":4}}', '{"d":"0.0128"}'],
    ['{"at":"2024-01-02T03:04:05.000000006Z"}', '{"at":"2024-01-02T03:04:05.000000006Z"}'],
    [
      '{"c":{"map":{"__proto__":9007199254740993}}}',
      '{"c":{"list":[],"map":{"__proto__":"9007199254740993"}}}',
    ],
    [
      '{"any":{"@type":"type.googleapis.com/p.A.Long","bigId":9007199254740993}}',
      '{"any":{"bigId":"9007199254740993","@type":"type.googleapis.com/p.A.Long"}}',
    ],
  ])('%s is encoded, and decoded as %s', (json, decoded) => {
    const payload = encode(json, 'readable', 1);
    expect(codec(1).decode(payload, 'readable', payloadBudget(payload.length))).toBe(decoded);
  });

  test.each([
    ['{"nope":1}', 'nope'],
    ['{"s":1}', 'p.B.s'],
    ['{"n":9223372036854775808}', 'p.B.n'],
    ['{"n":1.5}', 'p.B.n'],
    ['{"d":"1.5"}', 'Decimal'],
    ['{"any":{"@type":"other/p.A"}}', 'must be type.googleapis.com/p.A'],
  ])('%s cannot be encoded', (json, name) => {
    expect(() => encode(json, 'wire', 1)).toThrow(PayloadError);
    expect(() => encode(json, 'wire', 1)).toThrow(name);
  });

  test.each([
    ['', null],
    ['7801 7b 0801 7c', null],
    ['42 09 0a0401000000 7a0100', null],
    ['1203 0a01ff', 'field b.s: the string is not valid UTF-8'],
    ['0801', 'field s: the wire type is 0 instead of 2'],
    ['0a05 61', 'field s: the length 5 exceeds the 1 bytes that remain'],
    ['4205 0a03010203', 'field c.list: the data ends within a value'],
    ['38 ffffffffffffffffffff01', 'field n: a varint is longer than 10 bytes'],
    ['2a0a 0a04 2f702e42 1202 0801', 'field any.s: the wire type is 0 instead of 2'],
    ['00', 'the message: a tag has an invalid field number'],
    ['7c', 'the message: group 15 ends, but is not open'],
  ])('the bytes %j give %j', (bytes, problem) => {
    const framed = hex(`ff ${bytes} ff`);
    expect(codec(1).validate(framed, 1, framed.length - 1, payloadBudget(framed.length))).toBe(problem);
  });

  test('a message with 2,000 fields can be prepared for validation on the event loop', () => {
    const fields = Array.from({ length: 2000 }, (_, at) => `bool f${at} = ${at + 1};`);
    const wide = parse(proto3(`message M { ${fields.join(' ')} }`)).codec([0], new Budget(INLINE_STEPS));
    expect(wide.validate(hex('0801'), 0, 2, payloadBudget(2))).toBeNull();
  });

  test.each([
    ['bytes', 'bytes a = 1;', `0a 904e ${'00'.repeat(10_000)}`],
    ['field names', `repeated M a = 1 [json_name = "${'a'.repeat(10_000)}"];`, '0a00'.repeat(10)],
    ['enum values', `enum E { ${'A'.repeat(900)} = 0; } repeated E a = 1;`, `0a64 ${'00'.repeat(100)}`],
  ])('decoding charges for long %s', (_, body, bytes) => {
    const long = parse(proto3(`message M { ${body} }`)).codec([0], budget());
    expect(long.decode(hex(bytes), 'wire', budget()).length).toBeGreaterThan(10_000);
    expect(() => long.decode(hex(bytes), 'wire', new Budget(5_000))).toThrow(LimitError);
  });

  test('a negative zero keeps its sign, also in a field without presence', () => {
    const zeros = parse(proto3('message M { double d = 1; repeated float f = 2; }')).codec([0], budget());
    const json = '{"d":-0.0,"f":[0,-0.0]}';
    const payload = zeros.encode(parseJson(json, budget()), 'wire', budget());
    expect(payload).toEqual(hex('09 0000000000000080 1208 00000000 00000080'));
    expect(zeros.decode(payload, 'wire', budget())).toBe(json);
  });

  test.each(['wire', 'row'] as const)(
    'fields with one JSON name keep their own names in the style %s',
    (style) => {
      const both = parse(proto3('message M { string address_1 = 1; string address1 = 2; }')).codec(
        [0],
        budget(),
      );
      const [json, payload] = ['{"address_1":"a","address1":"b"}', hex('0a0161 120162')];
      expect(both.decode(payload, style, budget())).toBe(json);
      expect(both.encode(parseJson(json, budget()), style, budget())).toEqual(payload);
    },
  );

  describe('as a row', () => {
    const column = (type: string) =>
      parse(
        proto3(`message M { ${type} __a_b = 1; message VariableScaleDecimal { int32 scale = 1; bytes value = 2; }
        message TagsEntry { string key = 1; int64 value = 2; } }`),
      ).codec([0], budget());
    const bytesOf = (type: string, json: string, style: JsonStyle) =>
      column(type).encode(parseJson(`{"__a_b":${json}}`, budget()), style, budget());

    test.each([
      ['int64', '"-9007199254740993"', '-9007199254740993'],
      ['repeated uint64', '["1"]', '[1]'],
      ['optional string', 'null', 'null'],
      ['optional double', '-0.0', '-0.0'],
      ['google.protobuf.Int64Value', '"0"', '0'],
      ['google.protobuf.StringValue', 'null', 'null'],
      ['confluent.type.Decimal', '"-12.50"', '-12.50'],
      ['VariableScaleDecimal', '{"scale":1,"value":"fQ=="}', '12.5'],
      ['google.type.Date', '{"year":815,"month":2,"day":3}', '"0815-02-03"'],
      ['google.type.Date', '{"year":10000}', '{"year":10000,"month":0,"day":0}'],
      ['google.type.TimeOfDay', '{"hours":1}', '"01:00:00"'],
      ['google.type.TimeOfDay', '{"seconds":10,"nanos":120000000}', '"00:00:10.120"'],
      ['google.protobuf.Timestamp', '"1969-01-02T03:04:05.600Z"', '"1969-01-02T03:04:05.600Z"'],
      [
        'repeated TagsEntry',
        '[{"key":"k","value":"1"},{"key":"k","value":"2"}]',
        '[{"key":"k","value":1},{"key":"k","value":2}]',
      ],
    ])('the %s %s is %s, and can be encoded again', (type, readable, row) => {
      const payload = bytesOf(type, readable, 'readable');
      expect(column(type).decode(payload, 'row', budget())).toBe(`{"__a_b":${row}}`);
      expect(bytesOf(type, row, 'row')).toEqual(payload);
    });

    test.each([
      ['google.type.Date', '"2026-02-30"'],
      ['google.type.TimeOfDay', '"12:60:00"'],
    ])('the %s %s cannot be encoded', (type, json) => {
      expect(() => bytesOf(type, json, 'row')).toThrow(PayloadError);
    });
  });

  test('a missing required field is named', () => {
    const required = parse('message M { required int32 a = 1; }').codec([0], budget());
    expect(required.validate(hex(''), 0, 0, budget())).toBe('the message: the required field a is missing');
  });

  test('a payload that is nested too deeply exceeds a limit', () => {
    const payload = hex('7b'.repeat(200));
    expect(() => codec(1).decode(payload, 'wire', budget())).toThrow(LimitError);
  });

  test('an index that leads to a map entry is read as one that does not count entries', () => {
    const entry = 'message MEntry { option map_entry = true; string key = 1; string value = 2; }';
    const outer = parse(proto3(`message Outer { ${entry} message Inner {} }`));
    expect([0, 1].map((index) => outer.codec([0, index], budget()).recordName)).toEqual([
      'Outer.Inner',
      'Outer.Inner',
    ]);
  });

  test('indexes that name no message are rejected', () => {
    expect(() => codec(0, 1)).toThrow('the schema has no message at the indexes [0, 1]');
  });
});
