/** What the produce routes of both versions share. */
import type { NewRecord } from '../../../protocol/batch';
import type { Acknowledgement, BatchingProducer } from '../../client/batching-producer';
import { partitionOf } from '../../client/partitioner';
import { RestError } from '../errors';
import { Fields, withoutBom } from '../fields';
import { splitArray } from '../json-split';
import { parseInTurns } from '../large-json';
import { Pacer, type Turns } from '../pacer';
import { partitionNotFound } from '../topic-info';
import type { Call } from './route';

export interface Write {
  readonly record: NewRecord;
  /** null: by key, as in Kafka's Java client. */
  readonly partition: number | null;
}

const SETTLED_IN_A_ROW_MAX = 4_096;
const RECORDS_MAX = 50_000;
/** The objects that a record needs until it is acknowledged. */
const RECORD_OVERHEAD_BYTES = 512;

/**
 * Reads a body whose member `name` lists records. In `rest` that list is empty.
 *
 * @param errorCode  For a missing body.
 */
export async function readRecordList(
  { context, request, turns }: Call,
  name: string,
  known: readonly string[],
  errorCode: number,
): Promise<{ readonly elements: readonly Buffer[]; readonly rest: Fields }> {
  const body = await request.body(context.settings.bodySizeBytesMax);
  const pacer = new Pacer(turns);
  const { elements, rest } = await splitArray(withoutBom(body), name, RECORDS_MAX, pacer);
  request.reserve(2 * body.length + RECORD_OVERHEAD_BYTES * elements.length);
  const value = rest.length === 0 ? null : await parseInTurns(rest, [], pacer);
  if (value === null) throw new RestError(errorCode, 'The request needs a body');
  return { elements, rest: new Fields(value, '', known) };
}

/**
 * Returns a result for each write; one that is an error already is passed through. Records without a key and a
 * partition stay together. @throws ResponseError, BrokerConnectionError  for the topic as a whole
 */
export async function writeAll(
  producer: BatchingProducer,
  topic: string,
  writes: readonly (Write | Error)[],
  turns: Turns,
): Promise<readonly (Acknowledgement | Error)[]> {
  if (writes.every((write) => write instanceof Error)) return writes as readonly Error[];
  const highest = writes.reduce(
    (max, write) => (write instanceof Error ? max : Math.max(max, write.partition ?? 0)),
    0,
  );
  const count = await producer.partitionCount(topic, highest);
  const keyless = producer.nextPartition(count);
  const results: (Promise<Acknowledgement | Error> | Error)[] = [];
  const pacer = new Pacer(turns);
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
  // Promise.all would take them all in one turn.
  const settled: (Acknowledgement | Error)[] = [];
  for (const result of results) {
    if (settled.push(await result) % SETTLED_IN_A_ROW_MAX === 0) await pacer.pause();
  }
  return settled;
}
