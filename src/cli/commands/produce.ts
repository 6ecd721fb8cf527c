/** `pyralog produce TOPIC`: each line of standard input is a record. */

import { setTimeout as delay } from 'node:timers/promises';
import type { Argv } from 'yargs';
import { CompressionCode } from '../../../protocol/batch';
import { Producer, RecordTooLargeError, type Written } from '../../client/produce/producer';
import { dataSizeOf } from '../../client/produce/record-json';
import { isRegistrySetting } from '../../client/registry/registry-settings';
import { parseTimestamp } from '../../text/time';
import {
  type Encoders,
  encodeRecords,
  hasSchemaOption,
  loadConnectEncoders,
  loadEncoders,
  type SchemaArguments,
  withSchemaOptions,
} from './encode-records';
import { type InputRecord, InputRecords } from './input-records';
import { ArgumentError, tell, write } from './output';
import { oldRecordKeeper } from './produce-old-records';
import { PLACEMENTS, type PlacementArguments, recordPlacer } from './produce-placement';
import {
  hasRegistryOption,
  namesRegistry,
  type RegistryArguments,
  withRegistry,
  withRegistryOptions,
} from './registry-options';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';

const codecs = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const;

interface ProduceArguments extends SessionArguments, RegistryArguments, SchemaArguments, PlacementArguments {
  readonly encode: boolean | undefined;
  readonly key: string | undefined;
  readonly keyDelimiter: string | undefined;
  readonly delimiter: string | undefined;
  readonly header: readonly string[];
  readonly acks: string;
  readonly compression: (typeof codecs)[number];
  readonly nullOnEmpty: boolean;
  readonly timestamp: string | undefined;
  readonly autoCreate: boolean;
}

/** Size limit for one request, well below the default limit of brokers. */
const BATCH_SIZE_BYTES_MAX = 512 * 1024;
const BATCH_RECORDS_MAX = 10_000;

export function produceCommand(command: Argv): Argv {
  return withSchemaOptions(withRegistryOptions(withSessionOptions(command)) as Argv)
    .usage('$0 produce <topic>  < lines')
    .describe('json', 'Print JSON, and read records in the format of consume --json, kcat -J or a seed file')
    .positional('topic', { type: 'string', demandOption: true, describe: 'Topic' })
    .option('key-delimiter', {
      alias: 'K',
      type: 'string',
      describe: 'Separator between key and value; a line without it has no key',
    })
    .option('key', { alias: 'k', type: 'string', describe: 'Key of every record' })
    .conflicts('key', 'key-delimiter')
    .option('header', {
      alias: 'H',
      type: 'string',
      array: true,
      nargs: 1,
      default: [] as string[],
      describe: 'name=value for every record; may be repeated',
    })
    .option('partition', {
      alias: 'p',
      type: 'number',
      describe: 'Partition of every record',
      defaultDescription: 'by key, or round-robin without a key',
    })
    .option('partition-by', {
      choices: PLACEMENTS,
      describe: 'With --json: put a record in the partition of its key, or in the one that the input names',
      defaultDescription: "key if the record's topic has another number of partitions, otherwise input",
    })
    .conflicts('partition', 'partition-by')
    .option('acks', {
      alias: ['a', 'request-required-acks'],
      type: 'string',
      choices: ['all', '-1', '1', '0'],
      default: 'all',
      describe: 'Acknowledgements to wait for',
    })
    .option('compression', {
      alias: ['z', 'compression-codec'],
      choices: codecs,
      default: 'none' as const,
      describe: 'Codec',
    })
    .option('delimiter', {
      alias: 'D',
      type: 'string',
      describe: 'Separator between records',
      defaultDescription: 'the end of a line, \\n, \\r\\n or \\r',
    })
    .option('null-on-empty', {
      alias: 'Z',
      type: 'boolean',
      default: false,
      describe: 'Send an empty key or value as null (a tombstone)',
    })
    .option('timestamp', {
      type: 'string',
      describe: 'Timestamp of every record: Unix milliseconds, or a time with its zone',
    })
    .option('encode', {
      type: 'boolean',
      describe: "Encode JSON keys and values with the topic's schemas; --no-encode turns that off",
      defaultDescription: 'if a registry or a subject is named',
    })
    .option('auto-create', {
      type: 'boolean',
      default: true,
      describe: 'Allow the broker to auto-create a missing topic',
    }) as Argv;
}

export function runProduce(argv: ProduceArguments): Promise<void> {
  const encodes = argv.encode ?? (namesRegistry(argv) || hasSchemaOption(argv));
  if (!encodes) return inSession(argv, (session) => produce(session, argv, null));
  return inSession(
    argv,
    async (session) => produce(session, argv, await encodersOf(session, argv)),
    isRegistrySetting,
  );
}

