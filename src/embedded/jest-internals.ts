/** Jest has no public API through which a hook learns the result of its test. */

interface CircusState {
  readonly currentlyRunningTest?: { readonly errors?: readonly unknown[] } | null;
}

/** undefined outside a test of jest, or if jest no longer keeps its state in this way. */
export function hasJestTestPassed(): boolean | undefined {
  const key = Object.getOwnPropertySymbols(globalThis).find((one) => one.description === 'JEST_STATE_SYMBOL');
  const state: CircusState | undefined = key && Reflect.get(globalThis, key);
  const errors = state?.currentlyRunningTest?.errors;
  return errors && errors.length === 0;
}
