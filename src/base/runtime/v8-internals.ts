/** The uses of V8's flags, which any release of Node may rename or remove. */
import { measureMemory, runInNewContext } from 'node:vm';

/** On demand, because every command imports this library. */
export const loadV8 = (): typeof import('node:v8') => require('node:v8');

/**
 * Sets a numeric flag of the collector, and returns a function that changes it; null if V8 lacks the flag. V8 does not
 * throw for an unknown flag, but the tag of its code cache depends on the values of the known ones.
 */
export function openCollectorFlag(name: string, initial: number): ((value: number) => void) | null {
  const { cachedDataVersionTag, setFlagsFromString } = loadV8();
  const set = (value: number): void => setFlagsFromString(`--${name}=${value}`);
  try {
    set(initial + 1);
    const tag = cachedDataVersionTag();
    set(initial);
    return cachedDataVersionTag() === tag ? null : set;
  } catch {
    // Other runtimes implement only a part of node:v8.
    return null;
  }
}

/**
 * This thread keeps the size with which it started. If the flag stayed set, it would override the `resourceLimits` of new
 * threads, and a code cache that was written without it could be rejected.
 */
export const resetSemiSpaceFlag = (): void => loadV8().setFlagsFromString('--max-semi-space-size=0');

/** For flags that only tune the compilers. V8 reports an unknown one on standard error, and continues. */
export function setCompilerFlags(flags: string): void {
  try {
    loadV8().setFlagsFromString(flags);
  } catch {
    // Other runtimes have other compilers.
  }
}

/**
 * By default, the compiler Maglev frees its finished jobs only when no other job waits. When hundreds of functions become
 * hot at once, that takes tens of MiB on its threads, which malloc neither returns nor gives to the main thread.
 */
export function freeCompilerJobs(when: 'at once' | 'when idle'): void {
  setCompilerFlags(`--${when === 'at once' ? 'no-' : ''}maglev-destroy-on-background`);
}

/**
 * Optimized code calls some of Node's functions, such as `Buffer.copy`, by a shortcut. If a collection during such a call discards
 * that code, Node 26 aborts with "Lazy deopt after a fast API call with return value is unsupported". So every process that
 * runs our code turns the shortcut off, once it has loaded its code caches.
 */
export const setFastApiCalls = (areOn: boolean): void =>
  setCompilerFlags(`--${areOn ? '' : 'no-'}turbo-fast-api-calls`);

/** `thorough` also returns the heap's free pages to the system. */
export type Collector = (extent: 'young' | 'full' | 'thorough') => void;

/** Returns a function that collects this thread's garbage: at once, or soon if V8 does not expose its collector. */
export function loadCollector(globalName = 'gc'): Collector {
  try {
    loadV8().setFlagsFromString('--expose-gc');
    const gc = runInNewContext(globalName) as (options?: object) => void;
    return (extent) => {
      if (extent === 'thorough') gc({ type: 'major', flavor: 'last-resort' });
      if (extent === 'young') gc({ type: 'minor' });
      else gc();
      // Buffers are freed in the background, and count until the next collection has waited for that.
      gc({ type: 'minor' });
    };
  } catch {
    return requestCollection;
  }
}

/** An eager measurement starts a full collection. */
const requestCollection: Collector = (extent) => {
  try {
    if (extent !== 'young') measureMemory({ execution: 'eager' }).catch(() => {});
  } catch {
    // Other runtimes keep their own schedule.
  }
};
