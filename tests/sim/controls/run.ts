/** One seed: one or three brokers, and a random sequence of steps, each of which must end within a time limit. */
import { Ledger } from '../brokers/ledger';
import { drawPlan, type Plan } from '../brokers/plan';
import { Scene } from '../brokers/scene';
import { createWorld } from '../host';
import type { SeededRandom } from '../random';
import type { SeedReport } from '../seed-program';
import { check, Violation } from '../violation';
import { Steps } from './steps';

const STEP_COUNT = 40;
const STEP_MS_MAX = 40_000;

function planOf(seed: number, random: SeededRandom): Plan {
  const count = random.pick([1, 1, 3]);
  // Faults tell the links between brokers by their ports.
  const nodes = Array.from({ length: count }, (_, at) => ({
    nodeId: at + 1,
    address: `10.0.0.${at + 1}`,
    port: 9092 + at,
  }));
  const voters = nodes.map(({ address, nodeId, port }) => `${nodeId}@${address}:${port}`).join();
  const brokerSettings = {
    'journal.file.bytes': '1048576',
    'group.initial.rebalance.delay.ms': random.pick(['0', '100']),
    'group.streams.initial.rebalance.delay.ms': random.pick(['0', '100']),
    'offsets.topic.num.partitions': '1',
    'offsets.topic.replication.factor': String(count),
    'transaction.state.log.num.partitions': '1',
    'transaction.state.log.replication.factor': String(count),
    'transaction.state.log.min.isr': '1',
    'share.coordinator.state.topic.num.partitions': '1',
    'share.coordinator.state.topic.replication.factor': String(count),
    'share.coordinator.state.topic.min.isr': '1',
    ...(count === 1 ? {} : { 'controller.quorum.voters': voters }),
  };
  return { ...drawPlan(seed, random), nodes, brokerSettings, answerMs: 3_000 };
}

export async function runControls(seed: number, isTracing: boolean): Promise<SeedReport> {
  const world = createWorld(seed);
  const { random, scheduler } = world;
  const scene = new Scene(world, planOf(seed, random.split()), new Ledger(), isTracing);
  const steps = new Steps(scene);
  const names = Object.entries(steps.all).flatMap(([name, [weight]]) => Array<string>(weight).fill(name));
  const counts: Record<string, number> = {};
  let current = { name: 'start', sinceMs: 0 };
  const play = async (): Promise<void> => {
    await steps.start();
    for (let count = 0; count < STEP_COUNT; count++) {
      const name = random.pick(names);
      current = { name, sinceMs: scheduler.nowMs };
      counts[name] = (counts[name] ?? 0) + 1;
      scene.note(() => `step: ${name}`);
      await steps.all[name]![1]();
    }
  };

  let failure: string | null = null;
  let isOver = false;
  const fail = (error: unknown): void => {
    const reason = error instanceof Error && !(error instanceof Violation) ? error.stack : error;
    failure ??= `${current.name}: ${reason}`;
    isOver = true;
  };
  process.on('unhandledRejection', fail);
  play().then(() => {
    isOver = true;
  }, fail);
  try {
    while (!isOver) {
      await new Promise((next) => process.nextTick(next));
      const isInTime = scheduler.nowMs - current.sinceMs < STEP_MS_MAX;
      check(isOver || (isInTime && scheduler.step()), () => 'the step does not end');
    }
  } catch (error) {
    fail(error);
  }
  // Node reports rejected promises only between turns of its own event loop.
  await new Promise((next) => setImmediate(next));
  process.off('unhandledRejection', fail);
  return { counts, failure, lines: scene.lines, traceHash: scheduler.traceHash };
}
