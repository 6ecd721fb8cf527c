/** `kafka-console-producer`: each line of standard input is a record. */
import { CompressionCode } from '../../../../protocol/batch';
import type { Cluster } from '../../../client/cluster';
import { AuthenticationError, ResponseError } from '../../../client/errors';
import { type ProducedRecord, Producer } from '../../../client/produce/producer';
import { unappliedWarning } from '../../../client/unapplied-settings';
import { TextLines } from '../../commands/lines';
import { exceptionText, JavaError, traceText } from '../java/errors';
import { isEnabled, warnOfUnapplied } from '../shell/client-settings';
import {
  awaitBroker,
  bootstrapWithoutZookeeper,
  CONFIG_EXCEPTION,
  clusterOf,
  durationOf,
  readSettings,
} from '../shell/connect';
import {
  flag,
  OptionError,
  optional,
  type ParsedOptions,
  require,
  text,
  UsageError,
  whole,
} from '../shell/options';
import { pairsOf } from '../shell/pairs';
import { logLine, type Terminal } from '../shell/terminal';
import type { Tool } from '../shell/tool';
import { LineReader } from './line-reader';
import { Properties } from './properties';

const LINE_READER = 'org.apache.kafka.tools.LineMessageReader';

const options = {
  topic: text('topic', 'REQUIRED: the topic to write to'),
  'bootstrap-server': text('host:port,...', 'REQUIRED: the brokers to connect to'),
  'broker-list': text('host:port,...', 'Deprecated name of --bootstrap-server', {
    means: 'bootstrap-server',
  }),
  sync: flag('Wait for each record to be acknowledged before sending the next'),
  'compression-codec': optional('codec', 'none, gzip, snappy, lz4 or zstd; gzip without a value'),
  'batch-size': whole('bytes', 'Has no effect: pending records are sent together'),
  'message-send-max-retries': whole(
    'number',
    'Has no effect: a record is retried until its delivery timeout',
  ),
  'retry-backoff-ms': whole('ms', 'Has no effect: retries back off up to 100 ms'),
  timeout: whole('ms', 'Has no effect: records are sent without lingering'),
  'request-required-acks': text('acks', 'all, -1, 1 or 0; all is the default'),
  'request-timeout-ms': whole('ms', 'Has no effect: a request may take until the delivery timeout'),
  'metadata-expiry-ms': whole('ms', 'Has no effect: metadata is refreshed when a leader changes'),
  'max-block-ms': whole('ms', 'How long to wait for a broker and the topic; 60000 is the default'),
  'max-memory-bytes': whole('bytes', 'Has no effect: input is read only as fast as it can be produced'),
  'max-partition-memory-bytes': whole('bytes', 'Has no effect: pending records are sent together'),
  'line-reader': text('class', `Only ${LINE_READER}`),
  'socket-buffer-size': whole('bytes', "Has no effect: the system's size is used"),
  'reader-property': text('name=value', 'How a line is parsed: parse.key, key.separator and others'),
  property: text('name=value', 'Deprecated name of --reader-property', { means: 'reader-property' }),
  'reader-config': text('file', 'A file with the same properties'),
  'command-property': text('name=value', 'A client setting; may be repeated'),
  'producer-property': text('name=value', 'Deprecated name of --command-property', {
    means: 'command-property',
  }),
  'command-config': text('file', 'A properties file with client settings'),
  'producer.config': text('file', 'Deprecated name of --command-config', { means: 'command-config' }),
  zookeeper: text('host:port', 'For older scripts: connects to $PYRALOG_BOOTSTRAP or localhost:9092'),
} as const;

type ProducerArgs = ParsedOptions<keyof typeof options>;

export const consoleProducerTool: Tool = {
  about: 'This tool helps to read data from standard input and publish it to Kafka.',
  options,
  run: async (options: ProducerArgs, terminal) => {
    require(options, 'topic');
    const servers = serversOf(options, terminal);
    try {
      return await produce(options, servers, terminal);
    } catch (error) {
      if (error instanceof UsageError || error instanceof OptionError) throw error;
      terminal.tell(`${exceptionText(error)}\n`);
      return 1;
    }
  },
};

function serversOf(options: ProducerArgs, terminal: Terminal): string {
  const servers = options.text('bootstrap-server');
  if (servers === null && options.has('zookeeper')) return bootstrapWithoutZookeeper(terminal);
  if (!servers?.trim()) throw new UsageError('Error while validating the bootstrap address\n');
  if (!servers.split(',').every((server) => /:\d+$/.test(server.trim())))
    throw new UsageError('Please provide valid host:port like host1:9091,host2:9092\n');
  return servers;
}

const acksOf: Readonly<Record<string, -1 | 0 | 1>> = { all: -1, '-1': -1, '0': 0, '1': 1 };

const SOURCE = 'org.apache.kafka.tools.ConsoleProducer';

async function readerOf(options: ProducerArgs, terminal: Terminal): Promise<LineReader> {
  const className = options.text('line-reader') ?? LINE_READER;
  if (className !== LINE_READER && className !== 'kafka.tools.ConsoleProducer$LineMessageReader')
    throw new JavaError('java.lang.ClassNotFoundException', className);
  const properties = new Properties(
    new Map([
      ...(await readSettings(options.text('reader-config'))),
      ...pairsOf(options.texts('reader-property')),
    ]),
  );
  const reader = new LineReader(properties);
  for (const warning of properties.warnings(className)) terminal.tell(logLine('WARN', warning, SOURCE));
  return reader;
}

const appliedKeys: readonly string[] = [
  'acks',
  'compression.type',
  'delivery.timeout.ms',
  'enable.idempotence',
  'max.block.ms',
];

