// How Java reads and prints what its tools are given.
import { ErrorCode } from '../../../../protocol';
import { deserializerOf } from '../../../../src/cli/kafka-tools/java/deserializers';
import { exceptionText } from '../../../../src/cli/kafka-tools/java/errors';
import { dateFormatOf, durationOf, timeOf } from '../../../../src/cli/kafka-tools/java/time';
import { ResponseError } from '../../../../src/client/errors';

test.each([
  ['2020-01-01T00:00:00.000', '2020-01-01T00:00:00.000Z'],
  ['2020-01-01T00:00:00.5Z', '2020-01-01T00:00:00.005Z'],
  ['2020-02-29T12:30:00.000+02:00', '2020-02-29T10:30:00.000Z'],
  ['2020-01-01T00:00:00.000-0530', '2020-01-01T05:30:00.000Z'],
  ['2020-01-01T00:00:00.000+01', '2019-12-31T23:00:00.000Z'],
])('the time %s', (text, utc) => {
  expect(new Date(timeOf(text)).toISOString()).toBe(utc);
});

test.each(['2020-01-01', '2020-01-01T00:00:00', '2020-02-30T00:00:00.000', '2020-01-01T25:00:00.000'])(
  'the time %s is refused',
  (text) => {
    expect(() => timeOf(text)).toThrow(/^java\.text\.ParseException: /);
  },
);

test.each([
  ['PT1H', 3_600_000],
  ['P1DT2H3M4.5S', 93_784_500],
  ['-PT10M', -600_000],
  ['PT-1M', -60_000],
  ['p2d', 172_800_000],
])('the duration %s', (text, milliseconds) => {
  expect(durationOf(text)).toBe(milliseconds);
});

test.each(['1H', 'P', 'PT', 'P1H', 'PT1D', ''])('the duration %j is refused', (text) => {
  expect(() => durationOf(text)).toThrow('Text cannot be parsed to a Duration');
});

const bytes = (write: (into: Buffer) => unknown, size: number): Buffer => {
  const into = Buffer.alloc(size);
  write(into);
  return into;
};

test.each([
  ['LongDeserializer', bytes((into) => into.writeBigInt64BE(-5n), 8), '-5'],
  ['IntegerDeserializer', bytes((into) => into.writeInt32BE(7), 4), '7'],
  ['DoubleDeserializer', bytes((into) => into.writeDoubleBE(3), 8), '3.0'],
  ['DoubleDeserializer', bytes((into) => into.writeDoubleBE(12_345_678), 8), '1.2345678E7'],
  ['DoubleDeserializer', bytes((into) => into.writeDoubleBE(0.0001), 8), '1.0E-4'],
  ['FloatDeserializer', bytes((into) => into.writeFloatBE(0.1), 4), '0.1'],
  ['BooleanDeserializer', Buffer.from([1]), 'true'],
  ['BytesDeserializer', Buffer.from([65, 0, 255]), 'A\\x00\\xFF'],
])('%s', (name, value, text) => {
  expect(deserializerOf(`org.apache.kafka.common.serialization.${name}`)!(value)).toBe(text);
});

test('an error has the name of its class, and what the broker says', () => {
  const refused = new ResponseError(ErrorCode.TOPIC_ALREADY_EXISTS, 'Topic t', 'It exists.');
  expect(exceptionText(refused)).toBe('org.apache.kafka.common.errors.TopicExistsException: It exists.');
  const bare = new ResponseError(ErrorCode.GROUP_ID_NOT_FOUND, 'Group g');
  expect(exceptionText(bare)).toBe(
    'org.apache.kafka.common.errors.GroupIdNotFoundException: The group id does not exist.',
  );
});

test('a date pattern formats local time, and keeps quoted text', () => {
  const timeMs = new Date(2026, 4, 1, 9, 5, 7, 42).getTime();
  expect(dateFormatOf("yy/M/dd'T'HH:mm:ss.SSS 'o''clock'")(timeMs)).toBe("26/5/01T09:05:07.042 o'clock");
});

test("Java's largest long, at which a token without a limit expires, is a date", () => {
  expect(dateFormatOf('yyyy-MM ss.SSS')(2n ** 63n - 1n)).toBe('292278994-08 55.807');
});
