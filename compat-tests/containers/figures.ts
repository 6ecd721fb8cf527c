/**
 * Measures the image: `npm run bench -- image [ROUNDS]`. Prints its size, the time from `docker run` to the first
 * answered Metadata, the same for a program that answers at once, and the memory of a broker at rest. The difference of
 * the two times is what the broker takes; the rest is the engine's.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Cluster } from '../../src/client/cluster';
import { freePort } from '../../tests/support/ports';
import { median } from '../../tests/support/statistics';
import { buildImage, container, IMAGE } from './engine';

const HOST = '127.0.0.1';
const AT_REST_AFTER_MS = 10_000;

/** Runs `hasResponse` on the published port until it is so, then `use`, and removes the container. */
async function start(
  command: readonly string[],
  hasResponse: (port: number) => Promise<boolean>,
  use: (id: string) => Promise<void> = async () => undefined,
): Promise<number> {
  const port = await freePort();
  const startMs = performance.now();
  const running = container('run', '-d', '-p', `${HOST}:${port}:9092`, IMAGE, ...command);
  while (!(await hasResponse(port))) await delay(2);
  const elapsedMs = performance.now() - startMs;
  const id = (await running).trim();
  await use(id);
  await container('rm', '-f', '-v', '-t', '0', id);
  return elapsedMs;
}

async function respondsToMetadata(port: number): Promise<boolean> {
  const cluster = new Cluster({ bootstrap: [{ host: HOST, port }], clientId: 'figures', timeoutMs: 1_000 });
  try {
    return (await cluster.describe([])).brokers.length === 1;
  } catch {
    return false;
  } finally {
    await cluster.close();
  }
}

async function respondsToByte(port: number): Promise<boolean> {
  const socket = connect(port, HOST);
  try {
    await once(socket, 'data', { signal: AbortSignal.timeout(1_000) });
    return true;
  } catch {
    return false;
  } finally {
    socket.destroy();
  }
}

/** Resident memory of the broker. */
async function memoryMb(id: string): Promise<number> {
  await delay(AT_REST_AFTER_MS);
  const text = await container('exec', id, 'cat', '/proc/1/status');
  return Number(/VmRSS:\s+(\d+)/.exec(text)![1]) / 1e3;
}

async function main(): Promise<void> {
  const rounds = Number(process.argv[2] ?? 9);
  await buildImage();
  const sizeBytes = Number(await container('image', 'inspect', '--format', '{{.Size}}', IMAGE));
  console.log(`image: ${Math.round(sizeBytes / 1e6)} MB`);
  const ready: number[] = [];
  const engine: number[] = [];
  const respondOnce = ['sh', '-c', 'while true; do echo | nc -l -N -p 9092; done'];
  for (let round = 0; round < rounds; round += 1) {
    engine.push(await start(respondOnce, respondsToByte));
    ready.push(await start([], respondsToMetadata));
  }
  console.log(`docker run to the first answered Metadata: ${Math.round(median(ready))} ms`);
  console.log(`docker run to a byte from nc: ${Math.round(median(engine))} ms`);
  await start([], respondsToMetadata, async (id) => {
    console.log(`memory at rest: ${Math.round(await memoryMb(id))} MB`);
  });
}

void main();
