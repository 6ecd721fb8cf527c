/** `pyralog produce TOPIC`: each line of standard input is a record. */

import type { Argv } from 'yargs';
import { CompressionCode } from '../../../protocol/batch';
import type { Cluster } from '../../client/cluster';
import { findStored } from '../../client/consume/find-stored';
import { positionsOf } from '../../client/produce/doubts';
import { PLACEMENTS } from '../../client/produce/placement';
import { Producer } from '../../client/produce/producer';
import { Upload } from '../../client/produce/upload';
import { isRegistrySetting } from '../../client/registry/registry-settings';
import { parseTimestamp } from '../../text/time';
import {
  type Encoders,
  hasSchemaOption,
  loadConnectEncoders,
  loadEncoders,
  type SchemaArguments,
  withSchemaOptions,
} from './encode-records';
import { InputRecords } from './input-records';
import { ArgumentError, tell, write } from './output';
import { checkedInput } from './produce-check';
import { listsOfInput } from './produce-input';
import { oldRecordKeeper } from './produce-old-records';
import { doubtsOf, outcomeText, selectionOf, unsettledError } from './produce-outcome';
import { type PlacementArguments, placerOf } from './produce-placement';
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
  readonly keepOld: boolean;
  readonly only: readonly string[] | undefined;
  readonly settle: readonly string[] | undefined;
}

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
    .option('only', {
      type: 'string',
      array: true,
      nargs: 1,
      describe:
        'Send only these lines or JSON records, counted from 1: 18,21-23,31- or @FILE; may be repeated',
    })
    .option('settle', {
      type: 'string',
      array: true,
      nargs: 1,
      describe:
        'Send those unknown lines of a failed run that the topic lacks, as that run says; may be repeated',
    })
    .option('keep-old', {
      type: 'boolean',
      default: true,
      describe:
        'Let an empty topic keep JSON records that the default retention would delete; --no-keep-old turns that off',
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
  const doubts = doubtsOf(argv.settle);
  const only = selectionOf(argv.only, doubts);
  if (doubts.length > 0 && argv.acks !== 'all' && argv.acks !== '-1')
    throw new ArgumentError('--settle needs --acks all');
  const options = { ...argv, timestamp: timestampOf(argv.timestamp), encoded, only };
  const input = new InputRecords(options, (message) => tell(`Warning: ${message}\n`));
  if (argv.partition !== undefined && !(Number.isInteger(argv.partition) && argv.partition >= 0))
    throw new ArgumentError(`--partition ${argv.partition}: expected a number of at least 0`);
  const producer = new Producer(session.cluster, {
    topic: argv.topic,
    acks: argv.acks === 'all' ? -1 : (Number(argv.acks) as -1 | 0 | 1),
    compression: CompressionCode[argv.compression],
    partition: argv.partition ?? null,
    allowAutoTopicCreation: argv.autoCreate && doubts.length === 0,
  });
  await producer.start();
  const stream = await checkedInput(producer, options, encoders);
  const summary = new Map<number, number>();
  const upload = new Upload(producer, {
    onWritten({ baseOffset, count, partition }) {
      summary.set(partition, (summary.get(partition) ?? 0) + count);
      return argv.json && write(`${JSON.stringify({ topic: argv.topic, partition, baseOffset, count })}\n`);
    },
    onFailure: () => stream.destroy(),
  });
  await upload
    .resume(doubts, (doubt) => findStored(session.cluster, argv.topic, doubt))
    .catch((error: Error) => {
      throw unsettledError(error, doubts, only!, input.noun);
    });
  const keepOld = oldRecordKeeper(session.cluster, argv.topic, producer.partitionCount, upload);
  const place = placerOf(session.cluster, argv, producer.partitionCount);
  const interrupts = watchInterrupts(upload, session.cluster);
  let [lastPosition, isComplete, inputError] = [0, false, null as unknown];
  try {
    for await (const records of listsOfInput(stream, input, encoders)) {
      // Only JSON records bring their own partitions and timestamps.
      const placed = argv.json && argv.partition === undefined ? await place(records) : records;
      // A test may choose --timestamp in order to see its records expire.
      if (argv.json && argv.keepOld && argv.timestamp === undefined) await keepOld(placed);
      await upload.add(placed);
      lastPosition = records.at(-1)!.position;
    }
    isComplete = true;
  } catch (error) {
    inputError = error;
  }
  stream.destroy();
  const outcome = await upload.settled();
  if (inputError === null && !outcome.unknown.isEmpty)
    inputError = new ArgumentError(
      `The input has no ${input.noun} ${outcome.unknown.first(1)}, which --settle names`,
    );
  const { error, line } = outcome.failure ?? { error: inputError, line: null };
  if (error !== null) {
    session.failed(line === null ? error : new ArgumentError(`Line ${line}: ${(error as Error).message}`));
    const { noun } = input;
    tell(
      outcomeText({
        outcome,
        only,
        resumed: positionsOf(doubts),
        lastPosition,
        isComplete,
        noun,
        isAcknowledged: argv.acks !== '0',
      }),
    );
  } else if (only !== undefined && lastPosition === 0 && doubts.length === 0) {
    tell(`Warning: nothing was written, because the input has no ${input.noun} that --only names\n`);
  } else if (process.stderr.isTTY === true && !argv.json) {
    for (const [partition, count] of [...summary].sort(([left], [right]) => left - right))
      tell(`${argv.topic}-${partition}: ${count} written\n`);
  }
  interrupts.end();
}

/** How long the responses to the requests in flight may take after a signal. */
const INTERRUPT_GRACE_MS = 2_000;

/** Delays a signal until `end`, so that the outcome is reported first. At a terminal, Ctrl-C is a regular end. */
function watchInterrupts(upload: Upload, cluster: Cluster): { end(): void } {
  const signals = process.stdin.isTTY ? [] : (['SIGINT', 'SIGTERM'] as const);
  let received: NodeJS.Signals | null = null;
  const unwatch = (): void => {
    for (const signal of signals) process.off(signal, interrupt);
  };
  const interrupt = (signal: NodeJS.Signals): void => {
    unwatch();
    received = signal;
    upload.fail(new ArgumentError(`Interrupted by ${signal}`));
    setTimeout(() => cluster.destroy(), INTERRUPT_GRACE_MS).unref();
  };
  for (const signal of signals) process.on(signal, interrupt);
  return {
    end() {
      unwatch();
      if (received !== null) process.kill(process.pid, received);
    },
  };
}
