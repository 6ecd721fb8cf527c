// Follows the advice about settings word for word, on a directory with records. Other advice is followed elsewhere:
// - TLS, certificates, SASL, OAuth, unused users and data directories: remedies-at-start.slow.test.ts
// - quorums, roles, ids, links and waiting nodes: remedies-in-clusters.test.ts and environment/several-brokers.test.ts
// - flags of `pyralog start`: ../cli/start/remedies.slow.test.ts
// - the problems of clients: remedies-for-clients.test.ts
// - a node without the authorizer: ../security/authorizer/stored-acls.test.ts
// - a retention that is left out: ../broker/kept-retention.test.ts
import { type BrokerConfig, loadBrokerConfig } from '../../../src/config/broker-config';
import { readEnvironment } from '../../../src/config/environment/environment';
import { variableFor } from '../../../src/config/environment/variables';
import { STANDARD_AUTHORIZER } from '../../../src/config/protections';
import { resolveTopicConfig } from '../../../src/config/topic-config';
import { checkAclsEnforced } from '../../../src/security/authorizer/authorizer';
import { SeededRandom } from '../../sim/random';
import { DAY_MS, isKept, SOON, writeAged } from '../../support/aged-records';
import { elapse } from '../../support/memory-client';
import { followed, type Lines, type Remedy, remove, rename, set, without } from '../../support/remedies';
import { type SimulatedBroker, startSimulatedBroker } from '../../support/simulated-broker';
import { containerOf } from './environment/compose-brokers';

function load(lines: Lines): { config: BrokerConfig | null; messages: string[] } {
  const isContainer = Object.keys(lines).every((name) => /^[A-Z_]+$/.test(name));
  const environment = isContainer ? readEnvironment(containerOf(lines, {}), null) : null;
  const { config, doubts, errors, warnings } = loadBrokerConfig({
    ...environment,
    file: environment?.settings ?? new Map(Object.entries(lines)),
    overrides: new Map(),
  });
  const messages = [...(errors ?? []), ...warnings, ...doubts].map((one) => environment?.named(one) ?? one);
  const problems = environment?.problems ?? [];
  return {
    config: problems.length > 0 ? null : config,
    messages: [...problems, ...messages, ...(environment?.warnings ?? [])],
  };
}

/** The lines after the first piece of advice about `name` that says all that is to be done; null if there is none. */
function corrected(lines: Lines, name: string): Lines | null {
  const advice = load(lines).messages.find((message) => message.includes(name)) ?? '';
  const [, others = '', key, value = lines[name]!] =
    /(?:Replace it((?: and \S+)*) with|did you mean) ([\w.]+)(?:=([^\s?]*))?(?:\?| or remove it)/.exec(
      advice,
    ) ?? [];
  return key === undefined ? null : { ...without(lines, name, ...others.split(' and ')), [key]: value };
}

const AUTHORIZER = 'authorizer.class.name';
const AGES_DAYS = [3, 20, 90];

/** Starts a broker with this configuration on the directory of one that has not applied any retention yet. */
async function startOnRecords({ settings }: BrokerConfig): Promise<SimulatedBroker> {
  const first = await startSimulatedBroker();
  for (const age of AGES_DAYS) await writeAged(first, `t${age}`, age);
  const own = without(Object.fromEntries(settings), 'log.dirs');
  const waiver = own[AUTHORIZER] === '' && { [AUTHORIZER]: 'none' };
  const broker = await first.restart('power', { ...own, ...waiver, ...SOON });
  await elapse(broker.world, 300);
  return broker;
}

const keptAges = (broker: SimulatedBroker): number[] => AGES_DAYS.filter((age) => isKept(broker, `t${age}`));

