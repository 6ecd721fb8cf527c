/**
 * Hundreds of Java, librdkafka and KafkaJS clients on one broker in a small container, all with default settings. The seed
 * decides how many consumers tail a topic, catch up, pause, follow 1,000 partitions or read batches of 4 MB, and which use TLS.
 * Compaction, scrapes and a backup by `exec` run beside them. At the end, leaked connections exceed the broker's limit.
 *
 * It fails if the broker ends, a client has an error or loses a connection, or a record is lost or repeated. It runs in 256 and
 * 512 MiB (`--memory`), on the image's Node unless `--node` names a version, and needs Linux, and Docker or podman.
 * `--short` has fewer clients and records, and checks the peak memory against `total.memory.bytes` instead of using a container.
 */
import assert from 'node:assert/strict';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { COMMAND_BYTES } from '../../../src/host/memory-plan';
import { SeededRandom } from '../../sim/random';
import { installNode } from '../../support/install-node';
import { readOptions } from '../../support/options';
import { freePorts } from '../../support/ports';
import { CrowdBroker } from './broker';
import { installClients } from './clients';
import { Crowd } from './crowd';
import { Mix } from './mix';
import { type Load, Scenario } from './scenario';

const options = readOptions({
  seed: 'number',
  memory: 'number',
  node: 'text',
  short: 'flag',
  consumers: 'number',
  connections: 'number',
  'idle-groups': 'number',
});

/** A container would also hold the backup. */
const HEADROOM_MIB = COMMAND_BYTES / 2 ** 20;

function loadOf(memoryMib: number): Load {
  const [consumers, connections] = options.short ? [100, 300] : memoryMib < 512 ? [200, 500] : [500, 2000];
  return {
    consumers: options.consumers ?? consumers,
    connections: options.connections ?? connections,
    volume: options.short ? 2 : 5,
    idleGroups: options['idle-groups'] ?? 0,
  };
}

/** Returns whether it passed. */
async function runOnce(memoryMib: number, version: string, seed: number): Promise<boolean> {
  const mix = new Mix(new SeededRandom(seed));
  console.log(`--memory ${memoryMib} --node ${version} --seed ${seed}: ${100 * mix.tlsShare}% use TLS`);
  const node = version === 'image' ? 'node' : join(await installNode(version), 'node');
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-crowd-'));
  const [plain, tls] = (await freePorts(2)) as [number, number];
  const hasContainer = !options.short;
  const broker = new CrowdBroker({ folder, hasContainer, memoryMib, node, ports: { plain, tls } });
  const crowd = new Crowd(broker);
  try {
    await broker.serving();
    await new Scenario(broker, crowd, mix, loadOf(memoryMib)).run();
    assert(hasContainer || broker.peakMib <= memoryMib - HEADROOM_MIB, 'The broker took too much memory.');
  } catch (error) {
    console.log(`FAILED with a peak of ${broker.peakMib} MiB: ${(error as Error).message}`);
    const log = broker.process.log();
    writeFileSync(join(folder, 'broker.log'), log);
    const warnings = log.split('\n').filter((line) => !line.startsWith('{"level":30'));
    console.log(
      [...crowd.failures.slice(0, 10), ...warnings.slice(-10), `The logs are in ${folder}.`].join('\n'),
    );
    return false;
  } finally {
    crowd.kill();
    await broker.process.kill();
  }
  rmSync(folder, { recursive: true });
  return true;
}

async function main(): Promise<void> {
  await installClients();
  const sizes = options.short ? [256] : [256, 512];
  let seed = options.seed ?? 1;
  let hasPassed = true;
  for (const memoryMib of options.memory === undefined ? sizes : [options.memory])
    hasPassed = (await runOnce(memoryMib, options.node ?? 'image', seed++)) && hasPassed;
  if (hasPassed) console.log('All checks passed.');
  process.exit(hasPassed ? 0 : 1);
}

for (const signal of ['SIGINT', 'SIGTERM']) process.once(signal, () => process.exit(1));
void main();
