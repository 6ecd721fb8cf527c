/**
 * The lines of docs/operate/security/README.md that lead from nothing to passwords over TLS run as they are shown.
 *
 * @jest-environment ./tests/support/jest/broker-environment.cjs
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { makePackageFolder, type PackageFolder } from '../support/package-folder';
import { freePort } from '../support/ports';

let folder: PackageFolder;
let server: ChildProcess | null = null;
let serverLog = '';
Object.assign(globalThis, { brokerLogs: () => serverLog });

beforeAll(() => {
  folder = makePackageFolder({ types: false });
  const command = folder.program.map((word) => `'${word}'`).join(' ');
  chmodSync(folder.write('bin/pyralog', `#!/bin/sh\nexec ${command} "$@"\n`), 0o755);
});
afterAll(async () => {
  if (server?.exitCode === null) {
    const ended = new Promise((closed) => server!.once('close', closed));
    process.kill(-server.pid!, 'SIGTERM');
    await ended;
  }
  folder.remove();
});

function shell(lines: string): ChildProcess {
  const env = { ...process.env, PATH: `${join(folder.path, 'bin')}${delimiter}${process.env.PATH}` };
  // A group of its own, so that the broker ends with its shell.
  return spawn('sh', ['-ec', lines], { cwd: folder.path, env, detached: true, stdio: 'pipe' });
}

/** What it prints, until that has `message` or it ends. */
function printed(child: ChildProcess, message: string | null = null): Promise<string> {
  return new Promise((resolve) => {
    let text = '';
    const take = (chunk: Buffer): void => {
      text += chunk.toString();
      if (message !== null && text.includes(message)) resolve(text);
    };
    child.stdout!.on('data', take);
    child.stderr!.on('data', take);
    child.once('close', () => resolve(text));
  });
}

test('from nothing to passwords over TLS in ten lines', async () => {
  const port = String(await freePort());
  const chapter = readFileSync('docs/operate/security/README.md', 'utf8').split(/^## /m)[1]!;
  const blocks = [...chapter.matchAll(/```\n([\s\S]*?)```/g)].map(([, text]) => text!);
  expect(blocks).toHaveLength(2);
  expect(blocks.join('').trim().split('\n')).toHaveLength(10);
  const [starting, using] = blocks.map((text) => text.replaceAll('9093', port));
  server = shell(starting!);
  for (const stream of [server.stdout!, server.stderr!]) {
    stream.on('data', (chunk) => {
      serverLog += chunk;
    });
  }
  expect(await printed(server, 'serves Kafka')).toContain('serves Kafka');
  expect(await printed(shell(using!))).toBe('alice added\n');
  const reading = using!
    .trim()
    .split('\n')[1]!
    .replace(/^.*\| /, '')
    .replace('produce', 'consume -e');
  expect(await printed(shell(reading))).toBe('hello\n');
});
