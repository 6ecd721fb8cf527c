// Makes the directories beside this file, with a broker of release 0.1.0 and kafkajs. In a built checkout of that
// release: `node make.cjs CHECKOUT`. Both are packed without `reserve`, which holds zeros.
const { spawn } = require('node:child_process');
const { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } = require('node:fs');
const { connect } = require('node:net');
const { tmpdir } = require('node:os');
const { join, relative, resolve } = require('node:path');
const { gzipSync } = require('node:zlib');

const checkout = resolve(process.argv[2]);
const load = (name) => require(require.resolve(name, { paths: [checkout] }));
const { CompressionCodecs, CompressionTypes, ConfigResourceTypes, Kafka, logLevel } = load('kafkajs');
const zstd = load('@bokuweb/zstd-wasm');
const lz4 = load('lz4-napi');
const snappy = load('snappy');

const PORT = 39392;
const HOUR_MS = 3_600_000;
const settings = {
  listeners: `PLAINTEXT://127.0.0.1:${PORT}`,
  'journal.file.bytes': 1 << 20,
  'journal.bypass.bytes': 4096,
  'offsets.topic.num.partitions': 2,
  'transaction.state.log.num.partitions': 2,
  'log.cleaner.backoff.ms': 500,
  'log.retention.check.interval.ms': 500,
};

const pause = (ms) => new Promise((done) => setTimeout(done, ms));

const isListening = (port) =>
  new Promise((done) => {
    const socket = connect(Number(port), '127.0.0.1', () => socket.end(() => done(true))).on('error', () => done(false));
  });

/** A null in `config` removes that setting. */
async function startBroker(directory, config, args = []) {
  const overrides = Object.entries({ ...settings, ...config })
    .filter(([, value]) => value !== null)
    .flatMap((pair) => ['--override', pair.join('=')]);
  const words = ['start', '--data-dir', directory, '--admin-port', '-1', ...args, ...overrides];
  const broker = spawn(process.execPath, [join(checkout, 'dist/pyralog.js'), ...words], { stdio: 'inherit' });
  const port = args.includes('--port') ? args[args.indexOf('--port') + 1] : /:(\d+)/.exec(config.listeners ?? settings.listeners)[1];
  while (broker.exitCode === null && !(await isListening(port))) await pause(100);
  await pause(3000);
  return broker;
}

