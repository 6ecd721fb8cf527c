import { AssertionError } from 'node:assert/strict';

/**
 * Checks an invariant. Node's `assert` collects its arguments in an array and makes a second call, even when the
 * condition holds, and a Produce request passes dozens of assertions.
 */
export function assert(condition: unknown, message = 'an invariant does not hold'): asserts condition {
  if (!condition) throw new AssertionError({ message, stackStartFn: assert });
}
