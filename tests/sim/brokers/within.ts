import { check } from '../violation';
import type { Scene } from './scene';

const CALM_MS_MAX = 30_000;

/** Without faults, every operation must end within a bound. */
export async function within(scene: Scene, promise: Promise<unknown>, what: () => string): Promise<void> {
  const isOver = await Promise.race([promise.then(() => true), scene.pause(CALM_MS_MAX)]);
  check(isOver === true, () => `progress: not within ${CALM_MS_MAX} ms of calm: ${what()}`);
}
