// Every way to write a data directory against every way to start on it.
import { cpSync, mkdirSync, mkdtempSync, readdirSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { clusterCommand } from '../../../../src/cli/commands/cluster';
import { readPlainStart } from '../../../../src/cli/start/arguments';
import { readConfigs } from '../../../../src/cli/start/configs';
import { containerSettings } from '../../../../src/cli/start/container-env';
import { checkDirectoryOf } from '../../../../src/cli/start/data-directory';
import { backUp } from '../../../../src/data-dir/backup';
import { withDirectory } from '../../../../src/data-dir/directory';
import { carryOut, surveyDirectory } from '../../../../src/data-dir/recover';
import { verifyReport } from '../../../../src/data-dir/verify';
import { Broker, type BrokerOptions } from '../../../../src/embedded';
import { runCommand } from '../../../support/admin-broker';
import { lineLogger } from '../../../support/fixtures';

let work: string;
const at = (path: string): string => join(work, path);
const SMALL = { 'journal.file.bytes': 1 << 20, 'cluster.silence.limit.ms': 3_000 };

/** Returns the cluster id. */
async function run(path: string, options: BrokerOptions = {}): Promise<string> {
  const config = { ...SMALL, ...options.config };
  const broker = await Broker.start({ storage: { directory: at(path) }, ...options, config, log: 'silent' });
  await broker.stop();
  return broker.clusterId;
}

function write(path: string, text = ''): void {
  mkdirSync(dirname(at(path)), { recursive: true });
  writeFileSync(at(path), text);
}

const copy = (from: string, to: string): void => cpSync(at(from), at(to), { recursive: true });
const SEGMENT = '00000000000000000000.log';
let clusterIds: Readonly<Record<string, string>>;

beforeAll(async () => {
  work = mkdtempSync(join(tmpdir(), 'pyralog-layouts-'));
  clusterIds = {
    single: await run('a/b/single'),
    seven: await run('a/b/seven', { config: { 'node.id': 7 } }),
    three: await run('a/b/three', { nodes: 3 }),
    one: await run('a/b/one/0', { config: { 'node.id': 0 } }),
  };
  await backUp(at('a/b/single'), at('backup'));
  await backUp(at('a/b/three/1'), at('node-backup'));
  copy('node-backup', 'recovered');
  await surveyDirectory(at('recovered'), [0, 2], (steps) => carryOut(at('recovered'), steps));
  copy('backup', 'backup.unfinished/copy');
  copy('backup', 'parent/data');
  copy('a/b/three', 'grandparent/data');
  copy('a/b/three', 'mixed');
  copy('backup', 'mixed');
  copy('backup', 'misplaced/0');
  copy('a/b/one', 'two-clusters');
  copy('backup', 'two-clusters/1');
  write(`kafka/orders-0/${SEGMENT}`);
  write(`kafka-controller/__cluster_metadata-0/${SEGMENT}`, 'records');
  write(`kafka-parent/data/orders-0/${SEGMENT}`);
  write(`kafka-nodes/1/orders-0/${SEGMENT}`);
  write('formatted/meta.properties', 'version=1');
  write('formatted/__cluster_metadata-0/00000000000000000000-0000000000.checkpoint', 'voters');
  copy('kafka', 'beside-kafka');
  copy('backup', 'beside-kafka');
  write('unrelated/notes-1/identity', 'a key');
  write('server.properties', 'node.id=1');
}, 60_000);
afterAll(() => rmSync(work, { recursive: true, force: true }));

const files = (): string[] =>
  readdirSync(work, { recursive: true, encoding: 'utf8' }).map(
    (name) => `${name} ${statSync(at(name)).mtimeMs}`,
  );

/** The warnings of a command, or its error. `@` stands for the directory of the test. */
async function check(command: string, variables: Readonly<Record<string, string>> = {}): Promise<string> {
  const options = readPlainStart(command.replaceAll('@/', `${work}/`).split(' '))!;
  const lines: string[] = [];
  try {
    const environment = containerSettings(options, variables, lineLogger());
    const [first] = readConfigs(options, environment, lineLogger(lines));
    await checkDirectoryOf(options, environment, first!.config, lineLogger(lines));
  } catch (error) {
    lines.push(`refused: ${(error as Error).message}`);
  }
  const shown = lines.filter((line) => !line.startsWith('info'));
  return shown.join('\n').replaceAll(work, '@') || 'starts';
}

const starts = ['', ' --override node.id=7', ' --nodes 1', ' --processes 2', ' --nodes 3', ' --processes 4'];

// One letter for each of the starts: it opens (o), opens with a warning (w), or is refused (R).
test.each([
  ['new', 'oooooo'],
  ['unrelated', 'oooooo'],
  ['formatted', 'oooooo'],
  ['a/b/single', 'oRRRRR'],
  ['a/b/single/logs', 'RRRRRR'],
  ['a/b/single/second', 'wwwwww'],
  ['a/b/seven', 'RoRRRR'],
  ['a/b/one', 'RRoooo'],
  ['a/b/three', 'RRRRoo'],
  ['a/b/three/1', 'RRRRRR'],
  ['backup', 'oRRRRR'],
  ['backup.unfinished', 'RRRRRR'],
  ['node-backup', 'RRRRRR'],
  ['recovered', 'oRRRRR'],
  ['parent', 'RRRRRR'],
  ['grandparent', 'RRRRRR'],
  ['mixed', 'wRRRww'],
  ['misplaced', 'RRRRRR'],
  ['two-clusters', 'RRwRRR'],
  ['kafka', 'RRRRRR'],
  ['kafka-controller', 'RRRRRR'],
  ['kafka-parent', 'RRRRRR'],
  ['kafka-nodes', 'RRRRRR'],
  ['beside-kafka', 'wRRRRR'],
])('%s: the starts end as %s, and the suggested commands are accepted', async (path, expected) => {
  const results = await Promise.all(starts.map((start) => check(`--data-dir @/${path}${start}`)));
  const letterOf = (text: string): string => (text === 'starts' ? 'o' : text.startsWith('warn') ? 'w' : 'R');
  expect(results.map(letterOf).join('')).toBe(expected);
  const suggestions = results.join('\n').matchAll(/that data: pyralog start (.*)/g);
  for (const command of new Set([...suggestions].map((match) => match[1]!)))
    expect(`${command}: ${await check(command)}`).not.toContain('refused');
});

test.each([
  [
    '--data-dir @/a/b/three --port 0',
    'To use that data: pyralog start --port 0 --data-dir @/a/b/three --nodes 3\n',
  ],
  ['--data-dir @/a/b/three --nodes 1', '--nodes 3\nTo start a new cluster, use another directory.'],
  ['--data-dir @/a/b/three --processes 2', 'pyralog start --data-dir @/a/b/three --processes 3\n'],
  ['--override log.dirs=@/a/b/three --nodes 2', '--data-dir @/a/b/three --nodes 3\n'],
  ['--data-dir @/a/b/three/1', 'To use that data: pyralog start --data-dir @/a/b/three --nodes 3'],
  ['--data-dir @/a/b/seven --nodes 3', 'pyralog start --override node.id=7 --data-dir @/a/b/seven\n'],
  ['@/server.properties --data-dir @/parent', 'pyralog start @/server.properties --data-dir @/parent/data\n'],
  ['--data-dir @/node-backup', 'pyralog cluster recover @/node-backup --lost 0,2'],
  ['--data-dir @/kafka', 'pyralog start --override ignore.foreign.data=true --data-dir @/kafka'],
  ['--data-dir @/kafka --override admin.token=secret', 'start --override admin.token=... --override ignore'],
  ['--override log.dirs=@/new,@/backup', '2 are named. Use log.dirs=@/backup'],
  ['--override log.dirs="@/new"', 'the quotes would be part of the directory'],
])('pyralog start %s says: %s', async (command, advice) => {
  const before = files();
  expect(await check(command)).toContain(advice);
  expect(files()).toEqual(before);
});

test.each([
  ['kafka', {}, 'To start without that data: set KAFKA_IGNORE_FOREIGN_DATA=true'],
  ['kafka', { KAFKA_IGNORE_FOREIGN_DATA: 'true' }, "warn @/kafka contains Apache Kafka's data"],
  ['new # on the volume', {}, 'KAFKA_LOG_DIRS=@/new # on the volume: the comment would be part'],
  ['parent', {}, 'To use that data: set KAFKA_LOG_DIRS=@/parent/data\n'],
  ['a/b/seven', { KAFKA_NODE_ID: '2' }, 'To use that data: set KAFKA_NODE_ID=7'],
  ['a/b/three', {}, 'To use that data: pyralog start --data-dir @/a/b/three --nodes 3 --env\n'],
])('a container on %s with %j says: %s', async (path, variables, advice) => {
  const all = { KAFKA_NODE_ID: '1', KAFKA_LOG_DIRS: at(path), ...variables };
  expect(await check('--env', all)).toContain(advice);
});

test.each([
  ['a/b/three', {}, 'three'],
  ['a/b/one', {}, 'one'],
  ['a/b/seven', { nodes: 2 }, 'seven'],
  ['parent', {}, 'single'],
  ['a/b/single', { config: { 'cluster.id': 'other' } }, 'single'],
])(
  'Broker.start on %s with %j names the options that open the data',
  async (path, options, cluster) => {
    const error = await run(path, options).catch((thrown) => thrown);
    expect(error.code).toBe('DATA_DIRECTORY');
    const suggested = JSON.parse(/To use that data: Broker\.start\((.*)\)/.exec(error.message)![1]!);
    expect(await run(path, suggested)).toBe(clusterIds[cluster]);
  },
  60_000,
);

test("the report on a node's backup has the id of its cluster", async () => {
  const { identity } = await withDirectory(at('node-backup'), verifyReport);
  expect(identity).toMatchObject({ clusterId: clusterIds.three, nodeId: 1 });
});

test('a recovered node that is started alone keeps the id of its cluster', async () => {
  cpSync(at('recovered'), at('recovered-alone'), { recursive: true });
  expect(await run('recovered-alone', { config: { 'node.id': 1 } })).toBe(clusterIds.three);
});

test('cluster recover --dry-run changes nothing, even with --yes', async () => {
  copy('node-backup', 'rehearsed');
  const args = ['recover', at('rehearsed'), '--lost', '0,2'];
  const output = await runCommand(clusterCommand, [...args, '--yes', '--dry-run']);
  expect(output).toContain('Nothing was changed');
  expect(await runCommand(clusterCommand, args)).toBe(output);
});

test.each<[string[], Record<string, string>, string | undefined]>([
  [[], {}, 'PLAINTEXT://elsewhere:9092'],
  [[], { PYRALOG_PUBLISHED_PORT: '19092' }, 'PLAINTEXT://localhost:19092'],
  [['--port', '19092'], {}, undefined],
  [['--port', '19092'], { ADVERTISED_PORT: '29092' }, 'PLAINTEXT://elsewhere:29092'],
  [['--override', 'listeners=PLAINTEXT://:19092'], {}, undefined],
])('with %j and %j, ADVERTISED_HOST_NAME advertises no wrong port', (args, more, advertised) => {
  const options = readPlainStart(['--env', '--memory', ...args])!;
  const variables = { ADVERTISED_HOST_NAME: 'elsewhere', KAFKA_NUM_PARTITIONS: '3', ...more };
  const { settings, warnings } = containerSettings(options, variables, lineLogger())!;
  expect(settings.get('advertised.listeners')).toBe(advertised);
  const isNamed = warnings.some((line) => line.startsWith('ADVERTISED_HOST_NAME is ignored'));
  expect(isNamed).toBe(advertised?.includes('elsewhere') !== true);
});
