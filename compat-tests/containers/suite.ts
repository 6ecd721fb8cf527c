import assert from 'node:assert/strict';
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { goSuite } from '../go';
import { fetchJars, virtualMachine } from '../jvm';
import { run } from '../process';
import { prepareEnvironment, runClient } from '../python';
import type { Report } from '../report';
import { type Suite, sourceFolder } from '../suite';
import { buildImage, container, IMAGE, removeContainer, tryContainer } from './engine';
import { installModules, tryModules } from './node/modules';

const goModules = goSuite('containers/go', 200_000);

/** The image of docker/ alone. It needs nothing but the engine. */
export const imageSuite: Suite = {
  name: 'image',
  programs: [],
  broker: null,
  timeoutMs: 300_000,
  prepare: buildImage,
  run: async ({ report }) => {
    await triesImage(report);
    await triesInitScripts(report);
  },
};

/** The image under the modules of testcontainers for Kafka, which know other images. */
export const containersSuite: Suite = {
  name: 'containers',
  programs: ['go', 'java', 'mvn', 'openssl', 'python3'],
  broker: null,
  ignoresProblems: 'the modules remove their containers, and the logs with them',
  timeoutMs: 900_000,
  prepare: async () => {
    await buildImage();
    await installModules();
    await prepareEnvironment('containers/python');
    await fetchJars('containers/java');
    await goModules.prepare();
  },
  run: async ({ report }) => {
    // Where these tests run in a container themselves, testcontainers would look for published ports elsewhere.
    process.env.TESTCONTAINERS_HOST_OVERRIDE ??= 'localhost';
    process.env.TESTCONTAINERS_CONNECTION_MODE ??= 'docker_host';
    await tryModules(IMAGE, report);
    const context = { bootstrap: IMAGE, report };
    await runClient('containers/python', context, 200_000);
    await goModules.run(context);
    const program = join(sourceFolder('containers/java'), 'Modules.java');
    const args = [...virtualMachine('containers/java'), program, IMAGE];
    const { stdout, stderr } = await run('java', args, { timeoutMs: 300_000 });
    report.takeLines(stdout, stderr);
  },
};

/** Runs `body` with a container of the image, and removes it. */
async function withContainer(
  options: readonly string[],
  body: (id: string, bootstrap: string) => Promise<void>,
): Promise<void> {
  const id = (await container('run', '-d', '-p', '127.0.0.1::9092', ...options, IMAGE)).trim();
  try {
    const published = (await container('port', id, '9092/tcp')).trim();
    await body(id, published);
  } catch (error) {
    const { stdout, stderr } = await tryContainer('logs', '--tail', '40', id);
    throw new Error(`${error instanceof Error ? error.stack : error}\n${stdout}${stderr}`);
  } finally {
    await removeContainer(id);
  }
}

const stateOf = (id: string, path: string): Promise<string> =>
  container('inspect', '--format', `{{${path}}}`, id).then((text) => text.trim());

