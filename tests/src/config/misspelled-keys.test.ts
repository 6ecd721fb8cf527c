import { brokerKeys, defaultBrokerConfig, loadBrokerConfig } from '../../../src/config/broker-config';
import { readEnvironment } from '../../../src/config/environment/environment';
import { variableFor } from '../../../src/config/environment/variables';
import { STANDARD_AUTHORIZER } from '../../../src/config/protections';
import { resolveTopicConfig } from '../../../src/config/topic-config';
import { SeededRandom } from '../../sim/random';
import { containerOf, type Variables } from './environment/compose-brokers';

const errorsOf = (file: Variables) =>
  loadBrokerConfig({ file: new Map(Object.entries(file)), overrides: new Map() }).errors;

function errorsOfVariables(variables: Variables) {
  const { settings, unknownVariables } = readEnvironment(containerOf(variables, {}), null);
  return loadBrokerConfig({ file: settings, overrides: new Map(), unknownVariables }).errors;
}

const TLS = { listeners: 'SSL://:9092', 'ssl.keystore.location': '/own.pem' };

test.each<[key: string, text: string, meant: string, others?: Variables]>([
  ['authoriser.class.name', STANDARD_AUTHORIZER, 'authorizer.class.name'],
  ['authorizer.class', STANDARD_AUTHORIZER, 'authorizer.class.name'],
  ['ADMIN_TOKEN', 'hunter2', 'admin.token'],
  ['Console.Mode', 'off', 'console.mode'],
  ['delete.topic.enabled', 'false', 'delete.topic.enable'],
  ['listener', 'SASL_SSL://:9092', 'listeners'],
  ['listener', 'PLAINTEXT://127.0.0.1:9092', 'listeners'],
  ['ssl.client.authentication', 'required', 'ssl.client.auth', TLS],
  ['listener.name.ssl.ssl.client.auht', 'required', 'listener.name.ssl.ssl.client.auth', TLS],
])('%s=%s fails the start, and names %s', (...row) => {
  const [key, text, meant, others] = row;
  const [error, ...more] = errorsOf({ ...others, [key]: text }) ?? [];
  expect([error, more]).toEqual([expect.stringContaining(`${key} is not a setting`), []]);
  expect(error).toContain(`Rename it to ${meant},`);
  expect(error).not.toContain('hunter2');
});

test.each<[key: string, text: string, line: string]>([
  ['log.retension.ms', '-1', 'log.retention.ms=-1'],
  ['log.retention.days', '30', 'log.retention.hours=720'],
  ['log.retention.min', '43200', 'log.retention.minutes=43200'],
  ['log.retention', '7.5d', 'log.retention.hours=180'],
  ['retention.ms', '-1', 'log.retention.ms=-1'],
  ['cleanup.policy', 'compact', 'log.cleanup.policy=compact'],
  ['delete.retention.ms', '604800000', 'log.cleaner.delete.retention.ms=604800000'],
  ['log.delete.retention.days', '7', 'log.cleaner.delete.retention.ms=604800000'],
  ['min.compaction.lag.ms', '60000', 'log.cleaner.min.compaction.lag.ms=60000'],
  ['log.cleaner.enabled', 'false', 'log.cleaner.enable=false'],
  ['offset.retention.minutes', '99999', 'offsets.retention.minutes=99999'],
  ['offsets.retention.days', '30', 'offsets.retention.minutes=43200'],
  ['KAFKA_LOG_RETENTION_MS', '-1', 'log.retention.ms=-1'],
])('%s=%s fails the start, and asks for %s', (key, text, line) => {
  expect(errorsOf({ [key]: text })).toEqual([
    expect.stringContaining(
      `${key} is not a setting, so the broker might delete data that it should keep. Replace it with ${line} or remove it, which changes nothing.`,
    ),
  ]);
});

test('a size in an unknown unit fails the start only if another limit applies', () => {
  expect(errorsOf({ 'log.retention.size': '5', 'log.retention.bytes': '9' })).toEqual([
    expect.stringContaining('with log.retention.bytes (converted to its unit)'),
  ]);
});

const shortens = (key: string): string =>
  ` (Setting ${key} can shorten the retention, which deletes data that has been kept so far.)`;

