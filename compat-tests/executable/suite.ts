import assert from 'node:assert/strict';
import { cpSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Kafka, logLevel } from 'kafkajs';
import { BrokerProcess } from '../../tests/support/broker-process';
import { costlySchema } from '../../tests/support/costly-schema';
import { freePort } from '../../tests/support/ports';
import { run, runOk } from '../process';
import type { Suite } from '../suite';

/**
 * The broker as one file, alone in a folder and without Node on PATH. It talks to itself: what is tried here is how
 * the program finds its parts, which elsewhere lie in folders.
 */
export const executableSuite: Suite = {
  name: 'executable',
  programs: [],
  timeoutMs: 240_000,
  prepare: async () => {
    await runOk('npm', ['run', '--silent', 'executable'], { timeoutMs: 120_000 });
  },
  run: async ({ report }) => {
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-alone-'));
    const name = process.platform === 'win32' ? 'pyralog.exe' : 'pyralog';
    cpSync(join('dist', name), join(folder, name));
    const program = join(folder, name);
    const port = await freePort();
    const env = { PATH: '', PYRALOG_BOOTSTRAP: `127.0.0.1:${port}` };
    const ok = (args: readonly string[], input = ''): Promise<string> =>
      runOk(program, args, { env, input, cwd: folder });
    const argv = ['start', '--port', String(port), '--admin-port', '-1', '--registry-port', '0'];
    const broker = new BrokerProcess({ command: [program], args: argv, cwd: folder, env });
    try {
      await report.case('it says its version and starts', async () => {
        const { version } = JSON.parse(readFileSync('package.json', 'utf8')) as { version: string };
        assert.equal(await ok(['--version']), `${version}\n`);
        await broker.serving();
      });
      await report.case(
        'V8 accepts its code cache, and under other flags it runs without a warning',
        async () => {
          const runWith = (more: Record<string, string>) =>
            run(program, ['--version'], { env: { ...env, ...more } });
          // The image sets this flag in a container of 512 MiB.
          for (const NODE_OPTIONS of ['', '--max-semi-space-size=4'])
            assert.match(
              (await runWith({ NODE_DEBUG: 'pyralog', NODE_OPTIONS })).stderr,
              /code cache accepted/,
            );
          const { code, stderr } = await runWith({ NODE_OPTIONS: '--max-old-space-size=300' });
          assert.deepEqual([code, stderr], [0, '']);
        },
      );
      await report.case('its help is wrapped between words, like that of the npm package', async () => {
        for (const command of ['start', 'test']) {
          const expected = await runOk(process.execPath, ['dist/pyralog.js', command, '--help']);
          assert.equal(await ok([command, '--help']), expected);
        }
      });
      await report.case('every codec, with its library', async () => {
        const codecs = ['gzip', 'snappy', 'lz4', 'zstd'];
        const line = 'many words that are like many words '.repeat(100);
        for (const codec of codecs) await ok(['produce', 'codecs', '-z', codec], `${codec} ${line}\n`);
        const read = await ok(['consume', 'codecs', '-e', '-f', '%v\n']);
        assert.equal(read, codecs.map((codec) => `${codec} ${line}\n`).join(''));
      });
      await report.case('a large batch is compressed on a thread of its own', async () => {
        const before = threadsOf(broker);
        await ok([
          'topic',
          'create',
          'large',
          '-c',
          'compression.type=zstd',
          '-c',
          'max.message.bytes=9000000',
        ]);
        const producer = new Kafka({
          brokers: [env.PYRALOG_BOOTSTRAP],
          logLevel: logLevel.NOTHING,
          connectionTimeout: 30_000,
        }).producer();
        await producer.connect();
        const value = 'x'.repeat(3_000_000);
        await producer.send({ topic: 'large', messages: [{ value }] });
        await producer.disconnect();
        assert.equal(await ok(['consume', 'large', '-e']), `${value}\n`);
        if (before !== null) assert.ok(threadsOf(broker)! > before, 'no thread was started');
      });
      await report.case(
        'the schema registry loads each format, and its thread for a costly schema',
        async () => {
          const [, url] = await broker.waitForLog(/Schema registry on (http:[^,]+)/);
          const schemas = [
            ['AVRO', '"string"'],
            ['JSON', '{"type":"string","pattern":"^a"}'],
            ['PROTOBUF', 'syntax = "proto3"; message M { string name = 1; }'],
            ['AVRO', costlySchema('costly')],
          ];
          for (const [at, [schemaType, schema]] of schemas.entries()) {
            const body = JSON.stringify({ schemaType, schema });
            const headers = { 'content-type': 'application/json' };
            const response = await fetch(`${url}/subjects/s${at}/versions`, {
              method: 'POST',
              headers,
              body,
            });
            assert.equal(response.status, 200, await response.text());
          }
        },
      );
      await report.case('it leaves nothing behind but its data, and stops in order', async () => {
        assert.deepEqual(readdirSync(folder).sort(), ['data', name]);
        await broker.stop();
      });
    } finally {
      await broker.kill();
      rmSync(folder, { recursive: true, force: true });
    }
  },
};

/** null where the system does not say. */
function threadsOf({ child }: BrokerProcess): number | null {
  return process.platform === 'linux' ? readdirSync(`/proc/${child.pid}/task`).length : null;
}
