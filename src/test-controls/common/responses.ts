import type { Handled } from '../../handlers/common/handler';
import { withPromise } from '../../handlers/common/with-promise';

/** Passes a handler's result through `end`, also if that is null or 'close'. */
export function respondedBy(handled: Handled<unknown>, end: (result: unknown) => unknown): Handled<unknown> {
  const { response } = withPromise(handled);
  return { ...handled, response: response instanceof Promise ? response.then(end) : end(response) };
}

/** Like `respondedBy`, but only for a response that is sent. */
export const withResponse = <Response>(handled: Handled<unknown>, change: (response: Response) => unknown) =>
  respondedBy(handled, (result) =>
    result === null || result === 'close' ? result : change(result as Response),
  );
