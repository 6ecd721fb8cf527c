// Each call of Jest's `expect` captures a stack and binds all matchers in six variants, which takes most of the time
// of a property test. This `expect` waits until the test names a matcher, and has Jest bind only that one.
type Matchers = Readonly<Record<string, unknown>>;
type Expectation = Matchers & { readonly not: Matchers };

interface Subject {
  readonly actual: unknown;
  readonly isNot: boolean;
}

const jestExpect = expect as unknown as (...values: readonly unknown[]) => Expectation;
const registry = Reflect.get(globalThis, Symbol.for('$$jest-matchers-object')) as { matchers: Matchers };

function bindOnly(name: string, actual: unknown): Expectation {
  const { matchers } = registry;
  const { stackTraceLimit } = Error;
  registry.matchers = { [name]: matchers[name] };
  // Only `resolves` and `rejects` use the stack of this call.
  Error.stackTraceLimit = 0;
  try {
    return jestExpect(actual);
  } finally {
    registry.matchers = matchers;
    Error.stackTraceLimit = stackTraceLimit;
  }
}

const handler: ProxyHandler<Subject> = {
  get({ actual, isNot }, name: string) {
    if (name === 'not' && !isNot) return new Proxy({ actual, isNot: true }, handler);
    const expectation = Object.hasOwn(registry.matchers, name) ? bindOnly(name, actual) : jestExpect(actual);
    return (isNot ? expectation.not : expectation)[name];
  },
};

const lazyExpect = new Proxy(jestExpect, {
  apply: (_target, _this, values: readonly unknown[]) =>
    values.length > 1 ? jestExpect(...values) : new Proxy({ actual: values[0], isNot: false }, handler),
});

Object.assign(globalThis, { expect: lazyExpect });

export {};
