/** Protobuf payloads, as bytes and as JSON. What decodes must be valid, and must encode to the same message. */
import assert from 'node:assert/strict';
import { payloadBudget } from '../../../src/schema/budget';
import { PayloadError } from '../../../src/schema/errors';
import { JsonSyntaxError, type JsonValue, parseJson } from '../../../src/schema/json';
import { attempt, largeBudget, mutateBytes, parseProtobuf } from './protobuf';
import type { FuzzTarget } from './target';
import { mutateText } from './text';

const SCHEMA = `syntax = "proto3";
  import "google/protobuf/any.proto"; import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto";
  import "google/protobuf/wrappers.proto"; import "confluent/type/decimal.proto"; import "options.proto";
  message M {
    enum E { A = 0; B = 1; }
    string text = 1; repeated sint64 list = 2; map<string, M> map = 3; optional float real = 4; bytes data = 5; E e = 6;
    oneof choice { M next = 7; fixed64 big = 8; }
    google.protobuf.Any any = 9; google.protobuf.Value value = 10; google.protobuf.Timestamp at = 11;
    google.protobuf.UInt64Value boxed = 12; confluent.type.Decimal price = 13; opt.Rule rule = 14;
  }`;
const SAMPLES = [
  '{"text":"é","list":[1,-9223372036854775808],"map":{"k":{"real":0.1,"e":"B"}},"data":"AAE=","big":18446744073709551615}',
  '{"next":{"next":{"any":{"@type":"type.googleapis.com/M","boxed":7}}},"at":"2024-01-02T03:04:05.678Z","price":"-1.50"}',
  '{"value":{"a":[1.5,null,true,"s"]},"rule":{"min":-5,"level":"HIGH","sizes":{"a":1},"[opt.extra]":"AA=="}}',
];
const TOKENS = [
  '1e400',
  '-',
  '9',
  '.5',
  'null',
  '[',
  '{"next":',
  '"NaN"',
  '"@type":"type.googleapis.com/google.protobuf.Any",',
];

function maybeParse(text: string): JsonValue | undefined {
  try {
    return attempt((budget) => parseJson(text, budget), PayloadError);
  } catch (error) {
    if (error instanceof JsonSyntaxError) return undefined;
    throw error;
  }
}

export function createTarget(): FuzzTarget<Buffer | string> {
  const codec = parseProtobuf(SCHEMA, true, largeBudget()).codec([0], largeBudget());
  const encode = (json: string): Buffer =>
    codec.encode(parseJson(json, largeBudget()), 'readable', largeBudget());
  const payloads = SAMPLES.map(encode);
  return {
    generate: (random) =>
      random.chance(0.7)
        ? mutateBytes(random, random.pick(payloads))
        : mutateText(random, random.pick(SAMPLES), TOKENS),
    run(input) {
      const json = typeof input === 'string' ? maybeParse(input) : null;
      if (json === undefined) return 'malformed';
      const payload =
        typeof input === 'string'
          ? attempt((budget) => codec.encode(json, 'readable', budget), PayloadError)
          : input;
      if (payload === null) return 'rejected';
      const isValid = attempt(
        () => codec.validate(payload, 0, payload.length, payloadBudget(payload.length)) === null,
        PayloadError,
      );
      const decoded = attempt((budget) => codec.decode(payload, 'wire', budget), PayloadError);
      if (decoded === null) return isValid ? 'rejected' : 'malformed';
      assert.ok(isValid);
      // An Any with another prefix can be decoded, but not encoded.
      if (/"@type":"(?!type\.googleapis\.com\/[\w.]+")/.test(decoded)) return 'accepted';
      assert.deepEqual(JSON.parse(codec.decode(encode(decoded), 'wire', largeBudget())), JSON.parse(decoded));
      return 'accepted';
    },
  };
}
