import type { Handled } from './handler';
import { PendingResponse } from './pending-response';

interface Promised<Response> extends Handled<Response> {
  readonly response: Response | null | 'close' | Promise<Response | null | 'close'>;
}

/** For code that wraps a handler and needs its response: replaces a pending response with a promise. */
export function withPromise<Response>(handled: Handled<Response>): Promised<Response> {
  const { response } = handled;
  if (response instanceof PendingResponse) return { ...handled, response: response.toPromise() };
  return handled as Promised<Response>;
}
