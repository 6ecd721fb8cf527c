/** Prints logs, one line for each entry, batch or record, as text or JSON. */
import {
  baseSequenceOf,
  baseTimestampOf,
  batchPositions,
  compressionOf,
  hasDeleteHorizon,
  isControl,
  isLogAppendTime,
  isTransactional,
  type PlainRecord,
  producerEpochOf,
  producerIdOf,
  recordCountOf,
  recordsOf,
} from '../../protocol/batch';
import { EntryKind, lostText, type Walked, type WalkedDamage, type WalkedEntry } from '../../storage';
import { markedName } from '../metadata/strays';
import { bytesJson } from '../text/bytes-json';
import { bytesText, type Decoded, decodedRecord, kindName, payloadText } from './decode';
import { type InspectedLog, logName, type OpenedDirectory, walked } from './directory';
import { damageLine } from './verify';

export interface DumpOptions {
  readonly unit: 'entries' | 'batches' | 'records';
  readonly isJson: boolean;
  /** Name or id of a topic; null: all. */
  readonly topic: string | null;
  readonly partition: number | null;
  /** Entries that end at or below it are left out. */
  readonly offset: number | null;
}

/** No log of the directory matches. */
export class NoSuchLogError extends Error {
  override readonly name = 'NoSuchLogError';
  readonly code = 'NO_SUCH_LOG';
}

/** The fields that identify a log in every line. */
interface Named {
  readonly name: string;
  readonly topic: string;
  readonly log: InspectedLog;
}

const TEXT_SIZE_MAX = 65_536;
const codecs: readonly string[] = ['none', 'gzip', 'snappy', 'lz4', 'zstd'];

/**
 * Passes text to `write` a few hundred lines at a time and awaits it; false from it ends the dump.
 *
 * @returns Whether no damage was found in the part that was read.
 * @throws NoSuchLogError
 */
export async function dump(
  opened: OpenedDirectory,
  options: DumpOptions,
  write: (text: string) => Promise<boolean>,
): Promise<boolean> {
  const { inspection, names } = opened;
  const logs = chosen(opened, options);
  let isWhole = inspection.damages.length === 0;
  for (const damage of inspection.damages) {
    const { log: _log, ...rest } = damage;
    const line = options.isJson ? JSON.stringify({ damage: rest }) : damageLine({ ...damage, log: null });
    if (!(await write(`${line}\n`))) return isWhole;
  }
  for (const log of logs) {
    const { topicId } = log.key;
    const named = { name: logName(names, log.key), topic: names.get(topicId) ?? topicId, log };
    for await (const items of walked(inspection, log, options.offset ?? undefined)) {
      isWhole &&= items.every(({ kind }) => kind === 'entry');
      let text = '';
      for (const line of linesOf(named, items, options)) {
        text += `${line}\n`;
        if (text.length < TEXT_SIZE_MAX) continue;
        if (!(await write(text))) return isWhole;
        text = '';
      }
      if (text !== '' && !(await write(text))) return isWhole;
    }
  }
  return isWhole;
}

function chosen(opened: OpenedDirectory, { topic, partition }: DumpOptions): readonly InspectedLog[] {
  const { inspection, names, directory } = opened;
  const wanted = inspection.logs.filter(({ key }) => {
    const isTopic =
      topic === null ||
      names.get(key.topicId) === topic ||
      key.topicId === uuidOf(topic) ||
      `${key.topicId}-${key.partition}` === topic.toLowerCase();
    return isTopic && (partition === null || key.partition === partition);
  });
  if (wanted.length > 0 || (topic === null && partition === null)) return wanted;
  const what = [topic === null ? '' : `topic ${topic}`, partition === null ? '' : `partition ${partition}`];
  throw new NoSuchLogError(`${directory} has no log of ${what.filter((word) => word !== '').join(', ')}`);
}

/** Accepts UUIDs, as in names of directories, and the form of Kafka's tools. */
function uuidOf(text: string): string {
  if (!/^[A-Za-z0-9_-]{22}$/.test(text)) return text.toLowerCase();
  const hex = Buffer.from(text, 'base64url').toString('hex');
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})(.{12})$/, '$1-$2-$3-$4-$5');
}

function* linesOf(named: Named, items: readonly Walked[], options: DumpOptions): Generator<string> {
  const { unit, isJson } = options;
  for (const item of items) {
    if (item.kind === 'damage') yield damageText(named, item, isJson);
    else if (unit === 'entries') yield entryLine(named, item, isJson);
    else if (item.entry.kind !== EntryKind.batch) continue;
    else if (unit === 'batches') yield batchLine(named, item, isJson);
    else yield* recordLines(named, item, options);
  }
}

const identified = ({ topic, log: { key } }: Named) => ({
  topic,
  topicId: key.topicId,
  partition: key.partition,
});

function damageText(named: Named, damage: WalkedDamage, isJson: boolean): string {
  const { file, position, reason } = damage;
  const lost = lostText(damage);
  if (!isJson) return damageLine({ file, position, reason, lost, log: named.name });
  return JSON.stringify({ ...identified(named), damage: { file, position, reason, lost } });
}

