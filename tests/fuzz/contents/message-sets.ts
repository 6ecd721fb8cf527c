/**
 * Message sets of record formats 0 and 1. An accepted one must become a well-formed batch, which converts back to the
 * same keys, values and timestamps in both formats.
 */
import assert from 'node:assert';
import { type CompressionCode, recordsOf, validateBatch } from '../../../protocol/batch';
import { downConvert } from '../../../src/old-formats/down-convert';
import { upConvert } from '../../../src/old-formats/up-convert';
import type { SeededRandom } from '../../sim/random';
import { anyTopic, finished } from '../../src/old-formats/support';
import { consumedMessages, framedMessage, oldMessage, wrapped } from '../../support/message-sets';
import { mutate } from '../mutate';
import type { FuzzTarget } from './target';

const TIMESTAMPS = [-1, 0, 1, 1_700_000_000_000, 2 ** 31, Number.MAX_SAFE_INTEGER];
const config = { ...anyTopic, decompressedBatchSizeBytesMax: 1 << 20 };

function field(random: SeededRandom): Buffer | null {
  if (random.chance(0.2)) return null;
  return Buffer.alloc(random.chance(0.002) ? random.below(1 << 20) : random.below(200), random.below(256));
}

/** Damage below the checksum reaches the checks after it. */
function damaged(random: SeededRandom, message: Buffer, chance: number): Buffer {
  if (!random.chance(chance)) return message;
  return framedMessage(random.below(3), mutate(random, message.subarray(16), message));
}

function generate(random: SeededRandom): Buffer {
  const magic = random.below(2);
  const count = 1 + random.below(6);
  const messages = Array.from({ length: count }, (_, offset) => {
    const fields = {
      magic,
      offset,
      timestamp: random.pick(TIMESTAMPS),
      key: field(random),
      value: field(random),
    };
    return damaged(random, oldMessage(fields), 0.08);
  });
  let set: Buffer = Buffer.concat(messages);
  for (let depth = random.pick([0, 0, 1, 1, 1, 1, 2]); depth > 0; depth--) {
    if (random.chance(0.1)) set = mutate(random, set, messages[0]!);
    const codec = (1 + random.below(3)) as CompressionCode;
    set = damaged(random, wrapped(codec, set, { magic, offset: count - 1 }), 0.25);
  }
  return random.chance(0.15) ? mutate(random, set, messages[0]!) : set;
}

export function createTarget(): FuzzTarget<Buffer> {
  return {
    generate,
    run(input) {
      const result = finished(upConvert(Buffer.from(input), config, null));
      if (result.errorCode !== 0) return result.errorCode === 2 ? 'malformed' : 'rejected';
      const { batch } = result;
      assert.strictEqual(validateBatch(batch, anyTopic, 0, 7).errorCode, 0);
      const records = [...recordsOf(batch)];
      for (const magic of [0, 1] as const) {
        const limits = { sizeBytesMax: 1 << 28, isLimitHard: false, decompressedSizeBytesMax: 1 << 28 };
        const { buffers } = finished(downConvert([batch], { ...limits, magic, offset: 0 }, null));
        assert.deepStrictEqual(
          consumedMessages(Buffer.concat(buffers)).map(({ key, offset, timestamp, value }) => [
            offset,
            timestamp,
            key,
            value,
          ]),
          records.map(({ key, offset, timestamp, value }) => [
            offset,
            magic === 0 ? -1 : timestamp,
            key,
            value,
          ]),
        );
      }
      return 'accepted';
    },
  };
}
