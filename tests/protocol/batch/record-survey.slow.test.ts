import { HEADER_SIZE_BYTES, recordCountOf } from '../../../protocol/batch/batch';
import { buildBatch, type NewRecord } from '../../../protocol/batch/record-build';
import { type RecordSurvey, surveyRecords } from '../../../protocol/batch/record-survey';
import { RecordCursor, RecordFormatError } from '../../../protocol/batch/records';
import { SeededRandom } from '../../sim/random';

/** What the cursor finds in the records; null where it refuses them or their offsets do not count from 0. */
function byCursor(batch: Buffer, plain: Buffer, recordSizeBytesMax: number): RecordSurvey | null {
  const cursor = new RecordCursor();
  cursor.openPlain(batch, 0, plain, recordSizeBytesMax);
  const deltas: number[] = [];
  let hasNullKey = false;
  try {
    while (cursor.next()) {
      if (cursor.offsetDelta !== deltas.length) return null;
      deltas.push(cursor.timestampDelta);
      hasNullKey ||= cursor.keyLength < 0;
    }
  } catch (error) {
    if (error instanceof RecordFormatError) return null;
    throw error;
  }
  const [timestampDeltaMin, timestampDeltaMax] = [Math.min(...deltas), Math.max(...deltas)];
  return {
    timestampDeltaMin,
    timestampDeltaMax,
    indexOfMaxTimestamp: deltas.indexOf(timestampDeltaMax),
    hasNullKey,
  };
}

/** Its varints have one to four bytes. */
function drawBatch(random: SeededRandom, sizes: readonly number[]): Buffer {
  const field = (): Buffer | null =>
    random.chance(0.15) ? null : Buffer.alloc(random.pick(sizes), random.pick([0, 1, 2, 0x80]));
  const span = random.pick([0, 3, 5_000, 500_000, 60_000_000]);
  const record = (): NewRecord => ({
    timestamp: 1_700_000_000_000 + random.between(-span, span),
    key: field(),
    value: field(),
    headers: Array.from({ length: random.pick([0, 0, 1, 3]) }, (_, at) => ({
      key: 'h'.repeat(at),
      value: field(),
    })),
  });
  return buildBatch({ records: Array.from({ length: random.pick([1, 2, 3, 70]) }, record) });
}

test('it finds in a good batch what the cursor finds', () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 300; round++) {
    const batch = drawBatch(random, [0, 1, 63, 64, 200, 8_191, 8_192]);
    const expected = byCursor(batch, batch.subarray(HEADER_SIZE_BYTES), Infinity);
    expect(expected).not.toBeNull();
    expect(surveyRecords(batch, HEADER_SIZE_BYTES, recordCountOf(batch, 0), Infinity)).toEqual(expected);
  }
});

test('it takes no changed batch that the cursor refuses or reads otherwise', () => {
  const random = new SeededRandom(2);
  const differing: string[] = [];
  let takenCount = 0;
  for (let round = 0; round < 60_000; round++) {
    const batch = drawBatch(random, [0, 1, 2, 5]);
    const cutSizeBytes = random.chance(0.1) ? random.between(-2, 2) : 0;
    const plain = Buffer.concat(
      [batch.subarray(HEADER_SIZE_BYTES)],
      batch.length - HEADER_SIZE_BYTES - cutSizeBytes,
    );
    for (let left = random.below(3); left > 0; left--) {
      const at = random.below(plain.length);
      const byte = random.pick([0, 1, 2, 3, 0x7f, 0x80, 0xff, random.below(256)]);
      plain.fill(byte, at, Math.min(plain.length, at + random.pick([1, 1, 1, 5])));
    }
    const sizeBytesMax = random.pick([Infinity, Infinity, 14]);
    const survey = surveyRecords(plain, 0, recordCountOf(batch, 0), sizeBytesMax);
    if (survey === null) continue;
    takenCount++;
    if (JSON.stringify(survey) !== JSON.stringify(byCursor(batch, plain, sizeBytesMax)))
      differing.push(plain.toString('hex'));
  }
  expect(differing.slice(0, 3)).toEqual([]);
  expect(takenCount).toBeGreaterThan(10_000);
});

test('it leaves a timestamp of five bytes to the cursor', () => {
  const records = [0, 2 ** 27].map((timestamp) => ({ timestamp, key: null, value: null }));
  expect(surveyRecords(buildBatch({ records }), HEADER_SIZE_BYTES, 2, Infinity)).toBeNull();
});
