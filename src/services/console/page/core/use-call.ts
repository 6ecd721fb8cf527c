import { useEffect, useState } from 'preact/hooks';
import type { Calls } from '../../server/api';
import { ApiError, asApiError, call, noticingDelay } from './api';
import { delay, isVisible, poll } from './poll';
import { revision } from './session';

/** Both are null while loading. After a passing failure, and while a response is late, `data` keeps the last response. */
export interface Loaded<T> {
  readonly data: T | null;
  readonly error: ApiError | null;
}

const RETRY_MS = 3000;
const LOADING = { data: null, error: null };
const LATE: Readonly<ApiError> = new ApiError('offline', 'The broker is slow to respond.');

/**
 * The response to a call, requested again after each change, and every `intervalMs` while the tab is visible.
 *
 * @param request  null sends nothing.
 */
export function useCall<Name extends keyof Calls>(
  name: Name,
  request: Calls[Name]['request'] | null,
  intervalMs = 0,
): Loaded<Calls[Name]['response']> {
  const key = JSON.stringify([name, request]);
  const [state, setState] = useState<Loaded<Calls[Name]['response']> & { key: string }>({
    ...LOADING,
    key,
  });
  const repeats = intervalMs > 0 && isVisible.value;
  useEffect(() => {
    if (request === null) return undefined;
    const markLate = (): void =>
      setState((last) => (last.data === null || last.error !== null ? last : { ...last, error: LATE }));
    return poll(intervalMs, async (abort) => {
      try {
        setState({ key, data: await noticingDelay(call(name, request, abort), markLate), error: null });
      } catch (thrown) {
        if (abort.aborted) return false;
        const error = asApiError(thrown);
        const isPassing = ['offline', 'unavailable', 'busy'].includes(error.code);
        setState((last) => ({ key, data: isPassing && last.key === key ? last.data : null, error }));
        // A view that does not poll would otherwise stay out of date.
        if (isPassing && !repeats) await delay(RETRY_MS, abort);
        return repeats || (isPassing && isVisible.peek());
      }
      return repeats;
    });
  }, [key, repeats, revision.value]);
  return state.key === key ? state : LOADING;
}
