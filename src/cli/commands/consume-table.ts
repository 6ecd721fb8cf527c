/** `pyralog consume --table`: prints the rows of a change topic as JSON, sorted by key. */
import { tmpdir } from 'node:os';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { describeConfigs, ResourceType } from '../../client/admin/configs';
import { logRanges } from '../../client/admin/offsets';
import { ConnectJson } from '../../client/cdc/logical-values';
import { TableFold } from '../../client/cdc/table';
import type { Part } from '../../client/cdc/table-records';
import { SortingStore } from '../../client/cdc/table-stores';
import type { Cluster } from '../../client/cluster';
import type { ReadRecord } from '../../client/consume/reader';
import { ResponseError } from '../../client/errors';
import { readFrames, type Side } from '../../schema/framing';
import { printable, printableJson } from '../../text/printable';
import { consumeRecords, type Ending } from './consume-records';
import type { RecordDecoder } from './decode-records';
import { FileSorter } from './file-sorter';
import { ArgumentError, tell, write } from './output';

/** A larger table is sorted in a temporary file. */
const ROWS_SIZE_BYTES_MAX = 32 * 1024 * 1024;
const SORT_SIZE_BYTES_MAX = 16 * 1024 * 1024;
const KEY_CHANGES_SIZE_BYTES_MAX = 64 * 1024 * 1024;
const WRITE_LENGTH = 64 * 1024;

async function isCompacted(cluster: Cluster, name: string): Promise<boolean | null> {
  try {
    const [configs] = await describeConfigs(cluster, [{ type: ResourceType.topic, name }]);
    return configs!.some((config) => config.name === 'cleanup.policy' && config.value?.includes('compact'));
  } catch (error) {
    if (error instanceof ResponseError) return null;
    throw error;
  }
}

async function describeTable(cluster: Cluster, topic: string) {
  const partitions = (await cluster.topic(topic)).partitions.map(({ index }) => ({
    topic,
    partition: index,
  }));
  return {
    isCompacted: await isCompacted(cluster, topic),
    isTrimmed: (await logRanges(cluster, partitions)).some(({ startOffset }) => startOffset > 0),
  };
}

/** @param atMs  null: the current rows. */
export async function printTable(
  cluster: Cluster,
  topic: string,
  atMs: number | null,
  decoder: RecordDecoder | null,
  ending: Ending,
): Promise<void> {
  const about = await ending.unlessStopped(() => describeTable(cluster, topic));
  if (about === null) {
    process.exitCode ||= ending.signalCode;
    return;
  }
  const sorter = new FileSorter(tmpdir(), SORT_SIZE_BYTES_MAX);
  const table = new TableFold(new SortingStore(sorter, ROWS_SIZE_BYTES_MAX), {
    ...about,
    atMs,
    keyChangesSizeBytesMax: KEY_CHANGES_SIZE_BYTES_MAX,
  });
  try {
    await readTopic(cluster, topic, table, decoder, ending);
    // After an interrupt, the rows would be those of an arbitrary moment.
    if (!ending.isReached) await printRows(table, ending);
    process.exitCode ||= ending.signalCode;
  } finally {
    sorter.clear();
  }
}

async function printRows(table: TableFold, ending: Ending): Promise<void> {
  let [lines, length] = [[] as string[], 0];
  const flush = async (): Promise<void> => {
    if (!(await write(ending.take(lines).join('')))) ending.stop();
    [lines, length] = [[], 0];
    // Writes to a file never wait, and a signal is only handled between turns of the event loop.
    await nextTurn();
  };
  for (const { json } of table.rows()) {
    lines.push(`${printableJson(json)}\n`);
    length += json.length;
    if (length < WRITE_LENGTH) continue;
    await flush();
    if (ending.isReached) break;
  }
  if (lines.length > 0) await flush();
  for (const warning of table.warnings()) tell(`Warning: ${printable(warning)}\n`);
  if (table.note !== null) tell(`Note: ${table.note}\n`);
}

async function partOf(
  record: ReadRecord,
  side: Side,
  decoder: RecordDecoder | null,
  connect: ConnectJson,
): Promise<Part | null> {
  const bytes = record[side];
  if (bytes === null) return null;
  const json = (await decoder?.readable(record, side, connect)) ?? connect.unwrap(bytes);
  if (json !== null) return { bytes: json, schema: connect.schemaOf(json) };
  // A long begins like the id of a schema.
  const namesSchema =
    side === 'value' &&
    readFrames(bytes, record.headers, side).some(
      (frame) => frame.resembles === null && (frame.prefixLength === 0 || bytes.length !== 8),
    );
  if (namesSchema && decoder === null)
    throw new ArgumentError(
      `The values of ${record.topic} name a schema: specify the registry with --registry URL`,
    );
  return { bytes, isUnreadable: namesSchema };
}

async function readTopic(
  cluster: Cluster,
  topic: string,
  table: TableFold,
  decoder: RecordDecoder | null,
  ending: Ending,
): Promise<void> {
  const connect = new ConnectJson();
  const what = {
    topics: [topic],
    partitions: undefined,
    point: { kind: 'start', plus: 0 },
    endsAtEnd: true,
    isolation: 'read_committed',
    group: null,
  } as const;
  const add = async (records: readonly ReadRecord[]): Promise<boolean> => {
    for (const record of records)
      table.add(
        record,
        await partOf(record, 'key', decoder, connect),
        await partOf(record, 'value', decoder, connect),
      );
    return true;
  };
  do await consumeRecords(cluster, what, add, ending.withoutCount());
  while (!ending.isReached && table.maybeRestart());
}
