// Follows the advice of `pyralog start` that names a flag word for word, with real processes and directories with records.
import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Kafka, logLevel, Partitioners } from 'kafkajs';
import { BrokerProcess, killBrokers } from '../../../support/broker-process';
import { canConnect, freePort, freePorts } from '../../../support/ports';

const work = mkdtempSync(join(tmpdir(), 'pyralog-flags-'));
const cwd = join(work, 'cwd');
const command = [process.execPath, resolve('dist/pyralog.js'), 'start'];

/** A word such as `NAME=VALUE` at the start is a variable. Each `PORT` is a free port, and `PAIR` the first of two. */
async function start(line: string): Promise<BrokerProcess> {
  const words = line.split(' ').map((word) => word.replace(/^''$/, ''));
  const env = words[0]!.includes('=') ? Object.fromEntries([words.shift()!.split('=')]) : {};
  for (const [at, word] of words.entries())
    if (/PORT|PAIR/.test(word))
      words[at] = word.replace('PORT', String(await freePort())).replace('PAIR', String(await freePair()));
  return new BrokerProcess({ command, args: words, cwd, env });
}

async function freePair(): Promise<number> {
  for (;;) {
    const [first, second] = await freePorts(2);
    if (second === first! + 1) return first!;
  }
}

const kafkaOf = ({ address }: BrokerProcess): Kafka =>
  new Kafka({ brokers: [address], logLevel: logLevel.NOTHING, retry: { retries: 10 } });

const ONE = '--data-dir one --port PORT --admin-port -1';
const TWO = '--data-dir two --admin-port -1 --processes 2';

beforeAll(async () => {
  mkdirSync(cwd);
  writeFileSync(join(cwd, 'seed.jsonl'), '{"subject":"t-value","schema":"\\"string\\""}\n');
  writeFileSync(join(cwd, 'server.properties'), 'log.dirs=one\n');
  for (const line of [ONE, `${TWO} --port PAIR`]) {
    const broker = await start(line);
    await broker.serving();
    const producer = kafkaOf(broker).producer({ createPartitioner: Partitioners.DefaultPartitioner });
    await producer.connect();
    await producer.send({ topic: 't', messages: [{ value: 'a' }] });
    await producer.disconnect();
    await broker.stop();
  }
  cpSync(cwd, join(work, 'template'), { recursive: true });
}, 60_000);

afterEach(killBrokers);
afterAll(() => rmSync(work, { recursive: true, force: true }));

/** Gets the command line, and the part of the message that the pattern captures. */
type Remedy = (line: string, captured: string) => string;

/** Tests must not take the fixed port that the advice names. */
const add: Remedy = (line, flags) => `${line} ${flags.replace(/-port \d+$/, '-port PORT')}`;
const inPlaceOf =
  (old: string): Remedy =>
  (line, flags) =>
    line.replace(old, flags);

type Meant = (broker: BrokerProcess) => Promise<unknown>;
const logs =
  (pattern: RegExp): Meant =>
  (broker) =>
    broker.waitForLog(pattern);
const hasControls: Meant = async (broker) =>
  expect((await fetch(`http://127.0.0.1:${await broker.adminPort()}/test/faults`)).status).toBe(200);
// Only Linux has a second address on loopback by default.
const isOpen: Meant = async ({ port }) =>
  expect(await canConnect(port, process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1')).toBe(true);
const hasTwoNodes: Meant = async (broker) => {
  const admin = kafkaOf(broker).admin();
  await admin.connect();
  await broker
    .waitUntil('both nodes', async () => (await admin.describeCluster()).brokers.length === 2)
    .finally(() => admin.disconnect());
};

const WITH_ADMIN = ONE.replace('-1', 'PORT');
const NODES = /; use (--nodes)/;

const CASES: readonly [line: string, advice: RegExp, Remedy, Meant][] = [
  [ONE, /and containers, add (--host [\d.]+)/, add, isOpen],
  [`${ONE} --host ''`, /interfaces, write (--host [\d.]+)/, inPlaceOf("--host ''"), isOpen],
  ['server.properties --port PORT --test-controls', /no admin port; add (--\S+ \d+)/, add, hasControls],
  [
    `${ONE} --test-controls`,
    /change the flag to (--\S+ \d+)/,
    (line, flags) => add(line.replace(' --admin-port -1', ''), flags),
    hasControls,
  ],
  [`${WITH_ADMIN} --lenient`, /--lenient needs (--[\w-]+)/, add, hasControls],
  [`${WITH_ADMIN} --live-clients`, /--live-clients needs (--[\w-]+)/, add, hasControls],
  [`${ONE} --seed seed.jsonl`, /registry: add (--\S+ \d+)/, add, logs(/1 schema/)],
  [
    `KAFKA_NUM_PARTITIONS=3 ${ONE}`,
    /Pass each as (--\S+ SETTING=VALUE)/,
    (line, flags) => add(line, flags.replace('SETTING=VALUE', 'num.partitions=3')),
    async (broker) => {
      const admin = kafkaOf(broker).admin();
      await admin.connect();
      await admin.createTopics({ topics: [{ topic: 'new' }] });
      const { topics } = await admin
        .fetchTopicMetadata({ topics: ['new'] })
        .finally(() => admin.disconnect());
      expect(topics[0]!.partitions).toHaveLength(3);
    },
  ],
  [`${TWO} --port 0`, NODES, inPlaceOf('--processes'), hasTwoNodes],
  [`${TWO} --port PAIR --ready-json`, NODES, inPlaceOf('--processes'), hasTwoNodes],
  [`${TWO.replace('-1', 'PAIR')} --port PAIR --test-controls`, NODES, inPlaceOf('--processes'), hasControls],
  [
    '--data-dir two --admin-port -1 --node-ports PORT,0',
    /--node-ports needs (--\w+)/,
    (line, flag) => `${line} ${flag} 2`,
    hasTwoNodes,
  ],
];

test.each(CASES)(
  'after `start %s`, the advice %s does what the user meant and loses nothing',
  async (line, advice, remedy, meant) => {
    rmSync(cwd, { recursive: true });
    cpSync(join(work, 'template'), cwd, { recursive: true });
    const first = await start(line);
    const [, captured] = await first.waitForLog(advice);
    await first.kill('SIGTERM');

    const broker = await start(remedy(line, captured!));
    await broker.serving();
    await meant(broker);
    const admin = kafkaOf(broker).admin();
    await admin.connect();
    const offsets = await admin.fetchTopicOffsets('t').finally(() => admin.disconnect());
    expect(offsets).toMatchObject([{ low: '0', high: '1' }]);
    expect(broker.log()).not.toMatch(advice);
  },
  60_000,
);
