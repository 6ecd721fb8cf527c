import { type ErrorCode, errorName } from '../../../protocol';
import {
  Attribute,
  buildBatch,
  CompressionCode,
  recordsOf,
  type ValidateConfig,
} from '../../../protocol/batch';
import { upConvert } from '../../../src/old-formats/up-convert';
import { framedMessage, messageSet, oldMessage, wrapped } from '../../support/message-sets';
import { anyTopic, CASES, finished, randomRecords } from './support';

const { gzip, none, zstd } = CompressionCode;
const { logAppendTime } = Attribute;

const convert = (messages: Buffer, config: Partial<ValidateConfig> = {}) =>
  finished(upConvert(Buffer.from(messages), { ...anyTopic, ...config }, null));

function batchOf(messages: Buffer, config: Partial<ValidateConfig> = {}): Buffer {
  const result = convert(messages, config);
  if (result.errorCode !== 0) throw new Error(result.errorMessage);
  return result.batch;
}

test.each(CASES)(
  'random messages of format $magic and codec $codec become the batch of a new client',
  ({ codec, magic }) => {
    for (let seed = 0; seed < 30; seed++) {
      const records = randomRecords(seed, magic);
      const set = messageSet(magic, codec, records);
      expect(convert(set)).toEqual({
        errorCode: 0,
        recordCount: records.length,
        batch: buildBatch({ records, compression: codec }),
      });
      expect(batchOf(set, { compression: 'uncompressed' })).toEqual(buildBatch({ records }));
    }
  },
);

/** Has 134 bytes, and its batch 170. */
const one = oldMessage({ value: Buffer.alloc(100), timestamp: 5 });
const empty = oldMessage({});
const two = messageSet(1, none, [{ offset: 4 }, { offset: 5 }]);
const both = (...messages: Buffer[]): Buffer => Buffer.concat(messages);

test.each<[string, Buffer, RegExp, Partial<ValidateConfig>?]>([
  ['a first message that is cut off', one.subarray(0, -1), /^INVALID_RECORD: .*one whole message/],
  ['a later message that is cut off', both(one, one.subarray(0, -1)), /^NONE/],
  ['an inner message that is cut off', wrapped(gzip, two.subarray(0, -1)), /^CORRUPT_MESSAGE: .*cut off/],
  ['a length below the minimum', framedMessage(0, Buffer.alloc(9)), /^CORRUPT_MESSAGE: .*length of 13$/],
  ['a value beyond its message', framedMessage(0, one.subarray(16, -1)), /^CORRUPT_MESSAGE: .*its contents/],
  [
    'a missing length of the value',
    framedMessage(0, empty.subarray(16, -1)),
    /^CORRUPT_MESSAGE: .*its contents/,
  ],
  ['an unknown format', oldMessage({ magic: 3 }), /^CORRUPT_MESSAGE: unknown magic 3/],
  ['two old formats', both(one, oldMessage({ magic: 0 })), /^INVALID_RECORD: .*same magic/],
  ['a batch after a message', both(one, batchOf(one)), /^INVALID_RECORD: .*same magic/],
  ['a wrapper after a message', both(one, wrapped(gzip, one)), /^INVALID_RECORD: .*only message/],
  ['a message after a wrapper', both(wrapped(gzip, one), one), /^INVALID_RECORD: .*only message/],
  ['a nested wrapper', wrapped(gzip, wrapped(gzip, one)), /^INVALID_RECORD: .*only message/],
  ['an empty wrapper', wrapped(gzip, Buffer.alloc(0)), /^INVALID_RECORD: .*no inner messages/],
  ['a wrapper without a value', oldMessage({ attributes: gzip }), /^INVALID_RECORD: .*no value/],
  ['a damaged payload', oldMessage({ attributes: gzip, value: one }), /^UNKNOWN_SERVER_ERROR/],
  ['zstd', oldMessage({ attributes: zstd, value: one }), /^INVALID_RECORD: zstd/],
  ['an unknown codec', oldMessage({ attributes: 5 }), /^UNKNOWN_SERVER_ERROR: .*codec 5/],
  ['a wrapper with the offset 0', wrapped(gzip, two), /^NONE/],
  ['a wrapper below its last message', wrapped(gzip, two, { offset: 4 }), /^INVALID_RECORD: .*is below/],
  [
    'the same in format 0',
    wrapped(gzip, oldMessage({ magic: 0, offset: 5 }), { magic: 0, offset: 4 }),
    /^NONE/,
  ],
  ['a negative timestamp', oldMessage({ timestamp: -2 }), /^UNKNOWN_SERVER_ERROR: .*negative/],
  ['the largest timestamp', oldMessage({ timestamp: 2 ** 53 - 1 }), /^NONE/],
  ['a timestamp of 2^53', oldMessage({ timestamp: 2 ** 53 }), /^INVALID_TIMESTAMP/],
  ['log append time without a time', oldMessage({ attributes: logAppendTime }), /^INVALID_TIMESTAMP/],
  ['its bit in format 0', oldMessage({ magic: 0, attributes: logAppendTime }), /^NONE/],
  [
    'log append time in a topic that sets it',
    oldMessage({ attributes: logAppendTime, timestamp: 5 }),
    /^INVALID_TIMESTAMP/,
    { timestampType: 'LogAppendTime' },
  ],
  ['a large wrapper', wrapped(gzip, one), /^MESSAGE_TOO_LARGE: a message/, { messageSizeBytesMax: 40 }],
  [
    'a large second message',
    both(empty, one),
    /^MESSAGE_TOO_LARGE: a message has 134/,
    { messageSizeBytesMax: 133 },
  ],
  [
    'a batch above the limit',
    one,
    /^MESSAGE_TOO_LARGE: the converted batch has 170/,
    { messageSizeBytesMax: 169 },
  ],
  ['a batch at the limit', one, /^NONE/, { messageSizeBytesMax: 170 }],
  ['a message that fits when compressed', wrapped(gzip, one), /^NONE/, { messageSizeBytesMax: 133 }],
  [
    'a large inner message',
    wrapped(gzip, one),
    /^INVALID_RECORD: .*134 bytes/,
    { decompressedSizeBytesMax: 133 },
  ],
  ['an inner message at the limit', wrapped(gzip, one), /^NONE/, { decompressedSizeBytesMax: 134 }],
])('the result for %s', (_, messages, expected, config = {}) => {
  const result = convert(messages, config);
  const message = result.errorCode === 0 ? '' : result.errorMessage;
  expect(`${errorName(result.errorCode as ErrorCode)}: ${message}`).toMatch(expected);
});

test("a wrapper's log append time replaces the times of its messages", () => {
  const batch = batchOf(wrapped(gzip, one, { attributes: logAppendTime, timestamp: 77 }));
  expect([...recordsOf(batch, 0)]).toMatchObject([{ timestamp: 77 }]);
});

test.each([
  ['many small messages', Array(10_000).fill({ timestamp: 1, key: null, value: null }), 5],
  ['one large message', [{ timestamp: 1, key: null, value: Buffer.alloc(2 << 20, 'abc') }], 9],
])('%s are converted in several steps', (_, records, stepsMin) => {
  const set = messageSet(1, none, records);
  const steps = [...upConvert(set, anyTopic, null)].length;
  expect(steps).toBeGreaterThanOrEqual(stepsMin);
  expect(steps).toBeLessThan(4 * stepsMin);
  expect(batchOf(set)).toEqual(buildBatch({ records }));
});
