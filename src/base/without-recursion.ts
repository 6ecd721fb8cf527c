/**
 * Returns a function that runs `step`. If it is called while `step` runs, as by a callback that fires at once, `step` runs
 * once more after it has returned, so the stack does not grow. After `step` has thrown, it never runs again.
 *
 * For a loop over a list, see `inOrder`.
 */
export function withoutRecursion(step: (again: () => void) => void): () => void {
  let isRunning = false;
  let isDue = false;
  const run = (): void => {
    isDue = true;
    if (isRunning) return;
    isRunning = true;
    while (isDue) {
      isDue = false;
      step(run);
    }
    isRunning = false;
  };
  return run;
}

/** Runs `step` now, and then each time it calls `again`. */
export const repeatedly = (step: (again: () => void) => void): void => withoutRecursion(step)();