test('an ignored key fails the start exactly if it keeps more, and advice that deletes says so', () => {
  const [DAY_MS, TIME, SIZE, POLICY] = [86_400_000, 'retention.ms', 'retention.bytes', 'cleanup.policy'];
  const limit = (amount: number): number => (amount < 0 ? Infinity : amount);
  /** Whether each of a few records stays, by its age, the bytes that follow it, and whether its key is repeated. */
  const kept = (file: Variables): boolean[] => {
    const { cleanupPolicies, retentionBytes, retentionMs } = resolveTopicConfig(
      new Map(),
      defaultBrokerConfig(file),
    );
    return [0, 0.5, 2, 5, 20, 90].flatMap((days) =>
      [0, 2 ** 21, 2 ** 31, 2 ** 41].flatMap((bytes) => {
        const stays =
          !cleanupPolicies.delete || (days * DAY_MS <= limit(retentionMs) && bytes <= limit(retentionBytes));
        return [stays, stays && !cleanupPolicies.compact];
      }),
    );
  };
  const slips: [written: string, text: string, key: string, value: string | number][] = [
    ...[1, 7, 30].flatMap((days): typeof slips => [
      ['log.retention.days', `${days}`, TIME, days * DAY_MS],
      ['log.retention.seconds', `${days * 86_400}`, TIME, days * DAY_MS],
      [TIME, `${days * DAY_MS}`, TIME, days * DAY_MS],
    ]),
    ['log.retention.days', '-1', TIME, -1],
    ['log.retention.mb', '1', SIZE, 2 ** 20],
    ['log.retention.tb', '1', SIZE, 2 ** 40],
    ...['compact', 'delete', 'compact,delete'].map((text): (typeof slips)[0] => [POLICY, text, POLICY, text]),
  ];
  const files: Variables[] = [
    {},
    { 'log.retention.hours': '72' },
    { 'log.retention.ms': '-1' },
    { 'log.retention.ms': '-1', 'log.retention.bytes': `${2 ** 30}` },
  ];
  const wrong = files.flatMap((file) =>
    slips
      .filter(([written, text, key, value]) => {
        const [before, after] = [kept(file), kept({ ...file, [`log.${key}`]: String(value) })];
        const settings = new Map(Object.entries({ ...file, [written]: text }));
        const { errors, warnings } = loadBrokerConfig({ file: settings, overrides: new Map() });
        const warns = /can (?:shorten the retention|begin compaction)/.test((errors ?? warnings).join());
        const [gains, loses] = [true, false].map((stays) =>
          after.some((one, at) => one === stays && before[at] !== stays),
        );
        return gains !== (errors !== null) || (loses && !warns);
      })
      .map((slip) => [file, slip]),
  );
  expect(wrong).toEqual([]);
});

test.each([
  ['log.roll.days', '2', '; did you mean log.roll.hours=48?'],
  ['log.segment.mb', '64', '; did you mean log.segment.bytes=67108864?'],
  ['log.roll.m', '2', '; did you mean log.roll.hours or log.roll.ms, with the value converted to its unit?'],
  ['log.retention.hour', '2', `; did you mean log.retention.hours?${shortens('log.retention.hours')}`],
  ['log.retention.mb', '5', `; did you mean log.retention.bytes=5242880?${shortens('log.retention.bytes')}`],
  ['log.retention.check.ms', '1000', '.'],
])('the warning about %s=%s ends in "%s"', (key, text, end) => {
  const { warnings } = loadBrokerConfig({ file: new Map([[key, text]]), overrides: new Map() });
  expect(warnings).toEqual([`Unknown configuration key ${key} is ignored${end}`]);
});

test.each<Variables>([
  { 'retention.ms': '1000', 'cleanup.policy': 'delete', 'log.retention.hour': '168' },
  { 'retention.ms': '-1', 'log.retention.hours': '-1' },
  { 'log.retention.days': '1', 'log.retention.ms': '-1' },
  { 'log.retention.days': '1', 'log.retention.size': '5', 'cleanup.policy': 'compact,delete' },
  { 'log.retention.days': '10', 'log.retention.hours': '720' },
  { 'delete.retention.ms': '100', 'min.compaction.lag.ms': '0' },
  { 'retention.bytes': '1000', 'log.retention.check.interval': '1000', 'log.retention.days': '' },
  { 'delete.topic.enabled': 'TRUE', 'auto.create.topic.enable': 'false' },
  { 'admin.tokn': 'old', 'admin.token': 'new' },
  { 'security.protocol': 'SSL', 'host.name': 'kafka', 'admin.user': 'admin', ssl: 'true', log: 'debug' },
  { listener: 'PLAINTEXT://:9092', 'ssl.client.authentication': 'required' },
  { 'confluent.authorizer.class.name': 'other', 'zookeeper.ssl.client.auth': 'required' },
])('%j loses nothing, and starts', (file) => {
  expect(errorsOf(file)).toBeNull();
});

test('no typo in the key or variable of a retention or a protection leaves a broker running without it', () => {
  const stated = Object.entries({
    'log.retention.ms': '-1',
    'log.retention.hours': '720',
    'log.cleanup.policy': 'compact',
    'offsets.retention.minutes': '99999',
    'authorizer.class.name': STANDARD_AUTHORIZER,
    'admin.token': 'secret',
    'admin.host': 'localhost',
    'console.mode': 'off',
    'delete.topic.enable': 'false',
  });
  const started: string[] = [];
  for (let seed = 0; seed < 300; seed++) {
    const random = new SeededRandom(seed);
    const [key, text] = random.pick(stated);
    const at = random.pick([...key.slice(1)].map((_, index) => index));
    const [one, next, letter] = [key[at]!, key[at + 1]!, random.pick([...'aeinst'])];
    const slip = random.pick([next, one, next + one, letter + next, one + letter + next]);
    const typo = key.slice(0, at) + slip + key.slice(at + 2);
    if (brokerKeys.has(typo)) continue;
    const variable = variableFor(random.pick(['KAFKA_', 'KAFKA_CFG_']), typo);
    if (errorsOf({ [typo]: text }) === null) started.push(typo);
    if (errorsOfVariables({ [variable]: text }) === null) started.push(variable);
  }
  expect(started).toEqual([]);
});
