/**
 * Commands such as `cluster backup` take no `Host`: they call Node for files, timers, the time and random numbers. While one
 * runs, those functions follow the simulation, so that a seed repeats itself. The files are real, but each operation on
 * them is a synchronous call within one simulated event.
 */
import crypto from 'node:crypto';
import fs from 'node:fs';
import type { Timer } from '../../../src/host/host';
import type { World } from '../host';
import { Lifetime } from '../scheduler';

export interface Ambient {
  /** The wall clock when the command begins. */
  readonly unixMs: number;
  /** The mean duration of a file operation. */
  readonly fileMs: number;
}

const TICK_MS = 5;

type Call = (...args: unknown[]) => unknown;
type Replacement = readonly [target: object, functions: object];

/** Each function of `node:fs` that has a synchronous form, by its asynchronous name. No real power is cut, so syncs are skipped. */
const SYNCHRONOUS: Readonly<Record<string, Call>> = {
  ...Object.fromEntries(
    Object.entries(fs).flatMap(([name, call]) => (name.endsWith('Sync') ? [[name.slice(0, -4), call]] : [])),
  ),
  fsync: () => {},
  fdatasync: () => {},
};

function files(schedule: (run: () => void) => void): readonly Replacement[] {
  const call = (name: string, ...args: unknown[]): Promise<unknown> =>
    new Promise<void>(schedule).then(() => SYNCHRONOUS[name]!(...args));
  const withCallback = (name: string, ...args: unknown[]): void => {
    const done = args.pop() as Call;
    void call(name, ...args).then((value) => done(null, value), done);
  };
  const each = (names: readonly string[], run: typeof withCallback, ...bound: unknown[]) =>
    Object.fromEntries(names.map((name) => [name, run.bind(null, name, ...bound)]));
  const open = async (path: string, flags = 'r', mode?: number) => {
    const descriptor = await call('open', path, flags, mode);
    return {
      ...each(['appendFile', 'writeFile', 'close'], call, descriptor),
      sync: () => call('fsync'),
      read: async (buffer: Buffer, ...range: number[]) => ({
        buffer,
        bytesRead: await call('read', descriptor, buffer, ...range),
      }),
    };
  };
  const names = Object.keys(SYNCHRONOUS);
  const promised = names.filter((name) => name in fs.promises);
  return [
    [fs, each(names, withCallback)],
    [fs.promises, { ...each(promised, call), open }],
  ];
}

function timers(after: (delayMs: number, run: () => void) => Timer): Replacement {
  const clear = (timer?: Timer): void => timer?.cancel();
  const functions = {
    setImmediate: (run: () => void) => after(0, run),
    setTimeout(run: Call, delayMs: number, ...args: unknown[]): Timer {
      const timer = after(delayMs, () => run(...args));
      return Object.assign(timer, { unref: () => timer });
    },
    setInterval(run: () => void, delayMs: number): Timer {
      const tick = (): void => {
        timer = after(delayMs, tick);
        run();
      };
      let timer = after(delayMs, tick);
      return { cancel: () => timer.cancel() };
    },
    clearTimeout: clear,
    clearInterval: clear,
  };
  return [globalThis, functions];
}

/** Returns the function that ends the command's events and gives Node its functions back. */
export function simulateAmbient(world: World, { fileMs, unixMs }: Ambient): () => void {
  const { scheduler } = world;
  const random = world.random.split();
  const lifetime = new Lifetime();
  const beganMs = scheduler.nowMs;
  const after = (delayMs: number, run: () => void): Timer => scheduler.after(delayMs, lifetime, run);
  const replacements: readonly Replacement[] = [
    ...files((run) => after(random.exponential(fileMs), run)),
    timers(after),
    [Date, { now: () => Math.floor(unixMs + scheduler.nowMs - beganMs) }],
    [performance, { now: () => scheduler.nowMs }],
    [Math, { random: () => random.fraction() }],
    [crypto, { randomBytes: (sizeBytes: number) => Buffer.from(random.bytes(sizeBytes)) }],
    [globalThis.crypto, { getRandomValues: (bytes: Uint8Array) => bytes.map(() => random.below(256)) }],
  ];
  const originals = replacements.map(([target, functions]): Replacement => {
    const original = Object.keys(functions).map((name) => [name, Reflect.get(target, name)]);
    return [Object.assign(target, functions), Object.fromEntries(original)];
  });
  // The lock of a directory takes a few of Node's ticks, and each runs one event. Those must not lie far ahead.
  setInterval(() => {}, TICK_MS);
  return () => {
    lifetime.end();
    for (const [target, functions] of originals.splice(0)) Object.assign(target, functions);
  };
}
