import {
  type BatchInfo,
  newEntry,
  noteInfo,
  type ProducerEntry,
} from '../../../../src/partition/producers/producer-entry';
import { writeEntry } from '../../../../src/partition/producers/producer-snapshot';
import { ProducerTable } from '../../../../src/partition/producers/producer-table';
import { SeededRandom } from '../../../sim/random';

/** In the order of insertion, as earlier releases wrote them. */
function bytesOf(entries: Iterable<ProducerEntry>): Buffer {
  const bytes = Buffer.alloc(1 << 17);
  let end = 0;
  for (const entry of entries) end = writeEntry(bytes, end, entry);
  return bytes.subarray(0, end);
}

test.each([1, 2, 3])('the table behaves as a map while its pages split and merge (seed %i)', (seed) => {
  const random = new SeededRandom(seed);
  const model = new Map<number, ProducerEntry>();
  let table = new ProducerTable();
  for (let at = 1; at <= 3_000; at++) {
    const producerId = random.below(500) * 2 ** 30;
    const info: BatchInfo = {
      producerId,
      producerEpoch: random.chance(0.1) ? 1 : 0,
      baseSequence: at,
      lastSequence: at,
      firstOffset: at,
      lastOffset: at,
      maxTimestamp: at - random.below(100),
      isTransactional: random.chance(0.02),
      marker: random.chance(0.2) ? { isCommit: true, coordinatorEpoch: at, transactionVersion: 0 } : null,
    };
    if (!model.has(producerId)) model.set(producerId, newEntry(producerId));
    noteInfo(model.get(producerId)!, info);
    noteInfo(table.edit(producerId), info);
    if (at % 250 !== 0) continue;

    const entries = [...model.values()].sort((one, other) => one.producerId - other.producerId);
    const idle = entries.filter((entry) => entry.transactionFirstOffset < 0);
    if (random.chance(0.3)) table = ProducerTable.from(bytesOf(model.values()));
    expect(table.oldestMs()).toBe(Math.min(...idle.map(({ lastTimestamp }) => lastTimestamp)));
    expect(table.withOpenTransaction()).toHaveLength(entries.length - idle.length);
    const before = table.copy();
    const cutoffMs = at - random.pick([0, 100, 400, 2_000]);
    const expired = idle.filter(({ lastTimestamp }) => lastTimestamp <= cutoffMs);
    for (const entry of expired) model.delete(entry.producerId);
    expect(table.expire(cutoffMs)).toBe(expired.length);
    expect(JSON.stringify([...before])).toBe(JSON.stringify(entries));
    const kept = entries.filter((entry) => model.has(entry.producerId));
    expect(JSON.stringify([...table])).toBe(JSON.stringify([...kept]));
  }
});

test.each([
  { producers: 200, batches: 1, unpackedMax: 32 },
  { producers: 200, batches: 8, unpackedMax: 200 },
  { producers: 600, batches: 8, unpackedMax: 256 },
])(
  'of $producers producers with $batches batches each, up to $unpackedMax are objects',
  ({ batches, producers, unpackedMax }) => {
    const table = new ProducerTable();
    let highest = 0;
    for (let at = 0; at < producers * batches; at++) {
      const producerId = at % producers;
      const sequence = Math.floor(at / producers);
      noteInfo(table.edit(producerId), {
        producerId,
        producerEpoch: 0,
        baseSequence: sequence,
        lastSequence: sequence,
        firstOffset: at,
        lastOffset: at,
        maxTimestamp: at,
        isTransactional: false,
        marker: null,
      });
      highest = Math.max(highest, table.unpackedCount);
    }
    expect(highest).toBe(unpackedMax);
  },
);