describe('a mistaken key of a retention', () => {
  test.each<[Lines, kept: number[]]>([
    [{ KAFKA_LOG_RETENTION_DAYS: '30' }, [3, 20]],
    [{ KAFKA_CFG_LOG_RETENTION_DAYS: '30', KAFKA_CFG_LOG_RETENTION_MS: '5' }, [3, 20]],
    [{ 'log.retention.hour': '720', 'log.retention.hours': '1', 'log.retention.ms': '1' }, [3, 20]],
    [{ 'log.retention.gb': '1', 'log.retention.ms': '-1' }, AGES_DAYS],
    [{ 'log.total.retention.gb': '1', 'log.retention.ms': '-1' }, AGES_DAYS],
    [{ 'log.retention': '-1' }, AGES_DAYS],
    [{ 'cleanup.policy': 'compact' }, AGES_DAYS],
    [{ 'retention.ms': '1000' }, []],
  ])('%j, once corrected, keeps the records that are %j days old', async (lines, kept) => {
    const { config, messages } = load(corrected(lines, Object.keys(lines)[0]!)!);
    expect(messages).toEqual([]);
    expect(keptAges(await startOnRecords(config!))).toEqual(kept);
  });

  const TIMES = { ms: 1, millis: 1, s: 1e3, seconds: 1e3, mins: 6e4, hour: 36e5, hrs: 36e5, days: DAY_MS };
  const SIZES = { byte: 1, kb: 2 ** 10, mb: 2 ** 20, gb: 2 ** 30, gigabytes: 2 ** 30 };
  const topicOf = (config: BrokerConfig) => resolveTopicConfig(new Map(), config);
  const STEMS: readonly [string, Record<string, number>, (config: BrokerConfig) => number][] = [
    ['log.retention', TIMES, (config) => topicOf(config).retentionMs],
    ['retention', TIMES, (config) => topicOf(config).retentionMs],
    ['log.retention', SIZES, (config) => topicOf(config).retentionBytes],
    ['log.total.retention', SIZES, (config) => config.int('log.total.retention.bytes')],
    ['log.cleaner.delete.retention', TIMES, (config) => topicOf(config).deleteRetentionMs],
    ['log.cleaner.min.compaction.lag', TIMES, (config) => topicOf(config).minCompactionLagMs],
    ['offsets.retention', TIMES, (config) => config.int('offsets.retention.minutes') * 60_000],
  ];

  test('in any unit and with any typo is corrected to what it meant, or its user has to convert it', () => {
    const wrong: string[] = [];
    let correctedCount = 0;
    for (let seed = 0; seed < 150; seed++) {
      const random = new SeededRandom(seed);
      const [stem, units, effectOf] = random.pick(STEMS);
      const [unit, factor] = random.pick([...Object.entries(units), ['m', 0], ['size', 0], ['time', 0]]);
      const at = random.pick([...stem].map((_, index) => index));
      const key = `${random.pick([stem, stem.slice(0, at) + stem.slice(at + 1)])}.${unit}`;
      const name = random.pick([key, variableFor('KAFKA_', key), variableFor('KAFKA_CFG_', key)]);
      const count = random.pick([2, 30, 720]);
      const lines = corrected({ [name]: String(count) }, name);
      if (lines === null) continue;
      correctedCount++;
      const { config } = load(lines);
      if (config === null || effectOf(config) !== count * factor)
        wrong.push(`${name}=${count}: ${JSON.stringify(lines)}`);
    }
    expect(wrong).toEqual([]);
    expect(correctedCount).toBeGreaterThan(75);
  });
});

const MAP = 'listener.security.protocol.map';
const JAAS = 'org.apache.kafka.common.security.plain.PlainLoginModule required user_a="secret";';
const SASL = {
  listeners: 'SASL_PLAINTEXT://:9092',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': JAAS,
};
const IS_EMPTY = /^(\S+) is empty, .* or set it to (\S+) if/;
const RENAME = /^(\S+) is not a setting, .* Rename it to (\S+), or/;

