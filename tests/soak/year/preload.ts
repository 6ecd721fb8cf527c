/**
 * Loaded into the broker before its own code. It carries virtual time across restarts, measures stalls, and sends a
 * reading to each client that connects to its port.
 */
import { readdirSync, readFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { threadCpuMs } from '../thread-cpu';

export interface PreloadSettings {
  readonly port: number;
  readonly aheadMs: number;
  /** Outside a container: the limit that the broker is told. */
  readonly memoryBytes: number | null;
}

export interface Reading {
  /** After a full collection. */
  readonly heapBytes: number;
  readonly externalBytes: number;
  readonly peakRssBytes: number;
  readonly descriptors: number;
  /** Since the start of the process. */
  readonly cpuMs: number;
  readonly readBytes: number;
  /** The longest turn of the event loop since the previous reading, in CPU time. */
  readonly stallMs: number;
}

/** A turn appears longer by at most this. */
const TICK_MS = 4;

const { aheadMs, memoryBytes, port } = JSON.parse(process.env.SOAK_SETTINGS!) as PreloadSettings;
const realNow = Date.now;
Date.now = () => realNow() + aheadMs;
if (memoryBytes !== null) process.constrainedMemory = () => memoryBytes;

let stallMs = 0;
let tickCpuMs = 0;

function tick(): void {
  const cpuMs = threadCpuMs();
  stallMs = Math.max(stallMs, cpuMs - tickCpuMs);
  tickCpuMs = cpuMs;
}

const procNumber = (file: string, name: string): number =>
  Number(new RegExp(`${name}:\\s+(\\d+)`).exec(readFileSync(`/proc/self/${file}`, 'latin1'))![1]);

function read(): Reading {
  tick();
  const { system, user } = process.cpuUsage();
  globalThis.gc!();
  const { external, heapUsed } = process.memoryUsage();
  const reading = {
    heapBytes: heapUsed,
    externalBytes: external,
    peakRssBytes: 1024 * procNumber('status', 'VmHWM'),
    descriptors: readdirSync('/proc/self/fd').length,
    cpuMs: (system + user) / 1000,
    readBytes: procNumber('io', 'rchar'),
    stallMs,
  };
  // The forced collection is not the broker's stall.
  tick();
  stallMs = 0;
  return reading;
}

setInterval(tick, TICK_MS).unref();
createServer((socket) => socket.end(JSON.stringify(read())))
  .listen(port, '127.0.0.1')
  .unref();