async function fill(madeAtMs) {
  const kafka = new Kafka({ clientId: 'maker', brokers: [`127.0.0.1:${PORT}`], logLevel: logLevel.ERROR });
  const admin = kafka.admin();
  await admin.connect();
  const topic = (name, configs = {}, numPartitions = 1) => ({
    topic: name,
    numPartitions,
    replicationFactor: 1,
    configEntries: Object.entries(configs).map(([key, value]) => ({ name: key, value: String(value) })),
  });
  // Hours between the batches of a topic put each into a segment of its own.
  const rolls = { 'segment.ms': HOUR_MS, 'file.delete.delay.ms': 0 };
  const compacts = { 'cleanup.policy': 'compact', 'min.cleanable.dirty.ratio': '0.01' };
  await admin.createTopics({
    topics: [
      topic('plain', { 'retention.ms': -1 }, 2),
      topic('codecs'),
      topic('compacted', { ...rolls, ...compacts }),
      topic('shortened', { ...rolls, 'retention.ms': -1 }),
      topic('transactions', { 'retention.ms': -1 }),
      topic('deleted'),
    ],
  });

  const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 });
  await producer.connect();
  const send = (name, messages, compression = CompressionTypes.None, by = producer) =>
    by.send({ topic: name, compression, messages });
  const at = (hours, value, rest = {}) => ({
    partition: 0,
    timestamp: String(madeAtMs - HOUR_MS * (100 - hours)),
    value,
    ...rest,
  });
  await send('plain', [
    at(1, 'first', { key: 'a key', headers: { one: '1', two: ['2', '3'] } }),
    at(1, null, { key: 'tombstone' }),
    at(1, 'in the other partition', { partition: 1 }),
  ]);
  // Large batches go past the journal.
  await send('plain', [at(2, 'large '.repeat(1500))]);
  const codecs = { None: 0, GZIP: 1, Snappy: 2, LZ4: 3, ZSTD: 4 };
  for (const [name, code] of Object.entries(codecs))
    await send('codecs', [at(3, `${name} one`), at(4, `${name} two `.repeat(20))], code);
  for (let hours = 0; hours < 60; hours += 10) {
    await send('compacted', [at(hours, `${hours}`, { key: 'often' }), at(hours, 'once', { key: `at ${hours}` })]);
    await send('shortened', [at(hours, `${hours} a`), at(hours, `${hours} b`)]);
  }
  // kafkajs needs the metadata of the topic first.
  await admin.fetchTopicOffsets('shortened');
  await admin.deleteTopicRecords({ topic: 'shortened', partitions: [{ partition: 0, offset: '5' }] });
  await send('deleted', [at(1, 'gone')]);
  await admin.deleteTopics({ topics: ['deleted'] });

  const writer = async (transactionalId) => {
    const options = { transactionalId, idempotent: true, maxInFlightRequests: 1, transactionTimeout: 900_000 };
    const each = kafka.producer(options);
    await each.connect();
    return each.transaction();
  };
  const committed = await writer('commits');
  await send('transactions', [at(5, 'committed')], CompressionTypes.None, committed);
  const offsets = [{ topic: 'plain', partitions: [{ partition: 0, offset: '1' }] }];
  await committed.sendOffsets({ consumerGroupId: 'transactional group', topics: offsets });
  await committed.commit();
  const aborted = await writer('aborts');
  await send('transactions', [at(5, 'aborted')], CompressionTypes.None, aborted);
  await aborted.abort();
  const open = await writer('stays open');
  await send('transactions', [at(5, 'open')], CompressionTypes.None, open);
  await send('transactions', [at(6, 'after the open one')]);

  const consumer = kafka.consumer({ groupId: 'readers' });
  await consumer.connect();
  await consumer.subscribe({ topics: ['plain', 'codecs'], fromBeginning: true });
  let left = 4 + 10;
  await new Promise((done) => {
    consumer.run({ eachMessage: async () => void (--left === 0 && done()) }).catch(done);
  });
  const positions = [
    { topic: 'plain', partition: 0, offset: '2' },
    { topic: 'plain', partition: 1, offset: '1' },
    { topic: 'codecs', partition: 0, offset: '7' },
  ];
  await consumer.commitOffsets(positions);
  await consumer.stop();
  await consumer.disconnect();

  const alter = (type, name, entries) =>
    admin.alterConfigs({
      validateOnly: false,
      resources: [{ type, name, configEntries: entries.map(([key, value]) => ({ name: key, value })) }],
    });
  await alter(ConfigResourceTypes.TOPIC, 'codecs', [['max.message.bytes', '54321'], ['retention.ms', '-1']]);
  await alter(ConfigResourceTypes.BROKER, '1', [['log.cleaner.threads', '2']]);
  await admin.createPartitions({ topicPartitions: [{ topic: 'transactions', count: 2 }] });
  // Compaction, and the removal of the segments before the new start.
  await pause(6000);
  await send('plain', [at(7, 'last')]);
}

function pack(directory, madeAtMs, file) {
  const entries = readdirSync(directory, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && entry.name !== 'reserve')
    .map((entry) => relative(directory, join(entry.parentPath, entry.name)))
    .sort();
  const files = Object.fromEntries(entries.map((path) => [path, readFileSync(join(directory, path), 'base64')]));
  writeFileSync(file, gzipSync(JSON.stringify({ madeAtMs, files }), { level: 9 }));
}

async function make(signal, file, config, fillMore) {
  const directory = mkdtempSync(join(tmpdir(), 'pyralog-make-'));
  const madeAtMs = Date.now();
  const broker = await startBroker(directory, config);
  const ended = new Promise((done) => broker.on('exit', done));
  try {
    await fill(madeAtMs);
    await fillMore();
  } finally {
    broker.kill(signal);
  }
  await ended;
  pack(directory, madeAtMs, file);
  rmSync(directory, { recursive: true });
}

/** Scripts for later commits pass their own folder, broker settings, and a function that stores more data. */
async function makeDirectories(folder, config = {}, fillMore = async () => {}) {
  await zstd.init();
  const frame = (compress) => () => ({ compress: async ({ buffer }) => Buffer.from(await compress(buffer)) });
  const reading = (decompress) => async (bytes) => Buffer.from(await decompress(bytes));
  const codec = (compress, decompress) => () => ({ ...frame(compress)(), decompress: reading(decompress) });
  CompressionCodecs[CompressionTypes.Snappy] = codec(snappy.compress, (bytes) => snappy.uncompress(bytes));
  CompressionCodecs[CompressionTypes.LZ4] = codec(lz4.compressFrame, lz4.decompressFrame);
  CompressionCodecs[CompressionTypes.ZSTD] = codec(zstd.compress, zstd.decompress);
  await make('SIGTERM', join(folder, 'closed.json.gz'), config, fillMore);
  await make('SIGKILL', join(folder, 'crashed.json.gz'), config, fillMore);
  process.exit(0);
}

module.exports = { checkout, load, makeDirectories, pack, pause, PORT, startBroker };
if (require.main === module) void makeDirectories(__dirname);
