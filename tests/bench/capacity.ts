/**
 * Compares how many producers, transactional ids and groups Pyralog and Apache Kafka hold in a container of the same size,
 * both with default settings. A new broker is filled with each kind until it refuses an entry, forgets one, stops
 * responding or is killed. Fails if Pyralog holds fewer than Kafka, is killed, or cannot restart and carry traffic when it is full.
 * The part `compaction` checks that Pyralog survives the compaction of a million keys under traffic.
 * Needs Linux, Java, Maven, and Docker or podman. The container has 512 MiB by default, and Kafka's heap is half of it.
 */
import { mkdtempSync, readdirSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { jarFolder } from '../../compat-tests/jvm';
import { runOk } from '../../compat-tests/process';
import { fetchKafka, formatKafka, randomId } from '../differential/peer';
import { Client, range } from '../soak/year/client';
import { ContainerProcess, NODE_IMAGE } from '../soak/year/container';
import { readOptions } from '../support/options';
import { freePorts } from '../support/ports';

const values = readOptions({ memory: 'number', 'kafka-heap': 'number', only: 'text', brokers: 'text' });
const memoryMib = values.memory ?? 512;
const TOPIC = 'events';
const PARTITIONS = range(100);
const CONNECTIONS = 100;
const ENTRIES_PER_ROUND = 10_000;
const TRANSFER_BYTES = 10_000_000;
const ENTRIES_MAX = 20_000_000;
const COMPACTED_KEYS = 1_000_000;
const KEYS_PER_BATCH = 2000;
const COMPACTION_MS_MAX = 240_000;
const HOUR_MS = 3_600_000;

const PLAIN_PRODUCER = { transactionalId: null, producerId: -1, producerEpoch: -1 };

/** Whether the broker still has an entry. */
type Check = (client: Client) => Promise<boolean>;

interface Kind {
  /** The number of entries that one call of `add` creates. */
  readonly entries: number;
  add(client: Client, name: string): Promise<Check>;
}

const KINDS: Readonly<Record<string, Kind>> = {
  // A producer counts once for each partition that it has written to.
  producers: {
    entries: PARTITIONS.length,
    async add(client) {
      const producer = await client.newProducer();
      const records = [{ timestamp: Date.now(), key: null, value: null }];
      const offset = await client.produce(producer, TOPIC, PARTITIONS, records);
      return async (other) => (await other.produce(producer, TOPIC, [0], records)) === offset;
    },
  },
  ids: {
    entries: 1,
    async add(client, name) {
      await client.newProducer(name);
      return (other) => other.hasTransactionalId(name);
    },
  },
  groups: {
    entries: 1,
    async add(client, name) {
      await client.commit(name, TOPIC, 1);
      return async (other) => (await other.committed(name, TOPIC)) === 1;
    },
  },
};

async function start(broker: string, folder: string): Promise<ContainerProcess> {
  const [port, controllerPort] = await freePorts(2);
  const common = { image: NODE_IMAGE, memoryMib, folder };
  const run = async (command: readonly string[], mounts: readonly string[] = []) => {
    const server = new ContainerProcess({ ...common, command, mounts });
    await server.listening(port!);
    return server;
  };
  if (broker === 'pyralog')
    return run([
      'node',
      'dist/pyralog.js',
      'start',
      '--host=127.0.0.1',
      `--port=${port}`,
      '--admin-port=-1',
      `--data-dir=${folder}`,
    ]);
  await fetchKafka();
  const controller = `127.0.0.1:${controllerPort}`;
  const file = join(folder, 'server.properties');
  const settings = [
    'process.roles=broker,controller',
    'node.id=1',
    `listeners=PLAINTEXT://127.0.0.1:${port},CONTROLLER://${controller}`,
    'controller.listener.names=CONTROLLER',
    `controller.quorum.bootstrap.servers=${controller}`,
    `log.dirs=${folder}/data`,
    'offsets.topic.replication.factor=1',
    'transaction.state.log.replication.factor=1',
    'transaction.state.log.min.isr=1',
  ];
  writeFileSync(file, settings.join('\n'));
  await formatKafka([file], randomId(), [controller]);
  const java = realpathSync((await runOk('which', ['java'], { timeoutMs: 10_000 })).trim());
  // Debian keeps the configuration of a JDK outside of it.
  const javaConfig = readdirSync('/etc').flatMap((name) => (name.startsWith('java') ? [`/etc/${name}`] : []));
  const flags = [
    `-Xmx${values['kafka-heap'] ?? memoryMib / 2}M`,
    '-XX:+UseG1GC',
    '-XX:+ExitOnOutOfMemoryError',
    '-Dlog4j2.configurationFile=compat-tests/java/log4j2.properties',
  ];
  const jars = jarFolder('java');
  return run(
    [java, ...flags, '-cp', join(jars, '*'), 'kafka.Kafka', file],
    [dirname(dirname(java)), ...javaConfig, jars],
  );
}

/** Counts only complete rounds, after which a sample of every earlier round was still there. */
async function fill(port: number, kind: Kind, samples: Check[]): Promise<{ count: number; reason: string }> {
  const clients = await Promise.all(range(CONNECTIONS).map((index) => Client.open(port, `client-${index}`)));
  await clients[0]!.createTopic(TOPIC, PARTITIONS.length);
  await clients[0]!.awaitCoordinators();
  let count = 0;
  try {
    for (; count < ENTRIES_MAX; count += ENTRIES_PER_ROUND) {
      let next = count;
      const work = async (client: Client): Promise<void> => {
        while (next < count + ENTRIES_PER_ROUND) {
          const number = next;
          next += kind.entries;
          const check = await kind.add(client, `orders-pipeline-${String(number).padStart(8, '0')}`);
          if (number === count) samples.push(check);
        }
      };
      await Promise.all(clients.map(work));
      for (const check of samples)
        if (!(await check(clients[0]!))) return { count, reason: 'an entry has expired' };
    }
    return { count, reason: 'the benchmark adds no more' };
  } catch (error) {
    return { count, reason: (error as Error).message };
  } finally {
    for (const client of clients) client.close();
  }
}

/** Fills the buffers too: 40 connections write 400 MB in large and in small batches, and read them back. */
async function transfer(port: number): Promise<void> {
  const work = async (partition: number): Promise<void> => {
    const client = await Client.open(port, 'transfer');
    const sizeBytes = partition % 2 === 0 ? 1_000_000 : 50_000;
    const records = [{ timestamp: Date.now(), key: null, value: Buffer.alloc(sizeBytes) }];
    const offset = await client.produce(PLAIN_PRODUCER, TOPIC, [partition], records);
    for (let sent = sizeBytes; sent < TRANSFER_BYTES; sent += sizeBytes)
      await client.produce(PLAIN_PRODUCER, TOPIC, [partition], records);
    let readBytes = 0;
    await client.read(TOPIC, partition, offset, ({ value }) => {
      readBytes += value!.length;
    });
    if (readBytes !== TRANSFER_BYTES)
      throw new Error(`${readBytes} of ${TRANSFER_BYTES} bytes were read back.`);
    client.close();
  };
  await Promise.all(range(40).map(work));
}

/** A full broker must start after a kill, carry traffic and stop, all in the same container. */
async function checkRestart(folder: string, check: Check): Promise<void> {
  for (const end of ['kill', 'stop'] as const) {
    const server = await start('pyralog', folder);
    try {
      const client = await Client.open(server.port, 'probe');
      await client.awaitCoordinators();
      if (end === 'kill' && !(await check(client))) throw new Error('An entry is missing.');
      await transfer(server.port);
      await server[end]();
    } catch (cause) {
      await server.kill();
      throw new Error(`The full broker failed after a restart.\n${server.describe()}`, { cause });
    }
  }
}

/** Writes each key twice into a segment that then rolls, and keeps the buffers full until one record of each key is left. */
async function compact(port: number): Promise<void> {
  const client = await Client.open(port, 'compaction');
  await client.createTopic(TOPIC, PARTITIONS.length);
  await client.createTopic('state', 1, {
    'cleanup.policy': 'compact',
    'segment.ms': String(HOUR_MS),
  });
  const write = (keys: readonly number[], timestamp: number): Promise<number> => {
    const records = keys.map((key) => ({ timestamp, key: Buffer.from(`k${key}`), value: Buffer.from('v') }));
    return client.produce(PLAIN_PRODUCER, 'state', [0], records);
  };
  for (let first = 0; first < 2 * COMPACTED_KEYS; first += KEYS_PER_BATCH) {
    const keys = range(KEYS_PER_BATCH).map((at) => (first + at) % COMPACTED_KEYS);
    await write(keys, Date.now() - 2 * HOUR_MS);
  }
  await write([COMPACTED_KEYS], Date.now());
  const endMs = performance.now() + COMPACTION_MS_MAX;
  for (let count = 0; count !== COMPACTED_KEYS + 1;) {
    if (performance.now() > endMs)
      throw new Error(`${count} records are left after ${COMPACTION_MS_MAX} ms.`);
    count = 0;
    await Promise.all([transfer(port), client.read('state', 0, 0, () => void count++)]);
  }
  client.close();
}

async function checkCompaction(): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-capacity-'));
  const server = await start('pyralog', folder);
  try {
    await compact(server.port);
    console.log(
      `pyralog in ${memoryMib} MiB compacts ${COMPACTED_KEYS.toLocaleString('en-US')} keys under traffic`,
    );
  } catch (cause) {
    throw new Error(`The compaction failed.\n${server.describe()}`, { cause });
  } finally {
    await server.kill();
    rmSync(folder, { recursive: true, force: true });
  }
}

