/** Polls for a condition. Tests use this instead of sleeping for a guessed time. */
import { setTimeout as delay, setImmediate as nextTurn } from 'node:timers/promises';
import { inspect } from 'node:util';

/** Only a failing test waits this long. It is below jest's timeout, so that the description is reported. */
export const WAIT_TIMEOUT_MS = 60_000;

export interface WaitOptions {
  readonly timeoutMs?: number;
  /** 0 checks in every turn of the event loop. */
  readonly intervalMs?: number;
  /** Evaluated on timeout and added to the error. */
  readonly state?: () => unknown;
}

type Pending = false | null | undefined;

/**
 * Calls `check` until it returns something other than false, null or undefined, and returns that value.
 * A check that throws is retried, so it may contain assertions.
 *
 * @param description  Completes "waiting for …".
 */
export async function waitUntil<T>(
  description: string,
  check: () => T | Pending | Promise<T | Pending>,
  { timeoutMs = WAIT_TIMEOUT_MS, intervalMs = 10, state }: WaitOptions = {},
): Promise<T> {
  const deadlineMs = performance.now() + timeoutMs;
  for (;;) {
    // Read before the check: a process that was descheduled past the deadline still gets a last attempt.
    const isLast = performance.now() >= deadlineMs;
    let lastError = '';
    try {
      const value = await check();
      if (value !== false && value !== null && value !== undefined) return value;
    } catch (error) {
      if (isLast) lastError = `\nlast error: ${(error as Error | null)?.message ?? error}`;
    }
    if (isLast) {
      const lastState = state === undefined ? '' : `\nlast state: ${format(await state())}`;
      throw new Error(`timed out after ${timeoutMs} ms waiting for ${description}${lastError}${lastState}`);
    }
    await (intervalMs === 0 ? nextTurn() : delay(intervalMs));
  }
}

const format = (value: unknown): string => (typeof value === 'string' ? value : inspect(value, { depth: 6 }));
