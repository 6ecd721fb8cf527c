/** One seed of the operator simulation: a cluster is founded, and goes through some episodes while a client writes. */
import { createWorld } from '../host';
import type { SeedReport } from '../seed-program';
import { check, Violation } from '../violation';
import { Episodes } from './episodes';
import { drawOperatorPlan, type OperatorPlan } from './plan';
import { Records } from './records';
import { Remedies } from './remedies';
import { Site } from './site';

const EVENTS_MAX = 3_000_000;
const WRITE_EVERY_MS = 250;

/** A fixed sequence of steps, which runs after the episodes of its plan. */
export interface Script {
  readonly plan: Partial<OperatorPlan>;
  run(site: Site, remedies: Remedies, records: Records): Promise<void>;
}

async function play(site: Site, script?: Script): Promise<void> {
  const records = new Records(site);
  const remedies = new Remedies(site, records);
  const episodes = new Episodes(site, records, remedies);
  const client = async (): Promise<void> => {
    for (;;) {
      await site.pause(site.world.random.exponential(WRITE_EVERY_MS));
      if (!records.isPaused) await records.write();
    }
  };
  client().catch((error) => site.fail(error));
  await episodes.found();
  await remedies.settle('the first topics');
  for (const episode of site.plan.episodes) {
    site.note(`--- ${episode}`);
    site.count(episode);
    await episodes[episode]();
    await remedies.settle(episode);
  }
  await script?.run(site, remedies, records);
  await remedies.restoreStrays();
  await episodes.settleAndCompare('the last episode');
}

export function runOperator(seed: number, script?: Script): Promise<SeedReport> {
  const world = createWorld(seed);
  const site = new Site(world, { ...drawOperatorPlan(world.random.split()), ...script?.plan });
  return runSite(site, () => play(site, script));
}

/** Runs events until `scenario` ends or a check fails. */
export async function runSite(site: Site, scenario: () => Promise<void>): Promise<SeedReport> {
  const { scheduler } = site.world;
  const fail = (error: unknown): void => site.fail(error);
  let isDone = false;
  site.note(JSON.stringify(site.plan));
  process.on('unhandledRejection', fail);
  scenario().then(() => {
    isDone = true;
  }, fail);
  try {
    while (!isDone && site.failure === null) {
      // The callbacks of settled promises run between two events, as in Node.
      await new Promise((resolve) => process.nextTick(resolve));
      check(scheduler.step() && scheduler.eventCount < EVENTS_MAX, () => 'progress: the run does not end');
    }
  } catch (error) {
    fail(error);
  }
  await new Promise((resolve) => setImmediate(resolve));
  process.off('unhandledRejection', fail);
  return {
    counts: site.counts,
    failure: textOf(site.failure),
    lines: site.lines,
    traceHash: scheduler.traceHash,
  };
}

function textOf(failure: unknown): string | null {
  if (failure === null) return null;
  return failure instanceof Violation ? String(failure) : `crash: ${(failure as Error).stack ?? failure}`;
}
