/**
 * The command line: the real bundle in a real process on a real directory.
 *
 * @jest-environment ./tests/support/jest/broker-environment.cjs
 */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { createAndWait, untilServed, withAdmin } from '../../compat-tests/topics';
import { encodeIdentity } from '../../storage/format/identity';
import { BrokerProcess } from '../support/broker-process';
import { makePackageFolder } from '../support/package-folder';
import { canConnect, freePort, freePorts } from '../support/ports';
import { waitUntil } from '../support/wait';
import { watchBrokers } from '../support/watch-brokers';

let bundle: string;
let work: string;

beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-main-'));
  bundle = makePackageFolder({ types: false }).program[1]!;
});
afterAll(() => rmSync(work, { recursive: true, force: true, maxRetries: 5 }));
watchBrokers();

/** The messages of a log, or plain lines. */
const messagesOf = (output: string): string[] =>
  output
    .split('\n')
    .slice(0, -1)
    .map((line) => (line.startsWith('{') ? (JSON.parse(line) as { msg: string }).msg : line));

class Started extends BrokerProcess {
  readonly exit = this.exited.then(({ code }) => code);

  get lines(): string[] {
    return messagesOf(this.log());
  }
}

const run = (env: Readonly<Record<string, string>>, program: string, ...args: string[]): Started =>
  new Started({ command: [program], args, env });

const pyralog = (...options: string[]): Started => run({}, process.execPath, bundle, ...options);

const NO_FIXED_PORTS = ['--port', '0', '--admin-port', '-1'];

const startIn = (directory: string): Started => pyralog('start', ...NO_FIXED_PORTS, '--data-dir', directory);

const failure = (...options: string[]): Promise<string> => ended(pyralog(...options));

async function ended(started: Started): Promise<string> {
  const code = await started.exit;
  // Whether a start replays the journal depends on how fast the previous broker closed its store.
  const lines = started.lines.filter((line) => !/^replayed \d+ journal writes/.test(line));
  return [`exit ${code}`, ...lines].join('\n').replaceAll(work, 'WORK');
}

async function occupy(port: number): Promise<Server> {
  const server = createServer((socket) => socket.destroy()).unref();
  await once(server.listen(port), 'listening');
  return server;
}

test('start, stop in order, start again on the same directory: the same cluster', async () => {
  const directory = join(work, 'twice');
  const identities: string[] = [];
  for (let round = 0; round < 2; round++) {
    const broker = startIn(directory);
    await broker.serving();
    expect(broker.port).toBeGreaterThan(0);
    identities.push(readFileSync(join(directory, 'identity')).toString('hex'));
    broker.child.kill('SIGTERM');
    expect(await broker.exit).toBe(0);
    expect(broker.lines.slice(-2)).toEqual(['SIGTERM: stopping', 'Stopped']);
  }
  expect(identities[1]).toBe(identities[0]);
});

test('--log-level warn drops informational lines and keeps warnings', async () => {
  const port = await freePort();
  const options = ['--port', String(port), '--admin-port', '-1', '--data-dir', join(work, 'quiet')];
  const broker = pyralog('start', ...options, '--log-level', 'warn', '--override', 'no.such.key=1');
  await waitUntil('the broker to listen', () => canConnect(port));
  broker.child.kill('SIGTERM');
  await broker.exit;
  expect(broker.lines).toEqual([expect.stringContaining('no.such.key')]);
});

test('--log-level rejects an unknown level', async () => {
  expect(await failure('start', '--log-level', 'loud')).toBe(
    'exit 1\n--log-level loud: expected trace, debug, info, warn or error',
  );
});

test('the directory of a killed broker can be opened by the next one', async () => {
  const directory = join(work, 'killed');
  const first = startIn(directory);
  await first.serving();
  first.child.kill('SIGKILL');
  await first.exit;
  const second = startIn(directory);
  await second.serving();
  second.child.kill('SIGINT');
  expect(await second.exit).toBe(0);
});