function entryLine(named: Named, { entry, file, position }: WalkedEntry, isJson: boolean): string {
  const { index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes } = entry;
  const isBatch = kind === EntryKind.batch;
  if (isJson) {
    return JSON.stringify({
      ...identified(named),
      index,
      term,
      kind: kindName(kind),
      baseOffset,
      nextOffset,
      maxTimestamp,
      sizeBytes: bytes.length,
      file,
      position,
      ...(isBatch ? {} : { payload: payloadText(entry) }),
    });
  }
  const head = `${named.name} entry ${index} term ${term} ${kindName(kind)}`;
  const location = `at ${file}:${position}`;
  if (isBatch) {
    return `${head} ${span(baseOffset, nextOffset)} time ${maxTimestamp} ${bytes.length} bytes ${location}`;
  }
  const payload = payloadText(entry);
  return `${head} offset ${baseOffset}${payload === '' ? '' : ` ${payload}`} ${bytes.length} bytes ${location}`;
}

const span = (base: number, next: number): string =>
  next - base === 1 ? `offset ${base}` : `offsets ${base}-${next - 1}`;

function batchLine(named: Named, { entry, file, position }: WalkedEntry, isJson: boolean): string {
  const { term, baseOffset, nextOffset, maxTimestamp, bytes } = entry;
  const records = recordCountOf(bytes, 0);
  const codec = codecs[compressionOf(bytes, 0)] ?? `codec ${compressionOf(bytes, 0)}`;
  const producer = {
    producerId: producerIdOf(bytes, 0),
    producerEpoch: producerEpochOf(bytes, 0),
    baseSequence: baseSequenceOf(bytes, 0),
  };
  const flags = [
    isTransactional(bytes, 0) ? 'transactional' : '',
    isControl(bytes, 0) ? 'control' : '',
    isLogAppendTime(bytes, 0) ? 'log-append-time' : '',
    hasDeleteHorizon(bytes, 0) ? `delete-horizon` : '',
  ].filter((flag) => flag !== '');
  const baseTimestamp = baseTimestampOf(bytes, 0);
  if (isJson) {
    return JSON.stringify({
      ...identified(named),
      baseOffset,
      nextOffset,
      leaderEpoch: term,
      records,
      codec,
      baseTimestamp,
      maxTimestamp,
      ...producer,
      flags,
      sizeBytes: bytes.length,
      file,
      position,
    });
  }
  const { producerId, producerEpoch, baseSequence } = producer;
  const words = [
    `${named.name} ${span(baseOffset, nextOffset)} epoch ${term} records ${records} ${codec}`,
    `time ${baseTimestamp}..${maxTimestamp}`,
    producerId < 0 ? '' : `producer ${producerId} epoch ${producerEpoch} sequence ${baseSequence}`,
    ...flags,
    `${bytes.length} bytes at ${file}:${position}`,
  ];
  return words.filter((word) => word !== '').join(' ');
}

function* recordLines(named: Named, walkedEntry: WalkedEntry, options: DumpOptions): Generator<string> {
  const { bytes } = walkedEntry.entry;
  const from = options.offset ?? 0;
  // In JSON, the records of a stray log keep the raw keys and values that scripts rely on.
  const topicName = options.isJson ? named.topic : markedName(named.log.hardState) || named.topic;
  try {
    for (const at of batchPositions(bytes)) {
      const isOfControl = isControl(bytes, at);
      for (const record of recordsOf(bytes, at)) {
        if (record.offset < from) continue;
        const decoded = decodedRecord(topicName, record, isOfControl);
        yield options.isJson ? recordJson(named, record, decoded) : recordText(named, record, decoded);
      }
    }
  } catch (error) {
    // The checksum is right, so the client sent it like this.
    const { baseOffset } = walkedEntry.entry;
    const reason = `the records of the batch cannot be read: ${(error as Error).message}`;
    yield options.isJson
      ? JSON.stringify({ ...identified(named), baseOffset, unreadable: reason })
      : `${named.name} ${baseOffset} ${reason}`;
  }
}

function recordText({ name }: Named, record: PlainRecord, decoded: Decoded | null): string {
  const { offset, timestamp, key, value, headers } = record;
  const head = `${name} ${offset} time ${timestamp}`;
  if (decoded !== null) {
    const words = [decoded.key, decoded.value].map((part) => JSON.stringify(part));
    return `${head} ${decoded.name}${decoded.key === null ? '' : ` ${words[0]}`} ${words[1]}`;
  }
  const ends = headers.map((header) => ` ${header.key}=${bytesText(header.value)}`).join('');
  return `${head} ${bytesText(key)} ${bytesText(value)}${ends}`;
}

function recordJson(named: Named, record: PlainRecord, decoded: Decoded | null): string {
  const { offset, timestamp } = record;
  const head = { ...identified(named), offset, timestamp };
  if (decoded !== null) return JSON.stringify({ ...head, record: decoded });
  const { key, value, headers } = record;
  return JSON.stringify({
    ...head,
    ...bytesJson('key', key),
    ...bytesJson('value', value),
    headers: headers.map((header) => ({ name: header.key, ...bytesJson('value', header.value) })),
  });
}
