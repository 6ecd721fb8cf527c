// The launch contract of docs/start/other-languages.md, on real processes.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { Cluster } from '../../../../src/client/cluster';
import { waitUntil } from '../../../support/wait';

interface Ready {
  readonly adminUrl: string;
  readonly bootstrapServers: string;
  readonly registryUrl: string | null;
  readonly nodes: readonly { readonly nodeId: number; readonly host: string; readonly port: number }[];
}

const CONTRACT = '--memory --port 0 --ready-json --exit-with-stdin --host 127.0.0.1';

let folder: string;
let children: ChildProcess[];
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'pyralog-ready-'));
  children = [];
});
afterEach(() => {
  for (const child of children) child.kill('SIGKILL');
  rmSync(folder, { recursive: true, force: true, maxRetries: 5 });
});

function launch(line: string) {
  const args = [resolve('dist/pyralog.js'), 'start', ...line.split(' ')];
  const child = spawn(process.execPath, args, { cwd: folder });
  children.push(child);
  const output = { stdout: '', stderr: '' };
  for (const name of ['stdout', 'stderr'] as const)
    child[name].on('data', (text: Buffer) => {
      output[name] += text;
    });
  const closed = once(child, 'close').then(([code]) => ({ code, ...output }));
  return {
    closed,
    async ready(): Promise<Ready> {
      await waitUntil('the ready line', () => output.stdout.endsWith('\n') || child.exitCode !== null);
      if (output.stdout === '') throw new Error(output.stderr);
      return JSON.parse(output.stdout);
    },
    stop() {
      child.stdin.end();
      return closed;
    },
  };
}

async function topicsOf({ nodes }: Ready): Promise<readonly (string | null)[]> {
  const cluster = new Cluster({ bootstrap: nodes, clientId: 'test', timeoutMs: 20_000 });
  try {
    const { brokers, topics } = await cluster.describe(null);
    expect(brokers.map(({ port }) => port).sort()).toEqual(nodes.map(({ port }) => port).sort());
    return topics.map(({ name }) => name).filter((name) => !name?.startsWith('_'));
  } finally {
    await cluster.close();
  }
}

test.each([
  ['one broker', '', [1]],
  ['a cluster', ' --nodes 3', [0, 1, 2]],
])('%s keeps its addresses and seeds through the controls, and writes no file', async (_name, more, ids) => {
  writeFileSync(join(folder, 'seed'), '{"topic":"orders"}\n{"subject":"s","schema":"\\"int\\""}\n');
  const broker = launch(`${CONTRACT} --test-controls --registry-port 0 --seed seed${more}`);
  const ready = await broker.ready();
  expect(ready.nodes.map(({ nodeId }) => nodeId)).toEqual(ids);
  expect(ready.bootstrapServers).toBe(ready.nodes.map(({ port }) => `127.0.0.1:${port}`).join());
  const control = async (command: string, args: object = {}): Promise<void> => {
    const response = await fetch(`${ready.adminUrl}/test/${command}`, {
      method: 'POST',
      body: JSON.stringify(args),
    });
    expect([response.status, await response.text()]).toEqual([200, expect.any(String)]);
  };
  expect(await topicsOf(ready)).toEqual(['orders']);
  await control('reset');
  await control('stop-node', { node: 1 });
  await control('start-node', { node: 1 });
  expect(await topicsOf(ready)).toEqual(['orders']);
  expect(await (await fetch(`${ready.registryUrl}/subjects`)).json()).toEqual(['s']);

  const { code, stdout, stderr } = await broker.stop();
  expect([code, stdout.split('\n').length]).toEqual([0, 2]);
  expect(stderr).toContain('serves Kafka on');
  expect(readdirSync(folder)).toEqual(['seed']);
});

test('a cluster on a directory stops gracefully, and finds its data on other ports', async () => {
  writeFileSync(join(folder, 'seed'), '{"topic":"orders"}\n');
  const line = '--port 0 --nodes 3 --ready-json --exit-with-stdin --host 127.0.0.1';
  const first = launch(`${line} --seed seed`);
  await first.ready();
  expect(await first.stop()).toMatchObject({ code: 0, stderr: expect.stringContaining('"Stopped"') });
  const second = launch(line);
  expect(await topicsOf(await second.ready())).toEqual(['orders']);
  await second.stop();
});

test('without --ready-json the log stays on standard output', async () => {
  const broker = launch('--exit-with-stdin --memory --port 0 --host 127.0.0.1');
  expect(await broker.stop()).toEqual({
    code: 0,
    stdout: expect.stringContaining('serves Kafka'),
    stderr: '',
  });
});

test.each([
  ['--override num.partitions=many', /^pyralog: .*num\.partitions/m],
  ['--no-such-option', /^pyralog: .*no-such-option/m],
  ['--nodes 2 --seed seed', /^pyralog: .*orders/m],
])('%s fails with a message and no ready line', async (more, message) => {
  writeFileSync(join(folder, 'seed'), '{"topic":"orders","configs":{"retention.ms":"long"}}\n');
  const { closed } = launch(`${CONTRACT} ${more}`);
  expect(await closed).toEqual({ code: 1, stdout: '', stderr: expect.stringMatching(message) });
});
