/** Limits on the simulated time that something may take. */
import { check } from '../violation';
import type { Scene } from './scene';

export const CALM_MS_MAX = 30_000;
export const PROGRESS_MS_MAX = 10_000;
const POLL_MS = 1_000;

const ends = (scene: Scene, work: Promise<unknown>, limitMs: number): Promise<unknown> =>
  Promise.race([work.then(() => true), scene.pause(limitMs)]);

/** Without faults, every operation must end within a bound. */
export async function within(scene: Scene, work: Promise<unknown>, what: () => string): Promise<void> {
  const isDone = await ends(scene, work, CALM_MS_MAX);
  check(isDone === true, () => `progress: not within ${CALM_MS_MAX} ms of calm: ${what()}`);
}

/** For a queue, whose length has no bound: it must not stand still for as long as one operation may take. */
export async function drains(
  scene: Scene,
  work: Promise<unknown>,
  doneCount: () => number,
  what: () => string,
): Promise<void> {
  let stalledMs = 0;
  for (let before = doneCount(); (await ends(scene, work, POLL_MS)) !== true; before = doneCount()) {
    stalledMs = doneCount() > before ? 0 : stalledMs + POLL_MS;
    check(stalledMs < CALM_MS_MAX, () => `progress: none in ${CALM_MS_MAX} ms of calm: ${what()}`);
  }
}

/** The stricter bound on the time for which a service may be unavailable. */
export async function inTime(
  scene: Scene,
  work: Promise<unknown>,
  failure: string,
  details: () => string,
  limitMs = PROGRESS_MS_MAX,
): Promise<void> {
  const isDone = await ends(scene, work, limitMs);
  check(
    isDone === true,
    () => `available: ${failure} within ${limitMs} ms, until ${Math.round(scene.nowMs)} ms; ${details()}`,
  );
}
