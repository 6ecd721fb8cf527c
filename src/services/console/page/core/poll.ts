import { signal } from '@preact/signals';

export const isVisible = signal(!document.hidden);
document.addEventListener('visibilitychange', () => {
  isVisible.value = !document.hidden;
});

/** Resolves after `delayMs`, or as soon as `abort` fires. */
export function delay(delayMs: number, abort: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    const finish = (): void => {
      clearTimeout(timer);
      abort.removeEventListener('abort', finish);
      resolve();
    };
    // The pause between two requests.
    const timer = setTimeout(finish, delayMs);
    abort.addEventListener('abort', finish);
  });
}

/** Repeats `step` while it returns true, until the result is called. A slow broker is polled less often. */
export function poll(intervalMs: number, step: (abort: AbortSignal) => Promise<boolean>): () => void {
  const controller = new AbortController();
  void (async () => {
    while (!controller.signal.aborted) {
      const startMs = performance.now();
      if (!(await step(controller.signal))) return;
      const tookMs = performance.now() - startMs;
      await delay(Math.max(intervalMs, Math.min(4 * tookMs, 15_000)), controller.signal);
    }
  })();
  return () => controller.abort();
}
