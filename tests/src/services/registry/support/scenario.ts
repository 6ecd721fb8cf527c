import { compact, type TestRegistry } from './memory-store';

/** A request line, optionally a body, and the expected result of `TestRegistry.call`. */
export type Step = readonly [string, unknown] | readonly [string, unknown, unknown];

export const has = (fields: object): unknown => expect.objectContaining(fields);

/** An Avro record, as the registry prints it. */
export const record = (name: string, fields: Readonly<Record<string, unknown>>): string =>
  JSON.stringify({
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  });

/** Runs the steps twice: on one registry, and with a compaction and a restart after every step. */
export async function play(steps: readonly Step[], create: () => TestRegistry): Promise<void> {
  for (const restarts of [false, true]) {
    let registry = create();
    for (const [line, ...rest] of steps) {
      const reply = await registry.call(line, rest.at(-2));
      expect({ line, restarts, reply }).toEqual({ line, restarts, reply: rest.at(-1) });
      if (restarts) registry = registry.restartedWith(compact(registry.store.log));
    }
  }
}