test('a formatted directory belongs to its cluster from the first start on, with the users that it was given', async () => {
  const file = join(work, 'formatted.properties');
  const listener = 'listeners=SASL_PLAINTEXT://127.0.0.1:0\nsasl.enabled.mechanisms=SCRAM-SHA-512';
  writeFileSync(file, `node.id=7\n${listener}\nlog.dirs=${join(work, 'formatted')}\n`);
  const id = 'MkU3OEVBNTcwNTJENDM2Qk';
  const alice = 'SCRAM-SHA-512=[name=alice,password=secret]';
  const formatted = pyralog('kafka-storage', 'format', '-t', id, '-c', file, '--add-scram', alice);
  expect(await formatted.exit).toBe(0);
  expect(readFileSync(join(work, 'formatted/meta.properties'), 'utf8')).not.toContain('secret');
  const user = join(work, 'alice.properties');
  const login =
    'org.apache.kafka.common.security.scram.ScramLoginModule required username="alice" password="secret";';
  writeFileSync(
    user,
    `security.protocol=SASL_PLAINTEXT\nsasl.mechanism=SCRAM-SHA-512\nsasl.jaas.config=${login}\n`,
  );
  const others = 'initial.scram.users=SCRAM-SHA-512=[name=bob,password=other]';
  const broker = pyralog('kafka-server-start', file, '--override', others);
  await broker.serving();
  const server = broker.address;
  const requested = pyralog('kafka-cluster', 'cluster-id', '--bootstrap-server', server, '--config', user);
  expect(await requested.exit).toBe(0);
  expect(requested.lines).toEqual([`Cluster ID: ${id}`]);
  expect(broker.lines.join('\n')).not.toContain("Apache Kafka's data");
  expect(broker.lines.join('\n')).toContain('Kafka Server started');
  broker.child.kill('SIGTERM');
  expect(await broker.exit).toBe(0);
});

test('--host limits the listener and the admin port to one address', async () => {
  const file = join(work, 'hosts.properties');
  writeFileSync(
    file,
    `listeners=CONTROLLER://:${await freePort()},PLAINTEXT://:0\ncontroller.listener.names=CONTROLLER\nadmin.port=0\n`,
  );
  const broker = pyralog('start', file, '--host', '127.0.0.1', '--data-dir', join(work, 'host'));
  await broker.serving();
  expect(broker.lines.find((line) => line.includes('serves Kafka on'))).toMatch(/ on 127\.0\.0\.1:\d+$/);
  await broker.adminPort();
  expect(broker.lines.join('\n')).toMatch(/Health and metrics on 127\.0\.0\.1:/);
  broker.child.kill('SIGTERM');
  expect(await broker.exit).toBe(0);
  expect(await failure('start', '--nodes', '2', '--host', '192.0.2.1')).toBe(
    'exit 1\n--host 192.0.2.1 --nodes: the nodes connect to each other at 127.0.0.1',
  );
});

