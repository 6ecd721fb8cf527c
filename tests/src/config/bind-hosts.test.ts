import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isLoopback } from '../../../src/base/loopback';
import { readPlainStart } from '../../../src/cli/start/arguments';
import { readConfigs } from '../../../src/cli/start/configs';
import type { BrokerConfig } from '../../../src/config/broker-config';
import { peerListenersOf } from '../../../src/config/quorum';
import { adminHostOf } from '../../../src/services/admin/auth';
import { apiHostOf } from '../../../src/services/in-broker/ports';
import { SeededRandom } from '../../sim/random';

const folder = mkdtempSync(join(tmpdir(), 'pyralog-hosts-'));
afterAll(() => rmSync(folder, { recursive: true }));

type Settings = Readonly<Record<string, string>>;

function startWith(line: string, settings: Settings = {}, isFile = false) {
  const pairs = Object.entries(settings).map((pair) => pair.join('='));
  const file = join(folder, 'server.properties');
  if (isFile) writeFileSync(file, pairs.join('\n'));
  const words = isFile ? [file] : pairs.flatMap((pair) => ['--override', pair]);
  return readConfigs(readPlainStart([...words, ...line.split(' ').filter(Boolean)])!, null, null);
}

/** The hosts of the Kafka ports by number, and of the HTTP ports by name. */
const hostsOf = (config: BrokerConfig): Record<string, string> => ({
  ...Object.fromEntries(
    [...config.listeners, ...peerListenersOf(config.cluster)].map(({ host, port }) => [port, host]),
  ),
  admin: adminHostOf(config),
  registry: apiHostOf('registry', config),
  rest: apiHostOf('rest', config),
});

const openPorts = (config: BrokerConfig): string[] =>
  Object.entries(hostsOf(config)).flatMap(([port, host]) => (isLoopback(host) ? [] : port));

test.each([
  '',
  '--demo --memory',
  '--port 0',
  '--nodes 4',
  '--processes 2',
  '--override admin.token=secret',
  '--override controller.quorum.voters=',
  '--override host.name=localhost',
  '--override advertised.listeners=PLAINTEXT://localhost:9092',
  '--override advertised.listeners=PLAINTEXT://kafka.localhost:9092 --nodes 1',
  '--override advertised.listeners=PLAINTEXT://one:9092 --override advertised.listeners=PLAINTEXT://[::1]:9092',
  '--override listeners=PLAINTEXT://localhost:9092 --override admin.token=secret',
  '--override controller.quorum.voters=1@LOCALHOST:9093,2@[0:0:0:0:0:0:0:1]:9094',
  '--override controller.quorum.bootstrap.servers=localhost:9093 --override process.roles=broker',
])('"%s" opens no port to other machines', (line) => {
  expect(startWith(line).flatMap(({ config }) => openPorts(config))).toEqual([]);
});

test.each<[string, Settings, boolean]>([
  ['--host 0.0.0.0', {}, false],
  ['--host :: --nodes 3', {}, false],
  ['', {}, true],
  ['--nodes 3', {}, true],
  ['', { listeners: 'PLAINTEXT://:9092' }, false],
  ['', { 'advertised.listeners': 'PLAINTEXT://one:9092' }, false],
  ['', { 'advertised.listeners': 'PLAINTEXT://localhost.example:9092' }, false],
  ['', { 'advertised.listeners': 'PLAINTEXT://localhost:9092' }, true],
  ['--host 0.0.0.0', { 'advertised.listeners': 'PLAINTEXT://localhost:9092' }, false],
  ['', { listeners: 'PLAINTEXT://:9092', 'advertised.listeners': 'PLAINTEXT://localhost:9092' }, false],
  [
    '',
    { 'advertised.listeners': 'PLAINTEXT://one:9092', 'controller.quorum.voters': '1@localhost:9093' },
    false,
  ],
  ['', { 'controller.quorum.voters': '1@one:9093' }, false],
  ['', { 'controller.quorum.bootstrap.servers': 'one:9092' }, false],
])('"%s" with %j accepts clients of other machines', (line, settings, isFile) => {
  expect(openPorts(startWith(line, settings, isFile)[0]!.config)).toContain('9092');
});

test.each<[Settings, string]>([
  [{ 'advertised.listeners': 'PLAINTEXT://127.0.0.1:9092' }, 'localhost'],
  [{ 'advertised.listeners': 'PLAINTEXT://127.0.0.2:9092' }, '127.0.0.2'],
  [{ listeners: 'PLAINTEXT://127.0.0.1:9092' }, '127.0.0.1'],
  [{ 'node.id': '2', 'controller.quorum.voters': '1@127.0.0.2:9093,2@127.0.0.3:9093' }, '127.0.0.3'],
])('with %j clients find the broker at %s', (settings, host) => {
  expect(hostsOf(startWith('', settings)[0]!.config)).toMatchObject({ 9092: host, admin: 'localhost' });
});

test.each([1, 2])('beside a voter on 127.0.0.2, node %i advertises the address that it listens on', (id) => {
  const settings = { 'node.id': `${id}`, 'controller.quorum.voters': '1@127.0.0.1:9093,2@127.0.0.2:9093' };
  const { advertisedListeners, listeners } = startWith('', settings)[0]!.config;
  expect(advertisedListeners ?? listeners).toMatchObject([{ host: `127.0.0.${id}` }]);
});

test.each([
  ['localhost', 'localhost'],
  ['one', ''],
])('the admin port of a dedicated controller at %s is bound to "%s"', (host, expected) => {
  const settings = {
    'process.roles': 'controller',
    'controller.quorum.voters': `1@${host}:9093`,
    'controller.listener.names': 'CONTROLLER',
    listeners: 'CONTROLLER://:9093',
  };
  expect(adminHostOf(startWith('', settings, true)[0]!.config)).toBe(expected);
});

