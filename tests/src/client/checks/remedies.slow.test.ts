// Makes mistakes, pastes the commands that `explain` prints into a shell, and checks what they have changed.

import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { type Consumer, Kafka, logLevel, Partitioners } from 'kafkajs';
import { ProduceRequest, ProduceResponse } from '../../../../protocol';
import { gatherProblems } from '../../../../src/client/admin/reports';
import { Cluster } from '../../../../src/client/cluster';
import { withConnection } from '../../../../src/client/status/problem-lines';
import { Broker } from '../../../../src/embedded';
import { currentProblem, type Problem } from '../../../../src/telemetry/problem';
import { SeededRandom } from '../../../sim/random';
import { textBatch } from '../../../support/fixtures';
import { hostileName, hostileTopic } from '../../../support/hostile-names';
import { waitUntil } from '../../../support/wait';
import { listFiles } from '../../../tidy/source';

jest.setTimeout(180_000);

const random = new SeededRandom(Number(process.env.SEED ?? 1));
let nameCount = 0;
const newName = (): string => `${hostileName(random)}${nameCount++}`;
const newTopic = (): string => `${hostileTopic(random)}${String.fromCharCode(97 + nameCount++).repeat(4)}`;

let broker: Broker;
let cluster: Cluster;
let kafka: Kafka;
const open: { disconnect(): Promise<void> }[] = [];

beforeAll(async () => {
  broker = await Broker.start({
    registry: true,
    config: {
      'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
      'allow.everyone.if.no.acl.found': 'true',
      'auto.create.topics.enable': 'false',
    },
  });
  cluster = new Cluster({ bootstrap: [broker], clientId: 'pyralog', timeoutMs: 30_000 });
  const retry = { initialRetryTime: 100, maxRetryTime: 500 };
  kafka = new Kafka({ brokers: [broker.bootstrapServers], logLevel: logLevel.NOTHING, retry });
});
afterEach(() => Promise.all(open.splice(0).map((client) => client.disconnect())));
afterAll(() => cluster.close().then(() => broker.stop()));

async function connected<T extends { connect(): Promise<void>; disconnect(): Promise<void> }>(
  client: T,
): Promise<T> {
  open.push(client);
  await client.connect();
  return client;
}

const producer = (options = {}) =>
  connected(kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner, ...options }));

async function created(configs: Record<string, string> = {}, topic = newTopic()): Promise<string> {
  const configEntries = Object.entries(configs).map(([name, value]) => ({ name, value }));
  await (await connected(kafka.admin())).createTopics({ topics: [{ topic, configEntries }] });
  return topic;
}

/** The handler fails on the value `poison`. */
async function consume(
  groupId: string,
  topic: string,
  fromBeginning = true,
  restartOnFailure = async () => true,
): Promise<[Consumer, string[]]> {
  const values: string[] = [];
  const consumer = await connected(
    kafka.consumer({ groupId, maxWaitTimeInMs: 200, retry: { restartOnFailure } }),
  );
  await consumer.subscribe({ topic, fromBeginning });
  await consumer.run({
    async eachMessage({ message }) {
      if (String(message.value) === 'poison') throw new Error('cannot decode');
      values.push(String(message.value));
    },
  });
  return [consumer, values];
}

/** Rejects unless the exit code is 0. A command without `-b` finds no broker. */
async function paste(line: string): Promise<string> {
  const env = { ...process.env, NODE: process.execPath, PYRALOG_BOOTSTRAP: 'no address' };
  const script = `pyralog() { "$NODE" dist/pyralog.js "$@"; }\n${line}`;
  return (await promisify(execFile)('bash', ['-c', script], { env })).stdout;
}