/** Options that stand for client settings which are not applied. */
const idleOptions = (Object.keys(options) as (keyof typeof options)[]).filter((name) =>
  options[name].describe.startsWith('Has no effect'),
);

async function produce(options: ProducerArgs, servers: string, terminal: Terminal): Promise<number> {
  const reader = await readerOf(options, terminal);
  const settings = new Map([
    ...(await readSettings(options.text('command-config'))),
    ...pairsOf(options.texts('command-property')),
  ]);
  warnOfUnapplied(settings, appliedKeys, terminal);
  const idle = idleOptions.filter((name) => options.has(name)).map((name) => `--${name}`);
  if (idle.length > 0) terminal.tell(logLine('WARN', unappliedWarning(idle), SOURCE));
  const codec = options.has('compression-codec')
    ? options.text('compression-codec') || 'gzip'
    : (settings.get('compression.type') ?? 'none');
  if (!Object.hasOwn(CompressionCode, codec))
    throw new JavaError(
      CONFIG_EXCEPTION,
      `Invalid value ${codec} for configuration compression.type: String must be one of: ${Object.keys(CompressionCode).join(', ')}`,
    );
  const acksText = options.text('request-required-acks') ?? settings.get('acks') ?? 'all';
  const acks = acksOf[acksText];
  if (acks === undefined)
    throw new JavaError(
      CONFIG_EXCEPTION,
      `Invalid value ${acksText} for configuration acks: String must be one of: all, -1, 0, 1`,
    );
  const isIdempotent = isEnabled(settings, 'enable.idempotence');
  if (acks !== -1 && isIdempotent && settings.has('enable.idempotence'))
    throw new JavaError(CONFIG_EXCEPTION, 'enable.idempotence=true requires acks=all');
  const maxWaitMs = options.whole('max-block-ms', 64) ?? durationOf(settings, 'max.block.ms', 60_000);
  const cluster = await clusterOf({
    servers,
    settings,
    clientId: 'console-producer',
    timeoutMs: durationOf(settings, 'delivery.timeout.ms', Math.max(maxWaitMs, 1_000)),
  });
  const topic = options.text('topic')!;
  try {
    const sender = new Sender(
      new Producer(cluster, {
        topic,
        acks,
        isIdempotent,
        partition: null,
        allowAutoTopicCreation: true,
        compression: CompressionCode[codec as keyof typeof CompressionCode],
      }),
      cluster,
      terminal,
      topic,
      maxWaitMs,
    );
    await sendAll(reader, sender, options.has('sync'), terminal);
    return 0;
  } finally {
    await cluster.close();
  }
}

/** While records are being written, further ones accumulate in the pipe and are sent together. */
async function sendAll(
  reader: LineReader,
  sender: Sender,
  isSync: boolean,
  terminal: Terminal,
): Promise<void> {
  const lines = new TextLines();
  const send = async (some: readonly Uint8Array[]): Promise<void> => {
    const records: ProducedRecord[] = [];
    try {
      for (const line of some) {
        records.push({ ...reader.take(line), timestamp: Date.now() });
        if (isSync) await sender.send(records.splice(0));
      }
    } finally {
      await sender.send(records);
    }
  };
  const prompt = (): unknown => (terminal.isTyped ? terminal.print('>') : null);
  await prompt();
  for await (const chunk of terminal.input) {
    await send(lines.add(Buffer.from(chunk)));
    await prompt();
  }
  await send(lines.end());
}

/** Size limits for one request, well below the default limit of brokers. */
const REQUEST_SIZE_BYTES_MAX = 512 * 1024;
const REQUEST_RECORDS_MAX = 10_000;

/** Looks up the topic on the first record. A record that cannot be written is reported, and sending continues. */
class Sender {
  #isStarted = false;

  constructor(
    private readonly producer: Producer,
    private readonly cluster: Cluster,
    private readonly terminal: Terminal,
    private readonly topic: string,
    private readonly maxWaitMs: number,
  ) {}

  async send(records: readonly ProducedRecord[]): Promise<void> {
    let from = 0;
    let sizeBytes = 0;
    for (const [at, { key, value }] of records.entries()) {
      const recordBytes = (key?.length ?? 0) + (value?.length ?? 0);
      if (
        at > from &&
        (at - from === REQUEST_RECORDS_MAX || sizeBytes + recordBytes > REQUEST_SIZE_BYTES_MAX)
      ) {
        await this.#write(records.slice(from, at));
        from = at;
        sizeBytes = 0;
      }
      sizeBytes += recordBytes;
    }
    if (from < records.length) await this.#write(records.slice(from));
  }

  async #write(records: readonly ProducedRecord[]): Promise<void> {
    try {
      await this.#start();
      await this.producer.write(records);
    } catch (error) {
      const [{ key, value }] = records as [ProducedRecord];
      const what = `with key: ${key === null ? 'null' : `${key.length} bytes`}, value: ${value?.length ?? 0} bytes`;
      this.terminal.tell(
        logLine(
          'ERROR',
          `Error when sending message to topic ${this.topic} ${what} with error: ${traceText(error).trimEnd()}`,
          SOURCE,
        ),
      );
      const isTold = [AuthenticationError, JavaError, ResponseError].some((kind) => error instanceof kind);
      if (!isTold) throw error;
    }
  }

  async #start(): Promise<void> {
    if (this.#isStarted) return;
    if (!(await awaitBroker(this.cluster, this.terminal, this.maxWaitMs, SOURCE)))
      throw new JavaError(
        'org.apache.kafka.common.errors.TimeoutException',
        `Topic ${this.topic} not present in metadata after ${this.maxWaitMs} ms.`,
      );
    await this.producer.start();
    this.#isStarted = true;
  }
}
