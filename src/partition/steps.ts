/** Runs a generator with one step in each turn of the event loop. */
import type { Step } from '../../protocol/batch';
import type { LogDone } from '../../storage';
import type { Host } from '../host/host';

export function runSteps<Result>(
  host: Pick<Host, 'endOfTurn'>,
  steps: Generator<Step, Result>,
  done: (result: Result) => void,
): void {
  const next = steps.next();
  const resume = (): void => host.endOfTurn(() => runSteps(host, steps, done));
  if (next.done === true) done(next.value);
  else if (next.value === undefined) resume();
  else next.value(resume);
}

/** Returns the value of an operation, or throws its error. */
export function* resultOf<Value>(start: (done: LogDone<Value>) => void): Generator<Step, Value> {
  let result!: Parameters<LogDone<Value>>;
  yield (resume) =>
    start((error, value) => {
      result = [error, value];
      resume();
    });
  if (result[0] !== null) throw result[0];
  return result[1];
}
