// KafkaJS's own code decodes and filters the responses.
import { createRequire } from 'node:module';
import { buildBatch, emptyBatch, stampBatch } from '../../../../protocol/batch';
import { inOrderOfAppearance } from '../../../../src/partition/replica/aborted-order';
import type { FetchOutcome } from '../../../../src/partition/types';
import { CommittedReader } from '../../../support/committed-reader';
import { PartitionWorld } from '../../../support/partition-world';
import { compact, RANDOM_LOG_CONFIG, RandomLog } from '../../../support/random-log';

const load = createRequire(__filename);
const Batch = load('kafkajs/src/consumer/batch');
const Decoder = load('kafkajs/src/protocol/decoder');
const decodeMessages = load('kafkajs/src/protocol/requests/fetch/v4/decodeMessages');

async function deliveredByKafkajs(
  { abortedTransactions, buffers, sizeBytes }: FetchOutcome,
  offset: number,
): Promise<number[]> {
  const length = Buffer.alloc(4);
  length.writeInt32BE(sizeBytes);
  const { messages } = new Batch('t', String(offset), {
    messages: await decodeMessages(new Decoder(Buffer.concat([length, ...buffers]))),
    abortedTransactions: abortedTransactions!.map(({ firstOffset, producerId }) => ({
      firstOffset: String(firstOffset),
      producerId: String(producerId),
    })),
  });
  return Array.from(messages, (message: { offset: string }) => Number(message.offset));
}

test.each(['whole', 'compacted'])(
  'KafkaJS gets exactly the committed records of %s logs, from any offset',
  async (kind) => {
    let reorderedCount = 0;
    for (let seed = 1; seed <= 12; seed++) {
      const world = new PartitionWorld({}, seed);
      const partition = world.create(0, RANDOM_LOG_CONFIG);
      const history = new RandomLog(world, seed);
      for (let step = 1; step <= 80; step++) {
        history.step(partition);
        if (step % 20 !== 0) continue;
        if (kind === 'compacted' && step % 40 === 0) compact(world, world.machine.host, partition);
        history.check(partition);
        for (let offset = partition.startOffset; offset < partition.lastStableOffset; offset++) {
          const sizeBytesMax = history.random.pick([300, 1 << 20]);
          const outcome = world.fetch(partition, offset, { isolation: 'read_committed', sizeBytesMax });
          const committed: number[] = [];
          new CommittedReader((record, isCommitted) => isCommitted && committed.push(record.offset)).take(
            outcome,
          );
          expect([seed, offset, await deliveredByKafkajs(outcome, offset)]).toEqual([
            seed,
            offset,
            committed,
          ]);
          const starts = outcome.abortedTransactions!.map(({ firstOffset }) => firstOffset);
          if (starts.some((start, at) => start < (starts[at - 1] ?? 0))) reorderedCount++;
          outcome.release();
        }
      }
    }
    expect(reorderedCount).toBeGreaterThan(0);
  },
);

test('only batches with records count, and transactions that do not appear come last', () => {
  const batchOf = (producerId: number, offset: number): Buffer => {
    const records = [{ timestamp: 1, key: null, value: null }];
    const batch = buildBatch({
      records,
      producerId,
      producerEpoch: 0,
      baseSequence: 0,
      isTransactional: true,
    });
    stampBatch(batch, 0, offset, 1);
    return batch;
  };
  const buffers = [
    emptyBatch(batchOf(2, 10)),
    batchOf(4, 11),
    batchOf(3, 13),
    batchOf(2, 14),
    batchOf(4, 15),
  ];
  const aborted = [
    { producerId: 1, firstOffset: 0 },
    { producerId: 2, firstOffset: 10 },
    { producerId: 3, firstOffset: 12 },
    { producerId: 4, firstOffset: 15 },
  ];
  expect(inOrderOfAppearance(aborted, buffers).map(({ producerId }) => producerId)).toEqual([3, 2, 4, 1]);
});
