/**
 * The real globals, which a host program may have replaced. The build substitutes these for the globals of
 * the same names: test environments such as jsdom have their own timers, no `setImmediate`, and a
 * `Uint8Array` that Buffer does not extend. Node's global `Buffer` is a getter, which each use would call.
 */
import { Buffer } from 'node:buffer';
import { performance } from 'node:perf_hooks';
import {
  clearImmediate,
  clearInterval,
  clearTimeout,
  setImmediate,
  setInterval,
  setTimeout,
} from 'node:timers';
import { runInThisContext } from 'node:vm';

// No module exports the real ones: under Jest even node:process is the copy whose `nextTick` fake timers replace.
const { process: realProcess, queueMicrotask } = runInThisContext('globalThis') as typeof globalThis;
const { nextTick } = realProcess;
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
