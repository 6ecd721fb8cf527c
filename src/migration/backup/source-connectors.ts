/** Finds the source connectors of Kafka Connect in a restored data directory. Their positions went back with it. */
import {
  batchPositions,
  isControl,
  isTransactional,
  type PlainRecord,
  producerIdOf,
  readEndMarker,
  recordsOf,
} from '../../../protocol/batch';
import { EntryKind } from '../../../storage';
import {
  configsIn,
  kindOf,
  LatestValues,
  positionsIn,
  type Settings,
  type SourcePosition,
} from '../../client/cdc/connect-state';
import { READ_MEMORY_BYTES, type Role, roleOfRecord } from '../../client/cdc/connect-topics';
import { type InspectedLog, type OpenedDirectory, walked, withDirectory } from '../../data-dir/directory';

export interface Source {
  readonly name: string;
  readonly config: Settings;
  readonly positions: readonly SourcePosition[];
}

/** Nothing if a client has sent records that cannot be read, which Connect does not do. */
function recordsIn(batches: Buffer, at: number): PlainRecord[] {
  try {
    return [...recordsOf(batches, at, READ_MEMORY_BYTES)];
  } catch {
    return [];
  }
}

async function* batchesOf({ inspection }: OpenedDirectory, log: InspectedLog) {
  for await (const items of walked(inspection, log))
    for (const item of items)
      if (item.kind === 'entry' && item.entry.kind === EntryKind.batch)
        for (const at of batchPositions(item.entry.bytes)) yield [item.entry.bytes, at] as const;
}

/** The committed values of the wanted keys. Stops at the first value unless the log is Connect's topic of that role. */
async function valuesIn(
  opened: OpenedDirectory,
  log: InspectedLog,
  role: Role,
  isWanted: (key: string) => boolean,
) {
  const values = new LatestValues(Number.POSITIVE_INFINITY);
  /** The records of open transactions, by producer id. */
  const pending = new Map<number, Parameters<LatestValues['add']>[0][]>();
  let hasRole = false;
  for await (const [bytes, at] of batchesOf(opened, log)) {
    const producerId = producerIdOf(bytes, at);
    if (isControl(bytes, at)) {
      if (readEndMarker(bytes, at)?.isCommit)
        for (const record of pending.get(producerId) ?? []) values.add(record);
      pending.delete(producerId);
      continue;
    }
    for (const { key, timestamp, value } of recordsIn(bytes, at)) {
      if (!hasRole && value !== null && roleOfRecord(key, value) !== role) return values;
      hasRole ||= value !== null;
      if (key === null || !isWanted(key.toString())) continue;
      // Copied, because a view would keep the whole batch in memory.
      const record = { timestamp, key: Buffer.from(key), value: value && Buffer.from(value) };
      if (isTransactional(bytes, at)) pending.getOrInsert(producerId, []).push(record);
      else values.add(record);
    }
  }
  return values;
}

/** Of each replica of each partition. */
async function statesIn(directories: readonly string[], role: Role, isWanted: (key: string) => boolean) {
  const states: LatestValues[] = [];
  for (const directory of directories)
    await withDirectory(directory, async (opened) => {
      // Connect's config topic has one partition.
      for (const log of opened.inspection.logs)
        if (role !== 'config' || log.key.partition === 0)
          states.push(await valuesIn(opened, log, role, isWanted));
    });
  return states;
}

/** Sorted. A connector without a saved position counts too, because it may have sent rows before the backup. */
export async function sourceConnectorsIn(directories: readonly string[]): Promise<Source[]> {
  const all = (await statesIn(directories, 'config', (key) => key.startsWith('connector-')))
    .flatMap((values) => [...configsIn(values)])
    .filter(([, config]) => kindOf(config) === 'source');
  // Each replica has the same connectors.
  const sources = [...new Map(all.map((source) => [JSON.stringify(source), source])).values()];
  if (sources.length === 0) return [];
  const starts = sources.map(([name]) => `[${JSON.stringify(name)},`);
  const isOwn = (key: string): boolean => starts.some((start) => key.includes(start));
  const saved = (await statesIn(directories, 'offsets', isOwn)).map(positionsIn);
  return sources
    .map(([name, config]) => ({ name, config, positions: saved.flatMap((one) => one.get(name) ?? []) }))
    .sort((left, right) => (left.name < right.name ? -1 : 1));
}
