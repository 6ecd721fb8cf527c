import { isShortage, SHORTAGE_RETRY_MS } from '../base/shortage';
import type { MonotonicClock } from '../host/host';
import type { Logger } from '../telemetry/logger';

/** Loads the code of an optional feature. That opens files, so it waits for the end of a shortage. */
export async function loadCode<T>(
  load: () => Promise<T>,
  clock: MonotonicClock,
  logger: Pick<Logger, 'warn'>,
): Promise<T> {
  for (let isFirst = true; ; isFirst = false) {
    try {
      return await load();
    } catch (error) {
      if (!isShortage(error)) throw error;
      if (isFirst) logger.warn(`A part of the broker cannot be loaded yet: ${(error as Error).message}`);
      await new Promise<void>((resolve) => clock.after(SHORTAGE_RETRY_MS, resolve));
    }
  }
}