async function encodersOf({ cluster }: Session, argv: ProduceArguments): Promise<Encoders> {
  const { topic } = argv;
  // A registry in the environment applies to every topic, including those without schemas.
  const isRequested = argv.encode || hasRegistryOption(argv);
  const connect = isRequested ? await loadConnectEncoders(cluster, topic, argv) : null;
  if (connect?.value && !namesRegistry(argv) && !hasSchemaOption(argv)) return connect;
  const { key, value } = await withRegistry(argv, (schemas) => loadEncoders(cluster, schemas, topic, argv));
  const encoders = { key: connect?.key ?? key, value: connect?.value ?? value };
  if (encoders.key === null && encoders.value === null && isRequested)
    throw new ArgumentError(
      `The registry has no subject ${topic}-value: add it with pyralog schema add, or name another with --value-subject`,
    );
  if (encoders.value === null)
    tell(`Subject ${topic}-value does not exist, so values are written as they are\n`);
  return encoders;
}

/** Any whole number is taken, because tests need unlikely timestamps too; `InputRecords` warns of them. */
function timestampOf(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  const timestamp =
    text.trim() !== '' && Number.isSafeInteger(Number(text)) ? Number(text) : parseTimestamp(text);
  if (typeof timestamp === 'number') return timestamp;
  throw new ArgumentError(`--timestamp ${text}: expected a time, but ${timestamp.problem}`);
}

async function produce(session: Session, argv: ProduceArguments, encoders: Encoders | null): Promise<void> {
  const encoded = (['key', 'value'] as const).filter((side) => encoders?.[side]);
  const input = new InputRecords({ ...argv, timestamp: timestampOf(argv.timestamp), encoded }, (message) =>
    tell(`Warning: ${message}\n`),
  );
  if (argv.partition !== undefined && !(Number.isInteger(argv.partition) && argv.partition >= 0))
    throw new ArgumentError(`--partition ${argv.partition}: expected a number of at least 0`);
  const producer = new Producer(session.cluster, {
    topic: argv.topic,
    acks: argv.acks === 'all' ? -1 : (Number(argv.acks) as -1 | 0 | 1),
    compression: CompressionCode[argv.compression],
    partition: argv.partition ?? null,
    allowAutoTopicCreation: argv.autoCreate,
  });
  await producer.start();
  const summary = new Map<number, number>();
  const report = async (written: readonly Written[]): Promise<void> => {
    for (const { partition, baseOffset, count } of written) {
      summary.set(partition, (summary.get(partition) ?? 0) + count);
      if (argv.json) await write(`${JSON.stringify({ topic: argv.topic, partition, baseOffset, count })}\n`);
    }
  };
  const keepOld = oldRecordKeeper(session.cluster, argv.topic, producer.partitionCount);
  const place = recordPlacer(session.cluster, argv, producer.partitionCount);
  const writeBatch = async (records: readonly InputRecord[]): Promise<void> => {
    const batch = await place(records);
    // A test may choose --timestamp in order to see its records expire.
    if (argv.timestamp === undefined) await keepOld(batch);
    await report(await written(producer, batch));
  };
  const send = (chunk: Buffer, isLast: boolean): Promise<void> => {
    const records = input.add(chunk, isLast, Date.now());
    return writeAll(encoders === null ? records : encodeRecords(records, encoders), writeBatch);
  };
  // While one chunk is being written, further input accumulates in the pipe: batches grow under load, and a
  // single typed line is sent at once.
  for await (const chunk of chunksOfInput(input)) await send(chunk, false);
  await send(Buffer.alloc(0), true);
  if (process.stderr.isTTY === true && !argv.json) {
    for (const [partition, count] of [...summary].sort(([left], [right]) => left - right))
      tell(`${argv.topic}-${partition}: ${count} written\n`);
  }
}

/** Yields standard input, and an empty chunk whenever `input` is due before more has arrived. */
async function* chunksOfInput(input: InputRecords): AsyncGenerator<Buffer> {
  const chunks = process.stdin[Symbol.asyncIterator]();
  try {
    for (;;) {
      const next = chunks.next();
      while (input.dueMs !== null) {
        const due = delay(Math.max(0, input.dueMs - Date.now()), null, { ref: false });
        if ((await Promise.race([next, due])) !== null) break;
        yield Buffer.alloc(0);
      }
      const { done, value } = await next;
      if (done) return;
      yield value as Buffer;
    }
  } finally {
    process.stdin.destroy();
  }
}

/** Writes records in batches. If a line is invalid, the preceding ones are still written. */
async function writeAll(
  records: Iterable<InputRecord>,
  writeBatch: (batch: readonly InputRecord[]) => Promise<void>,
): Promise<void> {
  const batch: InputRecord[] = [];
  let sizeBytes = 0;
  const send = async (): Promise<void> => {
    const full = batch.splice(0);
    sizeBytes = 0;
    if (full.length > 0) await writeBatch(full);
  };
  try {
    for (const record of records) {
      const ownSizeBytes = dataSizeOf(record);
      if (batch.length === BATCH_RECORDS_MAX || sizeBytes + ownSizeBytes > BATCH_SIZE_BYTES_MAX) await send();
      batch.push(record);
      sizeBytes += ownSizeBytes;
    }
  } finally {
    await send();
  }
}

async function written(producer: Producer, batch: readonly InputRecord[]): Promise<readonly Written[]> {
  try {
    return await producer.write(batch);
  } catch (error) {
    if (!(error instanceof RecordTooLargeError)) throw error;
    const { line } = error.record as InputRecord;
    throw new ArgumentError(`Line ${line}: ${error.message}`);
  }
}
