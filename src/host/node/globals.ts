/**
 * What the code takes for global although a program may have replaced it. The build puts these in the place of the
 * globals with the same names: test environments such as jsdom have timers of their own, no `setImmediate`, and
 * another `Uint8Array` than the one that every Buffer is.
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

const bytes = Object.getPrototypeOf(Buffer) as Uint8ArrayConstructor;

export {
  bytes as Uint8Array,
  clearImmediate,
  clearInterval,
  clearTimeout,
  performance,
  setImmediate,
  setInterval,
  setTimeout,
};
