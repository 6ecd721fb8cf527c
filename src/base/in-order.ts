import { withoutRecursion } from './without-recursion';

/** Each pending write holds a batch and a ticket, which are a hundred times the size of its item in the request. */
export const PENDING_MAX = 2_000;

/** Calls `request` for each item with bounded concurrency, then `done` with the results in the items' order. */
export function inOrder<Item, Result = void>(
  items: readonly Item[],
  request: (item: Item, onResponse: (response: Result) => void) => void,
  done: (responses: readonly Result[]) => void,
  pendingMax = PENDING_MAX,
): void {
  const responses: Result[] = [];
  let startedCount = 0;
  let finishedCount = 0;
  const startMore = withoutRecursion(() => {
    while (startedCount < items.length && startedCount - finishedCount < pendingMax) {
      const at = startedCount++;
      request(items[at]!, (response) => {
        responses[at] = response;
        finishedCount++;
        if (finishedCount === items.length) done(responses);
        else startMore();
      });
    }
  });
  if (items.length === 0) done(responses);
  startMore();
}
