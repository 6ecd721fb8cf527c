/**
 * A broken guarantee. The message begins with the name of the invariant in docs/internals/simulation.md, if it has one.
 */
export class Violation extends Error {
  override readonly name = 'Violation';
}

export function check(condition: boolean, message: () => string): asserts condition {
  if (!condition) throw new Violation(message());
}
