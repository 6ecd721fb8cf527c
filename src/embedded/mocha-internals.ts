/** Mocha has no public API that puts a hook before the existing ones. */

export interface MochaSuite {
  readonly suites?: readonly MochaSuite[];
  readonly _beforeAll?: unknown[];
  beforeAll(hook: () => unknown): void;
  afterAll(hook: () => unknown): void;
}

/** Gives each suite inside this one a first `before` and a last `after`. Call it before they run. */
export function surroundMochaBlocks(
  outer: MochaSuite | undefined,
  enter: () => unknown,
  leave: () => unknown,
): void {
  for (const suite of outer?.suites ?? []) {
    const hooks = suite._beforeAll;
    if (!Array.isArray(hooks)) return;
    const own = hooks.splice(0);
    suite.beforeAll(enter);
    hooks.push(...own);
    suite.afterAll(leave);
    surroundMochaBlocks(suite, enter, leave);
  }
}
