/**
 * The cost of `reset` with `--live-clients`. Each test sends one record with a running application's producer, and waits
 * until its consumer has it. With a reset before each, the tests should take at most 1.5 times as long as without, plus
 * 20 ms for each test. Each client has a broker of its own.
 *
 *   --clients NAME,NAME   by default all
 *   --tests N             by default 100
 *   --nodes N             by default 1
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { runProgram } from '../../tests/bench/brokers';
import { readOptions } from '../../tests/support/options';
import { selectByName } from '../../tests/support/selection';
import { Brokers } from './brokers';
import { CLIENTS, type Client } from './clients';
import { installClients, Runtimes } from './runtimes';
import { Scenario } from './scenario';

const WARM_UP_TESTS = 10;
const TIMEOUT_MS = 60_000;

async function timeTests(scenario: Scenario, count: number, resets: boolean): Promise<number> {
  const startMs = performance.now();
  await scenario.forAll(async (application) => {
    for (let test = 0; test < count; test++) {
      if (resets) await scenario.brokers.control('reset');
      await scenario.expect(application, [scenario.send(application, 'own')], 1);
    }
  });
  for (const [{ name }, problem] of scenario.problems) throw new Error(`${name}: ${problem}`);
  return performance.now() - startMs;
}

async function measure(client: Client, testCount: number, nodeCount: number) {
  const { name } = client;
  const runtimes = new Runtimes(mkdtempSync(join(tmpdir(), 'pyralog-live-clients-')));
  const folder = join(runtimes.folder, 'broker');
  const brokers = await Brokers.start({
    name,
    nodeCount,
    isLive: true,
    program: 'dist/pyralog.js',
    folder,
    seeds: [{ topic: name }],
  });
  try {
    const scenario = new Scenario(brokers, [runtimes.start(name, client, brokers.bootstrap)], TIMEOUT_MS);
    await scenario.waitUntilConsuming();
    await timeTests(scenario, WARM_UP_TESTS, false);
    // The tests with resets run first, so that further warming up does not favour them.
    const withMs = await timeTests(scenario, testCount, true);
    return { withMs, withoutMs: await timeTests(scenario, testCount, false) };
  } finally {
    await runtimes.stop();
    await brokers.kill();
    rmSync(runtimes.folder, { recursive: true });
  }
}

runProgram(async () => {
  const {
    clients: names,
    nodes = 1,
    tests = 100,
  } = readOptions({ clients: 'text', tests: 'number', nodes: 'number' });
  const clients = selectByName(
    new Map(CLIENTS.map((client) => [client.name, client])),
    names?.split(',') ?? [],
    undefined,
  );
  await installClients(clients);
  console.log(`| ${tests} tests | without reset | with reset | target | |\n| --- | --- | --- | --- | --- |`);
  for (const client of clients) {
    const { withMs, withoutMs } = await measure(client, tests, nodes);
    const targetMs = 1.5 * withoutMs + 20 * tests;
    const times = [withoutMs, withMs, targetMs].map((ms) => `${(ms / 1000).toFixed(2)} s`);
    console.log(`| ${client.name} | ${times.join(' | ')} | ${withMs <= targetMs ? 'met' : 'missed'} |`);
  }
  return 0;
});
