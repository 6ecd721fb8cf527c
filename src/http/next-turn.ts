/**
 * Resolves after the event loop has run its timers and polled for I/O. One `setImmediate` is not enough: after an I/O
 * callback it runs in the same iteration, so the work before and after it would be one stall.
 */
export const nextTurn = (): Promise<void> =>
  new Promise((resolve) => setImmediate(() => setImmediate(resolve)));