describe('--processes', () => {
  const start = (name: string, port: number, ...more: string[]): Started =>
    pyralog('start', '--processes', '3', '--port', String(port), '--data-dir', join(work, name), ...more);

  const pidsOf = ({ lines }: Started, node: number): number[] =>
    lines.flatMap((line) => new RegExp(`^Node ${node} is process (\\d+)$`).exec(line)?.[1] ?? []).map(Number);

  const allServe = (started: Started, port: number) =>
    started.waitForLog(new RegExp(`serves Kafka on \\S+:${port}"`));

  const firstOfSixPorts = async (): Promise<number> => (await freePorts(6))[0]!;

  test('brokers share the partitions, one that dies comes back, and one signal stops all', async () => {
    const port = await firstOfSixPorts();
    const first = start('processes', port, '--host', '0.0.0.0', '--admin-port', String(port + 3));
    await allServe(first, port);
    const address = `127.0.0.1:${port}`;
    const partitions = await withAdmin(address, async (admin) => {
      await createAndWait(admin, { topic: 'spread', numPartitions: 3 });
      return (await admin.fetchTopicMetadata({ topics: ['spread'] })).topics[0]!.partitions;
    });
    expect(partitions.map(({ replicas }) => replicas).sort()).toEqual([[0], [1], [2]]);
    const producer = new Kafka({
      brokers: [address],
      logLevel: logLevel.NOTHING,
      connectionTimeout: 60_000,
    }).producer();
    await producer.connect();
    await producer.send({
      topic: 'spread',
      messages: [0, 1, 2].map((partition) => ({ partition, value: 'a' })),
    });
    await producer.disconnect();
    await first.waitForLog(new RegExp(`Health and metrics on \\S+:${port + 5}"`));
    expect(await (await fetch(`http://127.0.0.1:${port + 5}/version`)).json()).toMatchObject({ nodeId: 2 });

    // A client of another machine must not be sent to its own.
    if (process.platform === 'linux') {
      const { brokers } = await withAdmin(`127.0.0.2:${port}`, (admin) => admin.describeCluster());
      expect(brokers.map(({ host }) => host)).toEqual(['127.0.0.2', '127.0.0.2', '127.0.0.2']);
    }

    process.kill(pidsOf(first, 2)[0]!, 'SIGKILL');
    await first.waitUntil('node 2 to restart', () => pidsOf(first, 2).length === 2);
    expect(first.lines).toContain('Node 2 exited on SIGKILL; restarting it');
    const ends = await withAdmin(address, async (admin) => {
      await untilServed(admin, 'spread');
      return admin.fetchTopicOffsets('spread');
    });
    expect(ends.map(({ high }) => high)).toEqual(['1', '1', '1']);

    first.child.kill('SIGTERM');
    expect(await first.exit).toBe(0);
    // Not the `clean` marks: a store that takes over 300 ms to close leaves none.
    expect(first.lines.filter((line) => line === 'Stopped')).toHaveLength(3);
  });

  test('no broker outlives a command that is killed', async () => {
    const port = await firstOfSixPorts();
    const first = start('orphans', port, '--admin-port', '-1');
    await allServe(first, port);
    const listening = () => Promise.all([canConnect(port + 1), canConnect(port + 2)]);
    expect(await listening()).toEqual([true, true]);
    first.child.kill('SIGKILL');
    await waitUntil('the other nodes to close their ports', async () => !(await listening()).includes(true));
  });

  test('a broker that cannot start ends the command, with its reason', async () => {
    const port = await firstOfSixPorts();
    const taken = await occupy(port + 2);
    const first = start('taken', port, '--admin-port', '-1');
    expect(await first.exit).toBe(1);
    taken.close();
    expect(first.lines).toContain(`Port in use: cannot listen on localhost:${port + 2} (PLAINTEXT)`);
    expect(first.lines).toContain('Node 2 exited with code 1 before it was ready');
  });

  test('the directory of a single broker is refused with the command that opens it', async () => {
    const data = join(work, 'single');
    mkdirSync(data);
    writeFileSync(join(data, 'identity'), encodeIdentity({ clusterId: 'c', nodeId: 1, incarnation: 'i' }));
    for (const option of ['--processes', '--nodes'])
      expect(await failure('start', option, '2', '--data-dir', data)).toMatch(
        /^exit 1\nWORK\/single contains .*\nTo use that data: pyralog start --data-dir WORK\/single\n/,
      );
    expect(readdirSync(data)).toEqual(['identity']);
  });

  test('options for the brokers of one process are refused', async () => {
    const others = [['--nodes', '2'], ['--test-controls']];
    expect(await Promise.all(others.map((args) => failure('start', '--processes', '2', ...args)))).toEqual([
      'exit 1\n--processes and --nodes cannot be combined',
      'exit 1\n--processes --test-controls: test controls need all brokers in one process; use --nodes',
    ]);
  });
});

test('a signal that comes twice at once is one orderly stop', async () => {
  const broker = startIn(join(work, 'signalled'));
  await broker.serving();
  broker.child.kill('SIGTERM');
  broker.child.kill('SIGINT');
  expect(await broker.exit).toBe(0);
  // A busy process may see the second one first.
  expect(broker.lines.slice(-2)).toEqual([expect.stringMatching(/^SIG(?:TERM|INT): stopping$/), 'Stopped']);
});