test.each<[Settings, string]>([
  [{}, '0.0.0.0'],
  [{ listeners: 'SSL://:9092' }, 'localhost'],
  [{ listeners: 'SSL://:9092', 'admin.token': 'secret' }, '0.0.0.0'],
])('--host 0.0.0.0 with %j binds the admin port to %s', (settings, expected) => {
  expect(adminHostOf(startWith('--host 0.0.0.0', settings)[0]!.config)).toBe(expected);
});

const withVoters = (voters: string, controllerHost = ''): Settings => ({
  'controller.quorum.voters': voters,
  'controller.listener.names': 'CONTROLLER',
  listeners: `PLAINTEXT://:9092,CONTROLLER://${controllerHost}:9093`,
});

test.each([
  ['10.0.0.1', '1@one:9093,2@two:9093', '', '10.0.0.1', 0],
  ['10.0.0.1', '1@10.0.0.1:9093,2@10.0.0.2:9093', '', '10.0.0.1', 0],
  ['10.0.0.1', '1@one:9093,2@two:9093', '10.0.1.1', '10.0.1.1', 0],
  ['10.0.0.1', '1@localhost:9093', '', 'localhost', 0],
  ['127.0.0.1', '1@one:9093', '', '127.0.0.1', 0],
  ['0.0.0.0', '1@[fd00::1]:9093,2@[fd00::2]:9093', '', '', 0],
  ['127.0.0.1', '1@one:9093,2@two:9093', '', '', 1],
  ['10.0.0.1', '1@10.0.1.1:9093,2@10.0.1.2:9093', '', '', 1],
])('--host %s with the voters %s binds CONTROLLER://%s to "%s"', (host, voters, own, bound, warningCount) => {
  const { config, warnings } = startWith(`--host ${host}`, withVoters(voters, own))[0]!;
  expect(hostsOf(config)).toMatchObject({ 9092: host, 9093: bound });
  expect(warnings).toHaveLength(warningCount);
});

test("a voter's port without a listener is no more open than the selected plaintext listener", () => {
  const withListenerAt = (host: string) =>
    startWith('', {
      'controller.quorum.voters': '1@one:9093,2@two:9093',
      listeners: `PLAINTEXT://${host}:29092,SSL://:9092`,
      'inter.broker.listener.name': 'PLAINTEXT',
    })[0]!.config;
  expect(hostsOf(withListenerAt('one'))).toMatchObject({ 9093: 'one' });
  expect(() => withListenerAt('elsewhere')).toThrow('if that is intended');
});

test('no combination of settings opens a port that nobody has asked for', () => {
  const outcomes = new Set<string>();
  for (let seed = 0; seed < 600; seed++) {
    const random = new SeededRandom(seed);
    const pick = <T>(...choices: T[]): T => random.pick(choices);
    const anyHost = (): string => pick('', '', '0.0.0.0', 'localhost', '127.0.0.1', '10.0.0.1');
    const protocols = pick(
      ['PLAINTEXT'],
      ['SSL'],
      ['PLAINTEXT', 'SASL_SSL'],
      ['SASL_PLAINTEXT', 'PLAINTEXT'],
    );
    const written = protocols.map(anyHost);
    const quorum = pick(['localhost'], ['127.0.0.1', '[::1]'], ['127.0.0.2'], ['one'], ['one', 'two']);
    const hasController = pick(true, false);
    const isMapped = hasController && pick(true, false);
    const isSelected = protocols.includes('PLAINTEXT') && pick(true, false);
    const host = pick(null, null, '127.0.0.1', 'localhost', '0.0.0.0', '10.0.0.1');
    const settings = {
      'controller.quorum.voters': quorum.map((name, at) => `${at + 1}@${name}:${9093 + at}`).join(),
      listeners: [
        ...protocols.map((name, at) => `${name}://${written[at]}:${9000 + at}`),
        ...(hasController ? [`CONTROLLER://${anyHost()}:9093`] : []),
      ].join(),
      ...(hasController && { 'controller.listener.names': 'CONTROLLER' }),
      ...(isMapped && { 'listener.security.protocol.map': 'CONTROLLER:PLAINTEXT' }),
      ...(isSelected && { 'inter.broker.listener.name': 'PLAINTEXT' }),
    };
    const isSecured = protocols.some((name) => name !== 'PLAINTEXT');
    const problems: string[] = [];
    try {
      const { config } = startWith(host === null ? '' : `--host ${host}`, settings, pick(true, false))[0]!;
      const open = openPorts(config);
      outcomes.add(`the controller is open: ${open.includes('9093')}`);
      const isPlain = config.cluster!.peerListener!.securityProtocol === 'PLAINTEXT';
      const isAsked = hasController ? isMapped : isSelected;
      if (open.includes('9093') && isSecured && isPlain && !isAsked) problems.push('an open controller');
      if (open.includes('9093') && quorum[0] !== 'one') problems.push('a local voter is open');
      if (isLoopback(host ?? '') && !quorum.includes('two') && open.length > 0) problems.push('--host');
      if (isLoopback(written[1] ?? '') && open.includes('9001')) problems.push('a listener was widened');
      if (host === null && open.includes('9000') === isLoopback(written[0]!)) problems.push('clients');
      if (!hasController && quorum.includes('two') && !open.includes('9093')) problems.push('unreachable');
    } catch (error) {
      outcomes.add('refused');
      if (!isSecured || !/if that is intended/.test(String(error))) problems.push(String(error));
    }
    expect({ seed, host, settings, problems }).toEqual({ seed, host, settings, problems: [] });
  }
  expect(outcomes.size).toBe(3);
});