async function measure(broker: string, name: string): Promise<number> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-capacity-'));
  try {
    const server = await start(broker, folder);
    const samples: Check[] = [];
    const { count, reason } = await fill(server.port, KINDS[name]!, samples);
    const survives = await Client.open(server.port, 'probe').then(
      (client) => {
        client.close();
        return true;
      },
      () => false,
    );
    await server.kill();
    const end = server.log().includes('OutOfMemoryError')
      ? 'out of heap'
      : survives
        ? 'still serving'
        : 'no longer serving';
    console.log(
      `${broker} in ${memoryMib} MiB holds ${count.toLocaleString('en-US')} ${name} (${reason}; ${end})`,
    );
    if (count === 0 || (broker === 'pyralog' && !survives)) throw new Error(server.describe());
    if (broker === 'pyralog') await checkRestart(folder, samples[count / ENTRIES_PER_ROUND - 1]!);
    return count;
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

function chosen(option: string | undefined, all: readonly string[]): readonly string[] {
  const names = option?.split(',') ?? all;
  for (const name of names)
    if (!all.includes(name)) throw new Error(`"${name}" is not one of ${all.join(', ')}`);
  return names;
}

async function main(): Promise<void> {
  const names = chosen(values.only, ['compaction', ...Object.keys(KINDS)]);
  if (names.includes('compaction')) await checkCompaction();
  for (const name of names.filter((each) => each in KINDS)) {
    const counts = new Map<string, number>();
    for (const broker of chosen(values.brokers, ['kafka', 'pyralog']))
      counts.set(broker, await measure(broker, name));
    if (counts.size < 2 || counts.get('pyralog')! >= counts.get('kafka')!) continue;
    console.log(`FAILED: Pyralog holds fewer ${name} than Kafka.`);
    process.exitCode = 1;
  }
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main();
