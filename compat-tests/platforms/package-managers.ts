/** An ordinary user installs the output of `npm pack` into a new project, and runs every part that has a library. */
import assert from 'node:assert/strict';
import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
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

async function install(
  name: string,
  version: string,
  add: string,
  folder: string,
  report: Report,
): Promise<void> {
  // Root's own Node and npm may lie in a folder that other users cannot read.
  await runOk('npm', ['install', '--prefix', join(folder, 'tools'), `${name}@${version}`], {
    timeoutMs: WITHIN_MS,
  });
  const bin = join(folder, 'tools/node_modules/.bin');
  copyFileSync(process.execPath, join(bin, 'node'));
  const archive = (
    await runOk('npm', ['pack', '--silent', '--pack-destination', folder], { timeoutMs: WITHIN_MS })
  ).trim();
  const registry = (await runOk('npm', ['config', 'get', 'registry'])).trim();
  const home = join(folder, 'home');
  const project = join(home, 'my project');
  mkdirSync(project, { recursive: true });
  writeFileSync(join(project, 'package.json'), '{ "private": true }\n');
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
  const asUser = (...command: readonly string[]): Promise<string> =>
    runOk('env', ['-i', ...variables, ...user, ...command], { cwd: project, timeoutMs: WITHIN_MS });
  await report.case(`${name} ${version} installs the tarball`, async () => {
    assert.notEqual((await asUser('id', '-u')).trim(), '0');
    await asUser(name, add, join(folder, archive));
  });
  await report.case(
    'the broker, the commands and the Kafka tools work',
    async () => void (await asUser('node', '-e', USE)),
  );
}

const suiteOf = (name: string, version: string, add: string): Suite => ({
  name,
  programs: isRoot ? ['setpriv'] : [],
  timeoutMs: WITHIN_MS,
  broker: null,
  prepare: async () => {},
  async run({ report }) {
    const folder = mkdtempSync(join(tmpdir(), `pyralog-${name}-`));
    await install(name, version, add, folder, report).finally(() =>
      rmSync(folder, { recursive: true, force: true }),
    );
  },
});

export const packageManagerSuites = [
  suiteOf('npm', '11', 'install'),
  suiteOf('pnpm', '10', 'add'),
  suiteOf('yarn', '1', 'add'),
];