async function triesImage(report: Report): Promise<void> {
  // Node 26 takes 120 MB of this limit.
  await report.case('the image has at most 212 MB', async () => {
    const sizeBytes = Number(await container('image', 'inspect', '--format', '{{.Size}}', IMAGE));
    assert.ok(sizeBytes <= 212e6, `${(sizeBytes / 1e6).toFixed(1)} MB`);
  });
  await report.case('the image has the licenses of all that it contains', async () => {
    const inImage = (script: string) =>
      container('run', '--rm', IMAGE, 'sh', '-c', `cd /usr/share/licenses && ${script}`);
    assert.match(await inImage('cat pyralog/LICENSE'), /Apache License/);
    assert.match(await inImage('cat pyralog/NODE-LICENSE'), /^Node\.js is licensed/);
    assert.match(await inImage('cat pyralog/licenses.txt'), /^pino \d/m);
    assert.match(await inImage('tar -tzf debian.tar.gz'), /^doc\/curl\/copyright$/m);
  });
  await report.case('a container without settings serves, is healthy and stops in order', () =>
    withContainer([], async (id, bootstrap) => {
      await serves(id, bootstrap);
      await container('stop', '-t', '20', id);
      assert.equal(await stateOf(id, '.State.ExitCode'), '0');
    }),
  );
  const hardened = ['--read-only', '--user', '4711:4711', '--cap-drop', 'ALL', '--memory', '256m'];
  await report.case('any user, a read-only file system, 256 MB: records are there after a restart', () =>
    withContainer(hardened, async (id, bootstrap) => {
      await serves(id, bootstrap);
      const topics = (): Promise<string> => container('exec', id, 'pyralog', 'topic', 'list');
      const before = await topics();
      await container('restart', '-t', '20', id);
      await untilHealthy(id);
      assert.equal(await topics(), before);
    }),
  );
  await report.case(
    'a volume that cannot be written ends the start, and the last line names it',
    async () => {
      const folder = mkdtempSync(join(tmpdir(), 'pyralog-volume-'));
      chmodSync(folder, 0o755);
      const { code, stdout, stderr } = await tryContainer(
        'run',
        '--rm',
        '-v',
        `${folder}:/var/lib/kafka/data:ro`,
        IMAGE,
      );
      rmSync(folder, { recursive: true });
      assert.equal(code, 1);
      assert.match(`${stderr}${stdout}`, /Cannot write to data directory \/var\/lib\/kafka\/data: .*\n$/);
    },
  );
  await report.case('a bind mount of another user names the fixes, and works as root', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-volume-'));
    chmodSync(folder, 0o755);
    const mount = ['-v', `${folder}:/var/lib/kafka/data`];
    try {
      const { code, stdout, stderr } = await tryContainer('run', '--rm', '--user', '4711', ...mount, IMAGE);
      assert.equal(code, 1);
      assert.match(`${stderr}${stdout}`, /chown -R 4711 DIR.*user: root/);
      await withContainer(['--user', 'root', ...mount], serves);
    } finally {
      await tryContainer(
        'run',
        '--rm',
        '--user',
        'root',
        ...mount,
        IMAGE,
        'find',
        'data',
        '-mindepth',
        '1',
        '-delete',
      );
      rmSync(folder, { recursive: true });
    }
  });
  await report.case('commands and options run pyralog, and other programs run as they are', async () => {
    assert.match(await container('run', '--rm', IMAGE, '--help'), /pyralog start/);
    assert.match(await container('run', '--rm', IMAGE, 'topic', '--help'), /pyralog topic list/);
    assert.match(await container('run', '--rm', IMAGE, 'pyralog', '--version'), /^\d+\.\d+/);
    await container('run', '--rm', IMAGE, 'test', '-w', '/etc/kafka/server.properties');
  });
  await report.case('a variable with a dash in its name passes the start files', async () => {
    const variable = 'KAFKA_LISTENER_NAME_IN-HOUSE_SSL_CLIENT_AUTH=required';
    const script = '/etc/confluent/docker/configure && cat /etc/kafka/kafka.properties';
    const settings = await container('run', '--rm', '-e', variable, IMAGE, 'sh', '-c', script);
    assert.match(settings, /^listener\.name\.in-house\.ssl\.client\.auth=required$/m);
  });
  await report.case('only a small container has a single arena of malloc', async () => {
    const variablesIn = (memory: string) => container('run', '--rm', '--memory', memory, IMAGE, 'env');
    assert.match(await variablesIn('256m'), /^MALLOC_ARENA_MAX=1$/m);
    assert.doesNotMatch(await variablesIn('512m'), /MALLOC/);
  });
  await report.case('too little memory ends the start, and the last line names the limit', async () => {
    const { code, stdout, stderr } = await tryContainer('run', '--rm', '--memory', '48m', IMAGE);
    assert.equal(code, 1);
    assert.match(`${stderr}${stdout}`, /The memory limit of this process is 48 MiB: .*\n$/);
  });
  await report.case('the programs that scripts in containers use are there', async () => {
    const args =
      'bash --version && curl --version && nc -h; sed --version && grep --version && awk 1 /dev/null; wget --version; ps aux; netstat -ltn';
    await container('run', '--rm', IMAGE, 'bash', '-ec', args);
  });
}

async function triesInitScripts(report: Report): Promise<void> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-scripts-'));
  chmodSync(folder, 0o755);
  const mount = ['-v', `${folder}:/docker-entrypoint-initdb.d:ro`];
  const write = (line: string) =>
    writeFileSync(join(folder, 'first.sh'), `#!/bin/sh\n${line}\n`, { mode: 0o755 });
  await report.case('an init script does not run again at a restart', () => {
    write('echo ran >>/tmp/runs');
    return withContainer(mount, async (id, bootstrap) => {
      await serves(id, bootstrap);
      await container('restart', '-t', '20', id);
      await untilHealthy(id);
      assert.equal(await container('exec', id, 'cat', '/tmp/runs'), 'ran\n');
      assert.match(await container('exec', id, 'pyralog', 'topic', 'list'), /numbers/);
    });
  });
  await report.case('an init script that fails ends the start, and the last line names it', async () => {
    write('exit 3');
    const { code, stderr } = await tryContainer('run', '--rm', ...mount, IMAGE);
    assert.equal(code, 1);
    assert.match(stderr, /first\.sh has failed with exit code 3\n$/);
  });
  await report.case('a read-only properties file fails only a script that depends on it', async () => {
    write('true');
    await withContainer(['--read-only', ...mount], serves);
    const { code, stderr } = await tryContainer(
      'run',
      '--rm',
      '--read-only',
      IMAGE,
      '/etc/confluent/docker/configure',
    );
    assert.equal(code, 1);
    assert.match(stderr, /not written to \/etc\/kafka\/kafka\.properties, because .* read-only/);
  });
  rmSync(folder, { recursive: true });
}

/** Clients are told the port of the container, so this one asks inside. */
async function serves(id: string, bootstrap: string): Promise<void> {
  await untilHealthy(id);
  assert.match(bootstrap, /:\d+$/);
  await container('exec', id, 'bash', '-c', 'echo one | pyralog produce numbers');
  assert.equal(await container('exec', id, 'pyralog', 'consume', 'numbers', '-n', '1'), 'one\n');
}

async function untilHealthy(id: string): Promise<void> {
  for (let attempt = 0; ; attempt += 1) {
    // Engines run health checks by timers of the system, which are missing here and there.
    const { code } = await tryContainer('exec', id, 'curl', '-fs', 'http://localhost:9644/readyz');
    if (code === 0) return;
    if (attempt === 200) throw new Error('not healthy');
    await delay(100);
  }
}
