/**
 * The real globals, which a host program may have replaced. The build substitutes these for the globals of
 * the same names: test environments such as jsdom have their own timers, no `setImmediate`, and a
 * `Uint8Array` that Buffer does not extend. Node's global `Buffer` is a getter, which each use would call.
 */
import { Buffer } from 'node:buffer';
import { performance } from 'node:perf_hooks';
import nodeTimers from 'node:timers';
import { runInThisContext } from 'node:vm';

// No module exports the real ones: under Jest even node:process is the copy whose `nextTick` fake timers replace.
const { process: realProcess, queueMicrotask } = runInThisContext('globalThis') as typeof globalThis;
const { nextTick } = realProcess;

// The mock timers of node:test replace the exports of node:timers. Each bundle has a copy of this file, and one that is
// loaded during a test must get the functions that the first one found.
const FIRST_FOUND = Symbol.for('pyralog.timers');
const timers = nodeTimers as typeof nodeTimers & { [FIRST_FOUND]?: typeof nodeTimers };
if (timers[FIRST_FOUND] === undefined) Object.defineProperty(timers, FIRST_FOUND, { value: { ...timers } });
const { clearImmediate, clearInterval, clearTimeout, setImmediate, setInterval, setTimeout } =
  timers[FIRST_FOUND]!;

const bytes = Object.getPrototypeOf(Buffer) as Uint8ArrayConstructor;

export {
  Buffer,
  bytes as Uint8Array,
  clearImmediate,
  clearInterval,
  clearTimeout,
  nextTick as 'process.nextTick',
  performance,
  queueMicrotask,
  realProcess,
  setImmediate,
  setInterval,
  setTimeout,
};