/** The remedy gets the parts of the message that the pattern captures. The last column is what the user meant. */
const CASES: readonly [Lines, advice: RegExp, Remedy, meant: Readonly<Record<string, string | null>>][] = [
  [{ 'authoriser.class.name': STANDARD_AUTHORIZER }, RENAME, rename, { [AUTHORIZER]: STANDARD_AUTHORIZER }],
  [{ KAFKA_ADMIN_TOKN: 'secret' }, RENAME, rename, { 'admin.token': 'secret' }],
  [{ 'admin.hots': '127.0.0.1' }, RENAME, rename, { 'admin.host': '127.0.0.1' }],
  [{ 'delete.topic.enabled': 'false' }, RENAME, rename, { 'delete.topic.enable': 'false' }],
  [{ 'admin.tokn': 'secret' }, /^(\S+) is not .* or remove it/, remove, { 'admin.token': null }],
  [
    { 'num.partition': '3' },
    /key (\S+) is ignored; did you mean (\S+)\?$/,
    rename,
    { 'num.partitions': '3' },
  ],
  [{ [AUTHORIZER]: '' }, IS_EMPTY, set, { [AUTHORIZER]: '' }],
  [{ KAFKA_AUTHORIZER_CLASS_NAME: '' }, IS_EMPTY, set, { [AUTHORIZER]: '' }],
  [{ 'rest.host': '' }, IS_EMPTY, set, { 'rest.host': '0.0.0.0' }],
  [{ KAFKA_CONSOLE_MODE: '' }, IS_EMPTY, set, { 'console.mode': 'auto' }],
  [{ KAFKA_DELETE_TOPIC_ENABLE: '' }, IS_EMPTY, set, { 'delete.topic.enable': 'true' }],
  [{ 'admin.token': '' }, /^(\S+) is empty, .* or remove it/, remove, { 'admin.token': null }],
  [{ 'super.users': 'User:a' }, /Set (\S+) to (\S+), or/, set, { [AUTHORIZER]: STANDARD_AUTHORIZER }],
  [{ KAFKA_SUPER_USERS: 'User:a' }, /Set (\S+) to \S+, or to (\S+) if/, set, { [AUTHORIZER]: '' }],
  [
    { [AUTHORIZER]: STANDARD_AUTHORIZER, 'super.users': 'User:a,User:b' },
    /^(\S+) has a comma .* separate them with semicolons/,
    (lines, name) => set(lines, name!, lines[name!]!.replace(',', ';')),
    { 'super.users': 'User:a;User:b', [AUTHORIZER]: STANDARD_AUTHORIZER },
  ],
  [
    { 'listener.name.plaintext.plain.sasl.jaas.config': JAAS },
    /^(\S+) has no effect: .* or remove the setting/,
    remove,
    { listeners: 'PLAINTEXT://:9092' },
  ],
  [
    { 'ssl.client.auth': 'required' },
    /^(\S+) has no effect: .* or remove the setting/,
    remove,
    { 'ssl.client.auth': 'none' },
  ],
  [
    {
      ...without(SASL, 'sasl.enabled.mechanisms'),
      'listener.name.SASL_PLAINTEXT.sasl.enabled.mechanisms': 'PLAIN',
    },
    /^(\S+) has no effect: write it as (\S+)\.$/,
    rename,
    { listeners: SASL.listeners, 'listener.name.sasl_plaintext.sasl.enabled.mechanisms': 'PLAIN' },
  ],
  [
    {
      ...SASL,
      listeners: `${SASL.listeners},CONTROLLER://:9093`,
      'controller.listener.names': 'CONTROLLER',
      [MAP]: 'SASL_PLAINTEXT:SASL_PLAINTEXT',
    },
    /: (\S+) omits it, .* or (\S+) if that is intended/,
    (lines, name, entry) => set(lines, name!, `${lines[name!]},${entry}`),
    { [MAP]: 'SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT' },
  ],
  [
    { 'principal.builder.class': 'com.example.Builder' },
    /^([^=]+)=.* Remove the setting only if you do not rely on it/,
    remove,
    { listeners: 'PLAINTEXT://:9092' },
  ],
  [
    { 'zookeeper.connect': 'a:2181,b:2181' },
    /For a single broker, remove (\S+)\.$/,
    remove,
    { 'node.id': null },
  ],
  [{ 'process.roles': 'broker' }, /For a single broker, remove (\S+)\.$/, remove, { 'node.id': null }],
  [
    { KAFKA_PROCESS_ROLES: 'broker,controller', KAFKA_CONTROLLER_QUORUM_VOTERS: '' },
    /^(\S+) is empty, .* For a single broker, remove the empty variable/,
    remove,
    { 'process.roles': 'broker,controller' },
  ],
  [
    { KAFKA_CFG_NODE_ID: '1', KAFKA_MIN_INSYNC_REPLICAS: '2' },
    /^(\S+) is ignored, .* rename it to (\S+)$/,
    rename,
    { 'min.insync.replicas': '2' },
  ],
];

test.each(CASES)(
  'with %j, the advice %s lets the broker start as its user meant',
  async (given, advice, remedy, meant) => {
    const [prefix] = /^KAFKA_(?:CFG_)?/.exec(Object.keys(given)[0]!) ?? [];
    const hours = prefix === undefined ? 'log.retention.hours' : `${prefix}LOG_RETENTION_HOURS`;
    const lines = { ...given, [hours]: '720' };
    const before = load(lines).messages;
    expect(before).toContainEqual(expect.stringMatching(advice));
    const [, ...captured] = advice.exec(before.find((message) => advice.test(message))!)!;
    const { config, messages } = load(remedy(lines, ...captured));
    expect(messages.filter((message) => advice.test(message) || !before.includes(message))).toEqual([]);
    expect(Object.fromEntries(Object.keys(meant).map((key) => [key, config!.value(key)]))).toEqual(meant);
    expect(keptAges(await startOnRecords(config!))).toEqual([3, 20]);
  },
);

test.each<Lines>([
  { KAFKA_AUTHORIZER_CLASS_NAME: '', KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND: 'true' },
  { [AUTHORIZER]: '', 'allow.everyone.if.no.acl.found': 'true' },
])('%j needs no remedy, unless there are ACLs', (lines) => {
  const { config } = load(lines);
  expect(config).not.toBeNull();
  expect(() => checkAclsEnforced(config!, 1)).toThrow('The cluster has ACLs');
});

test.each<[title: string, Parameters<typeof containerOf>[1], advice: RegExp, directory: string]>([
  [
    'an unused volume',
    { volumes: ['/var/lib/kafka/data', '/kafka'], data: { '/var/lib/kafka/data': 1 } },
    /move any files of \S+ to \S+, and set (\S+)=(\S+)$/,
    '/kafka/kafka-logs/1',
  ],
  [
    'data in two directories',
    { volumes: ['/kafka/data'], data: { '/var/lib/kafka/data': 1, '/kafka/data/1': 1 } },
    /^(?=.* Choose one with (\S+)$)(\S+) also contains the data/,
    '/kafka/data/1',
  ],
])(
  'after the advice about %s, a container uses the directory that it names',
  (_, disks, advice, directory) => {
    const lines = followed({}, readEnvironment(containerOf({}, disks), null).warnings, [advice, set]);
    const { settings, warnings } = readEnvironment(
      containerOf(lines, { ...disks, data: { [directory]: 1 } }),
      null,
    );
    expect([settings.get('log.dirs'), warnings]).toEqual([directory, []]);
  },
);
