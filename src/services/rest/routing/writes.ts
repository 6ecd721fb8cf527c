/** What the produce routes of both versions share. */
import type { NewRecord } from '../../../../protocol/batch';
import type { Acknowledgement, BatchingProducer } from '../../../client/produce/batching-producer';
import { partitionOf } from '../../../client/produce/partitioner';
import { SMALL_BODY_BYTES } from '../../../http/api-exchange';
import { VALUE_BYTES } from '../../../http/memory';
import { writeDenial } from '../denials';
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

/** The response to more records is begun in a turn of its own. */
const RESULTS_IN_SAME_TURN_MAX = 4_096;
const RECORDS_MAX = 50_000;

/**
 * Reads a body whose member `name` lists records. In `rest` that list is empty.
 *
 * @param errorCode  For a missing body.
 */
export async function readRecordList(
  { context, params, permissions, request, turns }: Call,
  name: string,
  known: readonly string[],
  errorCode: number,
): Promise<{ readonly elements: readonly Buffer[]; readonly rest: Fields }> {
  const body = await request.body(
    context.settings.bodySizeBytesMax,
    writeDenial(permissions, params.topic ?? params.topic_name!),
  );
  const pacer = new Pacer(turns);
  // Receiving a large body has used up this turn.
  if (body.length > SMALL_BODY_BYTES) await pacer.pause();
  const { elements, rest } = await splitArray(withoutBom(body), name, RECORDS_MAX, pacer, request.memory);
  const value = rest.length === 0 ? null : await parseInTurns(rest, [], pacer, request.memory);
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
  const partitions = await producer.partitions(topic, highest);
  const count = partitions.length;
  const keyless = producer.nextPartition(partitions);
  const results = new Array<Acknowledgement | Error>(writes.length);
  let missingCount = writes.length;
  let onComplete = (): void => {};
  const settle = (index: number, result: Acknowledgement | Error): void => {
    results[index] = result;
    if (--missingCount === 0) onComplete();
  };
  const pacer = new Pacer(turns);
  for (let index = 0; index < writes.length; index++) {
    if (pacer.isDue) await pacer.pause();
    const write = writes[index]!;
    if (write instanceof Error) {
      settle(index, write);
      continue;
    }
    const { record } = write;
    const partition = write.partition ?? (record.key === null ? keyless : partitionOf(record.key, count));
    if (partition < 0 || partition >= count) settle(index, partitionNotFound(topic, partition));
    else producer.send(topic, partition, record, settle.bind(null, index));
  }
  if (missingCount > 0)
    await new Promise<void>((resolve) => {
      onComplete = resolve;
    });
  if (writes.length > RESULTS_IN_SAME_TURN_MAX) await pacer.pause();
  return results;
}

/** What a record needs beyond the memory of its JSON: the objects of its headers, and the defaults of its schema. */
export const encodedBytesOf = ({ headers = [], key, value }: NewRecord, jsonBytes: number): number =>
  VALUE_BYTES * headers.length + Math.max((key?.length ?? 0) + (value?.length ?? 0) - jsonBytes, 0);