test('a hangup stops the broker in order, unless nohup has started it', async () => {
  const start = ['start', '--port', '0', '--override', 'admin.port=-1', '--data-dir'];
  const plain = run({ _: process.execPath }, process.execPath, bundle, ...start, join(work, 'hangup'));
  const kept = run({ _: '/usr/bin/nohup' }, process.execPath, bundle, ...start, join(work, 'nohup'));
  await Promise.all([plain.serving(), kept.serving()]);
  for (const { child } of [kept, plain]) child.kill('SIGHUP');
  expect(await plain.exit).toBe(0);
  expect(plain.lines.slice(-2)).toEqual(['SIGHUP: stopping', 'Stopped']);
  kept.child.kill('SIGTERM');
  expect(await kept.exit).toBe(0);
  expect(kept.lines.slice(-2)).toEqual(['SIGTERM: stopping', 'Stopped']);
});

// npx signals its shell. dash dies of that and does not tell the program that it runs.
test('a broker that npx has started stops when the shell between them is ended', async () => {
  const script = `"$0" "${bundle}" start ${NO_FIXED_PORTS.join(' ')} --data-dir "${join(work, 'npx')}"; exit`;
  const env = { ...process.env, npm_lifecycle_script: 'pyralog start' };
  // A pipe, because it closes only when the broker has exited too.
  const shell = spawn('sh', ['-c', script, process.execPath], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  const closed = once(shell, 'close');
  let output = '';
  shell.stdout.on('data', (chunk) => {
    output += chunk;
  });
  try {
    await waitUntil('the broker to serve', () => output.includes('serves Kafka on'), { state: () => output });
  } finally {
    shell.kill('SIGTERM');
  }
  await closed;
  expect(messagesOf(output).slice(-2)).toEqual(['npm has ended: stopping', 'Stopped']);
});

test('the script of npm start leaves no shell between npm and the broker', async () => {
  const { scripts } = JSON.parse(readFileSync(join(__dirname, '../../package.json'), 'utf8'));
  const script = (scripts.start as string).replace('dist/pyralog.js', `"${bundle}"`);
  // With a command behind it no shell gives up its process by itself.
  const shell = run(
    {},
    'sh',
    '-c',
    `${script} ${NO_FIXED_PORTS.join(' ')} --data-dir "${join(work, 'npm')}"; exit`,
  );
  await shell.serving();
  shell.child.kill('SIGTERM');
  expect(await shell.exit).toBe(0);
  expect(shell.lines.slice(-2)).toEqual(['SIGTERM: stopping', 'Stopped']);
});

test('a log that is not read keeps no client waiting, nor the end of the process', async () => {
  const pipe = join(work, 'log-pipe');
  execFileSync('mkfifo', [pipe]);
  const reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  const port = await freePort();
  const args = ['start', '--port', String(port), '--data-dir', join(work, 'unread')];
  const limit = ['--override', 'max.connections.per.ip=1', '--override', 'admin.port=-1'];
  const broker = run(
    {},
    'sh',
    '-c',
    `exec "$@" > "${pipe}"`,
    'sh',
    process.execPath,
    bundle,
    ...args,
    ...limit,
  );
  const dial = (): Promise<boolean> =>
    new Promise((end) => {
      const socket = connect(port, '127.0.0.1');
      socket.once('error', () => end(false));
      socket.once('end', () => end(true));
      socket.resume();
    });
  const client = await broker.waitUntil('a connection', async (): Promise<Socket> => {
    const socket = connect(port, '127.0.0.1');
    await once(socket, 'connect');
    return socket.on('error', () => {});
  });
  // Each refusal is a line; a pipe holds some hundred of them.
  for (let round = 0; round < 50; round++) await Promise.all(Array.from({ length: 40 }, dial));
  const responded = new Promise<Buffer>((response) => client.once('data', response));
  // ApiVersions, version 0.
  client.write(Buffer.from('0000000a00120000000000070000', 'hex'));
  expect((await responded).readInt32BE(4)).toBe(7);
  await broker.stop();
  closeSync(reader);
});

test('a properties file with a controller listener starts; unknown keys warn; --port keeps the host', async () => {
  const file = join(work, 'server.properties');
  const controllerPort = await freePort();
  const properties = {
    'process.roles': 'broker,controller',
    'node.id': '5',
    'controller.quorum.voters': `5@localhost:${controllerPort}`,
    listeners: `PLAINTEXT://127.0.0.1:1,CONTROLLER://127.0.0.1:${controllerPort}`,
    'controller.listener.names': 'CONTROLLER',
    'log.dirs': join(work, 'from-file'),
    'made.up': '1',
  };
  writeFileSync(
    file,
    Object.entries(properties)
      .map(([key, value]) => `${key}=${value}`)
      .join('\n'),
  );
  const broker = pyralog('start', file, '--port', '0');
  await broker.serving();
  expect(broker.lines).toContain('Unknown configuration key made.up is ignored.');
  expect(broker.lines.join('\n')).toContain('serves Kafka on 127.0.0.1:');
  expect(existsSync(join(work, 'from-file', 'identity'))).toBe(true);
  broker.child.kill('SIGTERM');
  await broker.exit;
});

test('start --env takes the variables of a container, and names them in its messages', async () => {
  const env = {
    KAFKA_NODE_ID: '5',
    KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:0',
    KAFKA_LOG_DIRS: join(work, 'from-environment'),
    KAFKA_ADMIN_PORT: '-1',
    KAFKA_CREATE_TOPICS: 'orders:2:1;returns:1:1:compact',
    KAFKA_CREATE_TOPICS_SEPARATOR: ';',
  };
  const broker = run(env, process.execPath, bundle, 'start', '--env');
  await broker.serving();
  broker.child.kill('SIGTERM');
  expect(await broker.exit).toBe(0);
  // Test containers of three languages wait for these.
  const awaited = [
    /\[KafkaServer id=\d+\] started/,
    /Kafka Server started/,
    /Transitioning from RECOVERY to RUNNING/,
  ];
  for (const args of awaited) expect(broker.lines.join('\n')).toMatch(args);
  const other = run({ ...env, KAFKA_NODE_ID: '6' }, process.execPath, bundle, 'start', '--env');
  expect(await other.exit).toBe(1);
  expect(other.lines.at(-1)).toMatch(
    /: The configuration says KAFKA_NODE_ID=6, and the data directory belongs/,
  );
});

test('errors of the user have a message of one line and exit code 1', async () => {
  const inUse = join(work, 'in-use');
  const newer = join(work, 'newer');
  const ofNodeOne = join(work, 'node-1');
  const [holder, ...stopped] = [inUse, newer, ofNodeOne].map(startIn);
  await Promise.all([holder!, ...stopped].map((broker) => broker.serving()));
  await Promise.all(stopped.map((broker) => broker.stop()));
  const port = await freePort();
  const server = await occupy(port);
  const identity = readFileSync(join(newer, 'identity'));
  identity.writeUInt32LE(99, 4);
  writeFileSync(join(newer, 'identity'), identity);
  mkdirSync(join(work, 'file'));
  writeFileSync(join(work, 'file', 'data'), '');
  // Without the admin port, whose message would appear only in slow starts.
  const start = (...options: string[]) => failure('start', '--override', 'admin.port=-1', ...options);
  const startEnv = (env: Readonly<Record<string, string>>, ...dialect: readonly string[]) => {
    const all = { KAFKA_LOG_DIRS: mkdtempSync(join(work, 'env-')), KAFKA_ADMIN_PORT: '-1', ...env };
    return ended(run(all, process.execPath, bundle, 'start', '--env', ...dialect));
  };
  const seed = join(work, 'seed.jsonl');
  writeFileSync(seed, '{"topic":"orders"}\n{"topic":"returns","partitions":"3"}\n');
  const report = {
    'port in use': start('--port', String(port), '--data-dir', join(work, 'p')),
    'directory in use': start('--port', '0', '--data-dir', inUse),
    'directory of a newer format': start('--port', '0', '--data-dir', newer),
    'a file where the directory should be': start('--port', '0', '--data-dir', join(work, 'file', 'data')),
    'another node id': start('--port', '0', '--data-dir', ofNodeOne, '--override', 'node.id=9'),
    'a bad value': start('--override', 'num.partitions=many'),
    'no key': start('--override', 'many'),
    'a bad port': start('--port', '70000'),
    'two directories': start('--override', 'log.dirs=/a,/b'),
    'a missing file': start(join(work, 'missing.properties')),
    'a broken seed': start('--seed', seed),
    'a wrong variable': startEnv({ KAFKA_NUM_PARTITIONS: 'many' }),
    'a missing variable': startEnv({ KAFKA_ZOOKEEPER_CONNECT: 'zookeeper' }, 'confluent'),
    'a port of a variable in use': startEnv({ KAFKA_LISTENERS: `PLAINTEXT://127.0.0.1:${port}` }),
    'a file where the directory of a variable should be': startEnv({
      KAFKA_LISTENERS: 'PLAINTEXT://127.0.0.1:0',
      KAFKA_LOG_DIRS: join(work, 'file', 'data'),
    }),
  };
  const outputs = await Promise.all(
    Object.entries(report).map(async ([name, output]) => `${name}: ${await output}`),
  );
  server.close();
  await holder!.stop();
  const text = outputs
    .map((output) => output.replaceAll('\n', ' | ').replaceAll(`:${port}`, ':PORT'))
    .join('\n');
  const file = join(__dirname, 'testdata', 'start-failures.txt');
  if (process.env.UPDATE === '1') writeFileSync(file, `${text}\n`);
  expect(`${text}\n`).toBe(readFileSync(file, 'utf8'));
});

test('help names the command and its options; the version is that of the package', async () => {
  expect(await failure('--version')).toBe(
    `exit 0\n${JSON.parse(readFileSync('package.json', 'utf8')).version}`,
  );
  const help = await failure('start', '--help');
  for (const option of ['--override', '--port', '--data-dir', 'config']) expect(help).toContain(option);
});

test('an explicit admin port that is in use ends the start', async () => {
  const broker = pyralog('start', '--port', '0', '--admin-port', '0', '--data-dir', join(work, 'admin'));
  await broker.serving();
  const taken = String(await broker.adminPort());
  const response = await fetch(`http://localhost:${taken}/readyz`);
  expect([response.status, await response.text()]).toEqual([200, 'ready\n']);
  const second = ['start', '--port', '0', '--data-dir', join(work, 'admin2'), '--admin-port', taken];
  expect(await failure(...second)).toContain(`Port in use: cannot listen on localhost:${taken} (admin)`);
  broker.child.kill('SIGTERM');
  expect(await broker.exit).toBe(0);
});

test('without a properties file the default admin port is used if it is free, with one there is none', async () => {
  const options = ['--port', '0', '--data-dir', join(work, 'no-admin')];
  const file = join(work, 'admin.properties');
  writeFileSync(file, '');
  const broker = pyralog('start', file, ...options);
  await broker.serving();
  broker.child.kill('SIGTERM');
  await broker.exit;
  expect(broker.lines.join('\n')).not.toMatch(/admin|Health/);
  const plain = pyralog('start', '--port', '0', '--data-dir', join(work, 'admin3'));
  const other = pyralog('start', '--port', '0', '--data-dir', join(work, 'admin4'));
  await Promise.all([plain.serving(), other.serving()]);
  const told = ({ lines }: Started) =>
    lines.filter((line) => /^Health and metrics on|the admin port is off/.test(line));
  for (const each of [plain, other])
    await each.waitUntil('a line about the admin port', () => told(each).length > 0);
  expect(told(plain).concat(told(other)).sort().at(-1)).toBe(
    'Port in use: cannot listen on localhost:9644 (admin); the admin port is off. Choose another with --admin-port N.',
  );
  for (const { child, exit } of [plain, other]) {
    child.kill('SIGTERM');
    expect(await exit).toBe(0);
  }
});

test.each(['--version', '--help', 'completion bash'])(
  '%s ends quietly if its reader has gone',
  async (words) => {
    const child = spawn(process.execPath, [bundle, ...words.split(' ')], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    child.stdout.destroy();
    const [errors, [code]] = await Promise.all([child.stderr.toArray(), once(child, 'exit')]);
    expect([errors.join(''), code]).toEqual(['', 0]);
  },
);
