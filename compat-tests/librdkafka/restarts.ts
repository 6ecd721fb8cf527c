import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { Fleet } from '../../tests/support/fleet';
import { buildCode } from '../build-code';
import { prepareEnvironment, pythonOf } from '../python';
import { type Suite, sourceFolder } from '../suite';

/** How each broker ends, in three rolling restarts. */
const ENDINGS = ['stop', 'kill', 'stop'] as const;

/** Some responses occur only in the milliseconds of an election, so it takes many clients to receive one. */
export const restartsSuite: Suite = {
  name: 'restarts',
  programs: ['python3'],
  timeoutMs: 600_000,
  prepare: async () => {
    await prepareEnvironment('librdkafka');
    await buildCode();
  },
  run: async ({ report }) => {
    const folder = mkdtempSync(join(tmpdir(), 'pyralog-restarts-'));
    const fleet = await Fleet.create({ size: 3, folder, overrides: {} });
    try {
      await fleet.start(fleet.nodeIds);
      await report.case(
        '60 consumers read every partition through rolling restarts',
        () => restart(fleet),
        540_000,
      );
    } finally {
      await fleet.end();
      rmSync(folder, { recursive: true, force: true });
    }
  },
};

async function restart(fleet: Fleet): Promise<void> {
  const clients = startClients(fleet.addresses);
  try {
    await clients.sendAndReceive('start');
    for (const [round, ending] of ENDINGS.entries()) {
      for (const nodeId of fleet.nodeIds) {
        await fleet[ending]([nodeId]);
        await clients.sendAndReceive(`round ${round}: ${ending} ${nodeId}`);
        await fleet.start([nodeId]);
        await clients.sendAndReceive(`round ${round}: start ${nodeId}`);
      }
    }
  } finally {
    clients.kill();
  }
}

function startClients(bootstrap: string) {
  const child = spawn(pythonOf('librdkafka'), [join(sourceFolder('librdkafka'), 'restarts.py'), bootstrap]);
  const lines = createInterface(child.stdout);
  let errors = '';
  child.stderr.on('data', (chunk: Buffer) => {
    errors = (errors + chunk.toString('utf8')).slice(-2_000);
  });
  // A write fails only if the process has ended, which `ended` reports.
  child.stdin.on('error', () => {});
  const ended = once(child, 'close').then(([code, signal]) => [`The clients ended with ${signal ?? code}`]);
  return {
    async sendAndReceive(value: string): Promise<void> {
      child.stdin.write(`${value}\n`);
      const [line] = await Promise.race([once(lines, 'line'), ended]);
      assert(line === value, `After "${value}": ${line}\n${errors}`);
    },
    kill: () => child.kill('SIGKILL'),
  };
}
