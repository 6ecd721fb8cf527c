import type { Scene } from '../brokers/scene';
import { check } from '../violation';

export const PROGRESS_MS_MAX = 10_000;

/** Fails the run unless `work` ends within the limit. */
export async function inTime(
  scene: Scene,
  work: Promise<unknown>,
  failure: string,
  details: () => string,
  limitMs = PROGRESS_MS_MAX,
): Promise<void> {
  const isDone = await Promise.race([work.then(() => true), scene.pause(limitMs)]);
  check(
    isDone === true,
    () =>
      `available: ${failure} within ${limitMs} ms, until ${Math.round(scene.world.scheduler.nowMs)} ms; ${details()}`,
  );
}
