/** Measures starting and idle brokers: each turn has new ones. */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { freePort } from '../support/ports';
import { type Brokers, folder, PROGRAM, startCommand, startOurs } from './brokers';
import { installedSize } from './footprint';
import { generate } from './generator';
import { KafkaCluster, startKafka } from './kafka';
import { withMachineTime } from './machine-time';
import type { Lifecycle } from './scenarios';
import type { Figures } from './turns';

const FILL = [
  'raw-fetch',
  '--topic',
  'filled',
  '--partitions',
  '4',
  '--fill',
  '256M',
  '--batch-bytes',
  '256K',
];

/** Time from the start of the process to its first answers to the load generator. */
async function readyMs(program: string, port: number, data: string): Promise<number> {
  const command = `exec ${startCommand(port, data, ['--admin-port', '0'], program).join(' ')}`;
  const figures = await generate(['ready', '--runs', '1', `--cmd=${command}`], {
    addresses: `127.0.0.1:${port}`,
    pids: [],
  });
  return figures.ready_median_ms!;
}

/** V8 usually frees the garbage of the start after 8 or 16 s. Memory is sampled after this rest and the idle time. */
const restMs = 10_000;

async function atRest(brokers: Brokers, seconds: number): Promise<Figures> {
  await new Promise((over) => setTimeout(over, restMs));
  return generate(['idle', '--duration', `${5 * seconds}s`], brokers).finally(() => brokers.stop());
}

/** The light load begins while the compilers are still busy with the heavy one. */
async function underFirstLoads(brokers: Brokers): Promise<Figures> {
  try {
    const { requests_s } = await generate(
      'small --partitions 16 --conns 16 --duration 3s'.split(' '),
      brokers,
    );
    const light = await withMachineTime(() =>
      generate('latency --rate 1000 --duration 3s'.split(' '), brokers),
    );
    return { ...light, requests_s: requests_s! };
  } finally {
    await brokers.stop();
  }
}

type Measures = Readonly<Record<Lifecycle, (seconds: number) => Promise<Figures>>>;

/** @param program  A build of this broker. */
export const ofBuild = (program: string): Omit<Measures, 'install'> => ({
  start: async () => {
    const data = 'start';
    const ready_ms = await readyMs(program, await freePort(), data);
    rmSync(join(folder, data), { recursive: true, force: true });
    return { ready_ms };
  },
  'start-after-kill': async () => {
    const data = 'killed';
    const brokers = await startOurs(data, 1, [], program);
    await generate(FILL, brokers);
    await brokers.kill();
    const ready_ms = await readyMs(program, await freePort(), join(data, '0'));
    rmSync(join(folder, data), { recursive: true, force: true });
    return { ready_ms };
  },
  idle: async (seconds) => atRest(await startOurs('idle', 1, [], program), seconds),
  'first-loads': async () => underFirstLoads(await startOurs('new', 1, [], program)),
});

export const ofOurs: Measures = { ...ofBuild(PROGRAM), install: installedSize };

export const ofKafka: Partial<Measures> = {
  start: async () => {
    const kafka = await KafkaCluster.create('kafka-start', 1);
    const ready_ms = await kafka.start();
    await kafka.stop();
    return { ready_ms };
  },
  'start-after-kill': async () => {
    const kafka = await startKafka('kafka-killed', 1);
    await generate(FILL, kafka);
    await kafka.kill();
    const ready_ms = await kafka.start();
    await kafka.stop();
    return { ready_ms };
  },
  idle: async (seconds) => atRest(await startKafka('kafka-idle', 1), seconds),
  'first-loads': async () => underFirstLoads(await startKafka('kafka-new', 1)),
};
