import assert from 'node:assert/strict';

const HIDDEN_FIELD = /^\s*#\w+\s*[=;]/m;

/**
 * Remembers the state of all objects that can be reached from `roots`, except for the bytes of buffers. The returned function
 * puts that state back into the same objects, to which clients hold references. It can be called any number of times.
 */
export function checkpoint(roots: readonly unknown[]): () => void {
  const steps: (() => void)[] = [];
  const reached = new Set(roots);
  const classes = new Set<{ readonly name: string }>();
  for (const value of reached) {
    if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) continue;
    const [parts, putBack] = remember(value);
    classes.add(value.constructor);
    steps.push(putBack);
    for (const part of parts) reached.add(part);
  }
  for (const one of classes)
    assert(!HIDDEN_FIELD.test(String(one)), `A checkpoint cannot see the # fields of ${one.name}.`);
  return () => {
    for (const step of steps) step();
  };
}

function remember(value: object): readonly [parts: readonly unknown[], putBack: () => void] {
  if (value instanceof Map) {
    const entries = [...value];
    const putBack = (): void => {
      value.clear();
      for (const [key, item] of entries) value.set(key, item);
    };
    return [entries.flat(), putBack];
  }
  if (value instanceof Set) {
    const items = [...value];
    const putBack = (): void => {
      value.clear();
      for (const item of items) value.add(item);
    };
    return [items, putBack];
  }
  const fields = { ...value };
  const putBack = (): void => {
    if (Array.isArray(value)) value.length = 0;
    for (const key of Object.keys(value)) if (!(key in fields)) Reflect.deleteProperty(value, key);
    Object.assign(value, fields);
  };
  return [Object.values(fields), putBack];
}
