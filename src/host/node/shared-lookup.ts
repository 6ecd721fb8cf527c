import type { LookupFunction } from 'node:net';

/**
 * Lets connections to one name share the look-up that is in progress. A look-up cannot be cancelled and occupies a
 * thread of libuv's pool, so repeated attempts would otherwise queue up behind a slow name server without limit.
 * Results are not cached, because a name may move to another address at any time.
 */
export function sharedLookup(lookup: LookupFunction): LookupFunction {
  const pending = new Map<string, Parameters<LookupFunction>[2][]>();
  return (name, options, done) => {
    const key = JSON.stringify([name, options]);
    const waiting = pending.get(key) ?? [];
    if (waiting.push(done) > 1) return;
    pending.set(key, waiting);
    lookup(name, options, (...result) => {
      pending.delete(key);
      for (const each of waiting) each(...result);
    });
  };
}
