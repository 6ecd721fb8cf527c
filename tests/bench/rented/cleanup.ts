/** What the running measurement must undo, whether it succeeds, fails or is interrupted. */

const steps: (() => unknown)[] = [];
let cleaning = Promise.resolve();

export function defer(step: () => unknown): void {
  steps.push(step);
}

/** Runs the steps in reverse order. One that fails does not stop the others. */
export function cleanUp(): Promise<void> {
  cleaning = cleaning.then(async () => {
    while (steps.length > 0) await Promise.resolve().then(steps.pop()).catch(console.error);
  });
  return cleaning;
}
