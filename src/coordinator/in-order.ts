/** Each pending write holds a batch and a ticket, which are a hundred times the size of its item in the request. */
const PENDING_MAX = 2_000;

/** Calls `ask` for each item, for a bounded number at a time, and then `done` with the results in the items' order. */
export function inOrder<Item, Answer>(
  items: readonly Item[],
  ask: (item: Item, answered: (answer: Answer) => void) => void,
  done: (answers: readonly Answer[]) => void,
): void {
  const answers: Answer[] = [];
  let startedCount = 0;
  let finishedCount = 0;
  let isStarting = false;
  const startMore = (): void => {
    // A synchronous result must not nest another loop.
    if (isStarting) return;
    isStarting = true;
    while (startedCount < items.length && startedCount - finishedCount < PENDING_MAX) {
      const at = startedCount++;
      ask(items[at]!, (answer) => {
        answers[at] = answer;
        finishedCount++;
        if (finishedCount === items.length) done(answers);
        else startMore();
      });
    }
    isStarting = false;
  };
  if (items.length === 0) done(answers);
  startMore();
}