/** The commands in the printed text of a problem. */
async function commandsFor(code: string): Promise<string[]> {
  const { problems, notes } = JSON.parse(await paste(`pyralog explain --json -b ${broker.bootstrapServers}`));
  const { remedy } = [...problems, ...notes].find((problem: Problem) => problem.code === code);
  expect(await paste(`pyralog explain -b ${broker.bootstrapServers}`)).toContain(remedy);
  const last = /: (pyralog .*)$/.exec(remedy)?.[1];
  return last ? [last] : [...remedy.matchAll(/`(pyralog [^`]*)`/g)].map(([, line]) => line);
}

async function commandWhenNoticed(code: string, isRipe = (_: Problem): boolean => true): Promise<string> {
  const isNoticed = async (): Promise<boolean> => {
    const { notes, problems } = await gatherProblems(cluster, { notes: 'included' });
    return [...problems, ...notes].some((problem) => problem.code === code && isRipe(problem));
  };
  await waitUntil(code, isNoticed, { intervalMs: 250, timeoutMs: 120_000 });
  return (await commandsFor(code))[0]!;
}

const received = (values: readonly string[], expected: readonly string[]) =>
  waitUntil('the records', () => values.length > 0).then(() =>
    expect(values.slice(0, expected.length)).toEqual(expected),
  );

test('a group gets past a poison record that follows a marker and an aborted record', async () => {
  const [group, topic] = [newName(), await created()];
  const source = await producer({ transactionalId: 'source', maxInFlightRequests: 1 });
  for (const value of ['first', 'aborted', 'poison', 'last']) {
    const transaction = await source.transaction();
    await transaction.send({ topic, messages: [{ value }] });
    await (value === 'aborted' ? transaction.abort() : transaction.commit());
  }
  // The consumer ends at a crash, because `disconnect` does not stop a restart that has begun.
  let [mayRestart, hasEnded] = [true, false];
  await consume(group, topic, true, async () => {
    hasEnded = !mayRestart;
    return mayRestart;
  });
  const command = await commandWhenNoticed('repeated-fetch');
  mayRestart = false;
  await waitUntil('the last crash', () => hasEnded);
  // KafkaJS may have left its group without a word.
  await waitUntil('the seek', () => paste(command), { intervalMs: 1_000 });
  await paste(command);
  await received((await consume(group, topic))[1], ['last']);
});

test('a group that began at the end receives the earlier records', async () => {
  const [group, topic] = [newName(), await created()];
  await (await producer()).send({ topic, messages: [{ value: 'early' }] });
  const [late] = await consume(group, topic, false);
  const command = await commandWhenNoticed('started-at-end', (problem) => problem.commands !== undefined);
  await late.disconnect();
  await paste(command);
  await received((await consume(group, topic, false))[1], ['early']);
});

test('an abandoned transaction ends, and the records behind it arrive', async () => {
  const topic = await created();
  const brokers = [broker.bootstrapServers];
  const gone = new Kafka({ clientId: 'gone', brokers, logLevel: logLevel.NOTHING }).producer({
    createPartitioner: Partitioners.DefaultPartitioner,
    transactionalId: newName(),
    transactionTimeout: 600_000,
  });
  await (await (await connected(gone)).transaction()).send({ topic, messages: [{ value: 'open' }] });
  await gone.disconnect();
  await (await producer()).send({ topic, messages: [{ value: 'behind' }] });
  const [, values] = await consume('waiting', topic);
  await paste(await commandWhenNoticed('open-transaction', (problem) => problem.commands !== undefined));
  await received(values, ['behind']);
});

test.each([
  ['unknown-topic-or-partition', async () => newTopic()],
  ['message-too-large', () => created({ 'max.message.bytes': '100' })],
  [
    'topic-authorization-failed',
    async () => {
      const topic = await created();
      await paste(
        `pyralog acl add --allow User:ANONYMOUS --operation describe --topic=${topic} -b ${broker.bootstrapServers}`,
      );
      return topic;
    },
  ],
])('a write that has failed with %s succeeds', async (code, prepare) => {
  const [topic, writer] = [await prepare(), await producer({ retry: { retries: 0 } })];
  const send = () => writer.send({ topic, messages: [{ value: 'x'.repeat(200) }] });
  await expect(send()).rejects.toThrow();
  await paste(await commandWhenNoticed(code));
  expect(await send()).toMatchObject([{ errorCode: 0 }]);
});

test('a partition that a client has named is added', async () => {
  const topic = await created();
  const partitionData = [{ index: 2, records: textBatch('x') }];
  const exchange = { request: ProduceRequest, response: ProduceResponse, versionMax: 12 };
  await (await cluster.any()).send(exchange, {
    acks: -1,
    timeoutMs: 10_000,
    topicData: [{ name: topic, partitionData }],
  });
  await paste(await commandWhenNoticed('unknown-topic-or-partition'));
  expect((await cluster.describe([topic])).topics[0]!.partitions).toHaveLength(3);
});

test('the topic of a connector gets its settings, and a failed connector is explained', async () => {
  const [name, topic, writer] = [newName(), await created(), await producer()];
  const put = async (topic: string, key: string, value: object) =>
    writer.send({ topic, messages: [{ key, value: JSON.stringify(value) }] });
  for (const one of ['configs', 'status']) await created({ 'cleanup.policy': 'compact' }, one);
  const properties = {
    'kafka.topic': topic,
    'topic.creation.default.partitions': '3',
    'topic.creation.default.cleanup.policy': 'compact',
  };
  await put('configs', `connector-${name}`, { properties });
  await put('status', `status-connector-${name}`, { state: 'FAILED', trace: 'No slot', worker_id: 'w' });
  const [, details] = /which `(.*)` shows in detail/.exec(
    await paste(`pyralog explain -b ${broker.bootstrapServers}`),
  )!;
  expect(await paste(details!)).toContain('it has failed: No slot');
  for (const command of await commandsFor('connector-topic-differs')) await paste(command);
  expect((await cluster.describe([topic])).topics[0]!.partitions).toHaveLength(3);
  expect(await paste(`pyralog explain -b ${broker.bootstrapServers}`)).not.toContain('asks for');

  const { clusterId } = await cluster.describe([]);
  const changes: string[] = [];
  const connect = createServer(({ method, url }, response) => {
    if (method !== 'GET') changes.push(decodeURIComponent(url!));
    response.end(JSON.stringify({ kafka_cluster_id: clusterId }));
  });
  await once(connect.listen(0, '127.0.0.1'), 'listening');
  open.push({ disconnect: async () => void connect.close() });
  const variable = `PYRALOG_CONNECT_URL=127.0.0.1:${(connect.address() as AddressInfo).port}`;
  await paste(`${variable} ${(await commandsFor('connector-stopped'))[0]}`);
  await put('status', `status-connector-${name}`, { state: 'PAUSED', worker_id: 'w' });
  await paste(`${variable} ${(await commandsFor('connector-paused'))[0]}`);
  expect(changes).toEqual([`/connectors/${name}/restart?includeTasks=true`, `/connectors/${name}/resume`]);
});

test('the level of a subject that has rejected a schema is shown and relaxed', async () => {
  const register = (type: string) =>
    fetch(`${broker.registryUrl}/subjects/it's-value/versions`, {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ schema: JSON.stringify(type) }),
    }).then(({ status }) => status);
  expect([await register('string'), await register('int')]).toEqual([200, 409]);
  const command = `${await commandWhenNoticed('schema-rejected')} -r ${broker.registryUrl}`;
  expect(await paste(command)).toBe("it's-value: BACKWARD\n");
  await paste(`${command} --set NONE`);
  expect(await register('int')).toBe(200);
});

test('the commands that name no subject run as they are', async () => {
  const folders = ['src/broker/problems', 'src/broker/deletions', 'src/client/status', 'src/client/checks'];
  const files = [
    ...listFiles(folders, ['.ts']),
    'src/services/in-broker/http-problems.ts',
    'src/text/cautions.ts',
  ];
  const lines = files
    .flatMap((path) => readFileSync(path, 'utf8').split('\n'))
    .filter((line) => !/^\s*(?:\/[/*]|\*)/.test(line));
  const commands = new Set(
    lines.flatMap((line) => line.match(/(?<=`|run: )pyralog [\w -]+(?=\\?[`'])/g) ?? []),
  );
  expect(commands.size).toBeGreaterThan(8);
  for (const command of commands) {
    const problem = currentProblem(0, {
      code: '',
      severity: 'note',
      subject: { type: 'cluster', name: '' },
      cause: '',
      remedy: command,
    });
    const { remedy } = withConnection(problem, ['-b', broker.bootstrapServers]);
    // The log suggests this one, and cannot know how its reader connects.
    await paste(command === 'pyralog explain' ? `${command} -b ${broker.bootstrapServers}` : remedy);
  }
});
