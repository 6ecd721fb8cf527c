/** What the produce routes of both versions share. */
import type { NewRecord } from '../../../protocol/batch';
import type { Acknowledgement, BatchingProducer } from '../../client/batching-producer';
import { partitionOf } from '../../client/partitioner';
import { splitArray } from '../json-split';
import { Pacer } from '../pacer';
import { partitionNotFound } from '../topic-info';
import type { Call } from './route';

export interface Write {
  readonly record: NewRecord;
  /** null: by key, as in Kafka's Java client. */
  readonly partition: number | null;
}

const RECORDS_MAX = 50_000;
/** The objects that a record needs until it is acknowledged. */
const RECORD_OVERHEAD_BYTES = 512;

/** Reads a body whose member `name` lists records. */
export async function readRecordList(
  { context, request }: Call,
  name: string,
): Promise<{ readonly elements: readonly Buffer[]; readonly rest: Buffer }> {
  const body = await request.body(context.settings.bodySizeBytesMax);
  const split = await splitArray(body, name, RECORDS_MAX, new Pacer());
  request.reserve(2 * body.length + RECORD_OVERHEAD_BYTES * split.elements.length);
  return split;
}

/**
 * Returns a result for each write; one that is an error already is passed through. Records without a key and a
 * partition stay together. @throws ResponseError, BrokerConnectionError  for the topic as a whole
 */
export async function writeAll(
  producer: BatchingProducer,
  topic: string,
  writes: readonly (Write | Error)[],
): Promise<readonly (Acknowledgement | Error)[]> {
  if (writes.every((write) => write instanceof Error)) return writes as readonly Error[];
  const highest = writes.reduce(
    (max, write) => (write instanceof Error ? max : Math.max(max, write.partition ?? 0)),
    0,
  );
  const count = await producer.partitionCount(topic, highest);
  const keyless = producer.nextPartition(count);
  const results: (Promise<Acknowledgement | Error> | Error)[] = [];
  const pacer = new Pacer();
  for (const write of writes) {
    if (pacer.isDue) await pacer.pause();
    if (write instanceof Error) {
      results.push(write);
      continue;
    }
    const { record } = write;
    const partition = write.partition ?? (record.key === null ? keyless : partitionOf(record.key, count));
    const exists = partition >= 0 && partition < count;
    results.push(exists ? producer.send(topic, partition, record) : partitionNotFound(topic, partition));
  }
  return Promise.all(results);
}
