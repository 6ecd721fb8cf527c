/**
 * An ordinary user installs Pyralog into a new project, runs every part that has a library, and sends a record through
 * `pyralog start` with kafkajs. The package is the output of `npm pack`, or for `git-url` a clone of the last commit.
 */
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { startBrokerProcess } from '../../tests/support/broker-process';
import { roundTrip } from '../containers/round-trip';
import { runOk } from '../process';
import type { Report } from '../report';
import type { Suite } from '../suite';

const WITHIN_MS = 600_000;
/** The id of the account without privileges. */
const USER_ID = 65_534;
const isRoot = process.getuid?.() === 0;

const USE = `
  const assert = require('node:assert/strict');
  const { promisify } = require('node:util');
  const execFile = promisify(require('node:child_process').execFile);
  require('pyralog').Broker.start({ seed: [{ topic: 'greetings', value: 'hello' }] }).then(async (broker) => {
    const servers = ['--bootstrap-server', broker.bootstrapServers];
    const output = async (program, ...args) => (await execFile(program, args)).stdout;
    const pyralog = (...args) => output('node_modules/.bin/pyralog', ...args);
    assert.equal(await pyralog('consume', 'greetings', '-e', ...servers), 'hello\\n');
    assert.match(await pyralog('certificates'), /ssl.keystore.location/);
    await pyralog('tools', 'install', 'bin');
    assert.match(await output('bin/kafka-topics.sh', '--list', ...servers), /greetings/);
    await broker.stop();
  });`;

interface PackageManager {
  readonly name: string;
  readonly version: string;
  /** The command that adds a dependency. */
  readonly add: string;
}

/** Puts the package into `folder`, and returns the argument that installs it from there. */
type Source = (folder: string) => Promise<string>;

const tarball: Source = async (folder) => {
  const name = await runOk('npm', ['pack', '--silent', '--pack-destination', folder], {
    timeoutMs: WITHIN_MS,
  });
  return join(folder, name.trim());
};

const gitUrl: Source = async (folder) => {
  const clone = join(folder, 'pyralog.git');
  // A clone from a path would have hard links to the checkout's objects, whose owner must not change.
  await runOk('git', ['clone', '--bare', '--depth=1', pathToFileURL('.').href, clone], {
    timeoutMs: WITHIN_MS,
  });
  return `git+${pathToFileURL(clone)}`;
};

async function install(
  { name, version, add }: PackageManager,
  source: Source,
  folder: string,
  report: Report,
): Promise<void> {
  // Root's own Node and npm may lie in a folder that other users cannot read.
  await runOk('npm', ['install', '--prefix', join(folder, 'tools'), `${name}@${version}`], {
    timeoutMs: WITHIN_MS,
  });
  const bin = join(folder, 'tools/node_modules/.bin');
  copyFileSync(process.execPath, join(bin, 'node'));
  const registry = (await runOk('npm', ['config', 'get', 'registry'])).trim();
  const home = join(folder, 'home');
  const project = join(home, 'my project');
  mkdirSync(project, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
  const wanted = await source(home);
  chmodSync(folder, 0o755);
  if (isRoot) await runOk('chown', ['-R', `${USER_ID}:${USER_ID}`, home]);

  const certificates = process.env.NODE_EXTRA_CA_CERTS;
  const variables = [
    `HOME=${home}`,
    `PATH=${[bin, '/usr/bin', '/bin'].join(delimiter)}`,
    `npm_config_registry=${registry}`,
    `YARN_REGISTRY=${registry}`,
    ...(certificates === undefined ? [] : [`NODE_EXTRA_CA_CERTS=${certificates}`]),
  ];
  const user = isRoot ? ['setpriv', `--reuid=${USER_ID}`, `--regid=${USER_ID}`, '--clear-groups'] : [];
  const prefix = ['-i', ...variables, ...user];
  const asUser = (...command: readonly string[]): Promise<string> =>
    runOk('env', [...prefix, ...command], { cwd: project, timeoutMs: WITHIN_MS });
  await report.case(
    `${name} ${version} installs the package`,
    async () => {
      assert.notEqual((await asUser('id', '-u')).trim(), '0');
      await asUser(name, add, wanted);
    },
    WITHIN_MS,
  );
  await report.case(
    'the broker, the commands and the Kafka tools work',
    async () => void (await asUser('node', '-e', USE)),
  );
  await report.case('kafkajs produces to pyralog start, and consumes from it', async () => {
    const broker = await startBrokerProcess({
      command: ['env', ...prefix, 'node_modules/.bin/pyralog', 'start'],
      args: ['--host', '127.0.0.1', '--port', '0', '--admin-port', '0'],
      cwd: project,
    });
    await roundTrip(broker.address).finally(() => broker.stop());
  });
}

const suiteOf = (name: string, manager: PackageManager, source: Source): Suite => ({
  name,
  programs: isRoot ? ['setpriv'] : [],
  timeoutMs: WITHIN_MS,
  broker: null,
  ignoresProblems: 'it tests the package on another platform, and collects no log of its brokers',
  prepare: async () => {},
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), `pyralog-${name}-`));
    await install(manager, source, folder, report).finally(() =>
      rmSync(folder, { recursive: true, force: true }),
    );
  },
});

const NPM: PackageManager = { name: 'npm', version: '11', add: 'install' };

export const packageManagerSuites = [
  suiteOf('npm', NPM, tarball),
  suiteOf('pnpm', { name: 'pnpm', version: '12', add: 'add' }, tarball),
  suiteOf('yarn', { name: 'yarn', version: '1', add: 'add' }, tarball),
  suiteOf('git-url', NPM, gitUrl),
];
