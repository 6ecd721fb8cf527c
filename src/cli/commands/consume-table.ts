/** `pyralog consume --table`: prints the rows of a change topic as JSON, sorted by key. */
import { describeConfigs, ResourceType } from '../../client/admin/configs';
import { logRanges } from '../../client/admin/offsets';
import { ConnectJson } from '../../client/cdc/logical-values';
import { gapWarnings, type TableOptions, TablePass } from '../../client/cdc/table';
import type { Cluster } from '../../client/cluster';
import type { ReadRecord } from '../../client/consume/reader';
import { ResponseError } from '../../client/errors';
import { readFrames } from '../../schema/framing';
import { printable, printableJson } from '../../text/printable';
import { consumeRecords, type Ending } from './consume-records';
import type { RecordDecoder } from './decode-records';
import { ArgumentError, tell, write } from './output';

/** A larger table takes several passes over the topic. */
const PASS_BYTES = 64 * 1024 * 1024;
const ROWS_PER_WRITE = 1_000;

async function isCompacted(cluster: Cluster, name: string): Promise<boolean | null> {
  try {
    const [configs] = await describeConfigs(cluster, [{ type: ResourceType.topic, name }]);
    return configs!.some((config) => config.name === 'cleanup.policy' && config.value?.includes('compact'));
  } catch (error) {
    if (error instanceof ResponseError) return null;
    throw error;
  }
}

/** @param atMs  null: the current rows. */
export async function printTable(
  cluster: Cluster,
  topic: string,
  atMs: number | null,
  decoder: RecordDecoder | null,
  ending: Ending,
): Promise<void> {
  const partitions = (await cluster.topic(topic)).partitions.map(({ index }) => ({
    topic,
    partition: index,
  }));
  const compacted = atMs === null ? null : await isCompacted(cluster, topic);
  const warnings = new Set(gapWarnings(await logRanges(cluster, partitions), atMs !== null, compacted));
  const options = {
    atMs: atMs ?? Number.POSITIVE_INFINITY,
    sizeBytesMax: PASS_BYTES,
    hasPartitions: partitions.length > 1,
  };
  let after: string | null = null;
  do {
    const pass = await readPass(cluster, topic, { ...options, after }, decoder, ending);
    // After an interrupt, the rows would be those of an arbitrary moment.
    if (ending.isReached) {
      process.exitCode ||= ending.signalCode;
      return;
    }
    const { next, rows, warnings: more } = pass.finish();
    for (const warning of more) warnings.add(warning);
    for (let at = 0; at < rows.length && !ending.isReached; at += ROWS_PER_WRITE) {
      const lines = ending
        .take(rows.slice(at, at + ROWS_PER_WRITE))
        .map(
          ({ columns }) =>
            `{${printableJson([...columns].map(([name, json]) => `${JSON.stringify(name)}:${json}`).join())}}\n`,
        );
      if (!(await write(lines.join('')))) ending.stop();
    }
    after = next;
  } while (after !== null && !ending.isReached);
  for (const warning of warnings) tell(`Warning: ${printable(warning)}\n`);
}

async function readPass(
  cluster: Cluster,
  topic: string,
  options: TableOptions,
  decoder: RecordDecoder | null,
  ending: Ending,
): Promise<TablePass> {
  const [pass, connect] = [new TablePass(options), new ConnectJson()];
  const readable = async (
    record: ReadRecord,
    side: 'key' | 'value',
  ): Promise<Buffer | null | 'unreadable'> => {
    const bytes = record[side];
    if (bytes === null) return null;
    const json = (await decoder?.readable(record, side, connect)) ?? connect.unwrap(bytes);
    if (json !== null || side === 'key') return json ?? bytes;
    // A long begins like the id of a schema.
    const frames = readFrames(bytes, record.headers, side);
    if (
      frames.every(
        ({ prefixLength, resembles }) => resembles !== null || (prefixLength > 0 && bytes.length === 8),
      )
    )
      return bytes;
    if (decoder !== null) return 'unreadable';
    throw new ArgumentError(`The values of ${topic} name a schema: specify the registry with --registry URL`);
  };
  const add = async (records: readonly ReadRecord[]): Promise<boolean> => {
    for (const record of records) {
      const key = (await readable(record, 'key')) as Buffer | null;
      if (pass.wants(key)) pass.add({ ...record, key, value: await readable(record, 'value') });
    }
    return true;
  };
  const what = {
    topics: [topic],
    partitions: undefined,
    point: { kind: 'start', plus: 0 },
    endsAtEnd: true,
    isolation: 'read_committed',
    group: null,
  } as const;
  await consumeRecords(cluster, what, add, ending.withoutCount());
  return pass;
}
