/**
 * Loaded into the broker of the soak test before its own code (`--require`, with --expose-gc): reports the
 * cost of the process to its parent over the IPC channel. `reset` starts a new measurement, `look` reads
 * without side effects, `settle` collects garbage first.
 */
import { readFileSync } from 'node:fs';
import { constants, createHistogram, PerformanceObserver, type RecordableHistogram } from 'node:perf_hooks';
import { threadCpuMs } from './thread-cpu';

export type ProbeRequest = 'reset' | 'look' | 'settle';

/** Present memory; the other values since `reset`, without the time in `settle`. */
export interface ProbeReading {
  readonly rssBytes: number;
  /** The part of it that is file pages: loaded code of the program and its libraries. */
  readonly rssFileBytes: number;
  readonly heapUsedBytes: number;
  readonly externalBytes: number;
  readonly arrayBuffersBytes: number;
  readonly elapsedMs: number;
  readonly cpuMs: number;
  readonly gcMs: number;
  readonly loopDelayCount: number;
  /** Delay of timers by the event loop. */
  readonly loopDelayMs: {
    readonly p50: number;
    readonly p99: number;
    readonly p999: number;
    readonly max: number;
  };
  /**
   * Part of such a delay in which the thread of the event loop ran, as an idle machine would
   * show it. p99.9, and the maximum.
   */
  readonly ownDelayP999Ms: number;
  readonly ownDelayMaxMs: number;
}

const TICK_MS = 10;
/**
 * After a collection it takes a moment until weak references are cleared, files closed and pages returned.
 */
const REST_MS = 300;

const collect = (globalThis as { gc?: () => void }).gc!;
/** Delay of ticks. Nanoseconds. */
let late: RecordableHistogram = createHistogram();
/** The part of it in which this thread ran. Nanoseconds. */
let own: RecordableHistogram = createHistogram();
let isWatching = true;
let tickAtMs = performance.now();
let tickCpuMs = threadCpuMs();
let gcMs = 0;
let elapsedMs = 0;
let cpuMs = 0;
let segmentStartMs = performance.now();
let segmentCpu = process.cpuUsage();

new PerformanceObserver((list) => {
  for (const entry of list.getEntries()) {
    const { duration, detail } = entry as typeof entry & { readonly detail?: { readonly flags?: number } };
    const isForced = ((detail?.flags ?? 0) & constants.NODE_PERFORMANCE_GC_FLAGS_FORCED) !== 0;
    if (!isForced) gcMs += duration;
  }
}).observe({ entryTypes: ['gc'] });

setInterval(() => {
  const nowMs = performance.now();
  const nowCpuMs = threadCpuMs();
  if (isWatching) {
    const lateMs = nowMs - tickAtMs - TICK_MS;
    record(late, lateMs);
    record(own, Math.min(lateMs, nowCpuMs - tickCpuMs));
  }
  tickAtMs = nowMs;
  tickCpuMs = nowCpuMs;
}, TICK_MS).unref();

function record(histogram: RecordableHistogram, ms: number): void {
  histogram.record(Math.max(1, Math.round(ms * 1e6)));
}

function beginSegment(): void {
  isWatching = true;
  tickAtMs = segmentStartMs = performance.now();
  segmentCpu = process.cpuUsage();
  tickCpuMs = threadCpuMs();
}

function endSegment(): void {
  isWatching = false;
  elapsedMs += performance.now() - segmentStartMs;
  const { user, system } = process.cpuUsage(segmentCpu);
  cpuMs += (user + system) / 1000;
}

const rest = (): Promise<void> => new Promise((over) => setTimeout(over, REST_MS));

async function settle(): Promise<ProbeReading> {
  endSegment();
  collect();
  await rest();
  collect();
  await rest();
  const reading = read();
  beginSegment();
  return reading;
}

function look(): ProbeReading {
  endSegment();
  const reading = read();
  beginSegment();
  return reading;
}

function read(): ProbeReading {
  const { rss, heapUsed, external, arrayBuffers } = process.memoryUsage();
  const lateAtMs = (percent: number): number => (late.count === 0 ? 0 : late.percentile(percent) / 1e6);
  return {
    rssBytes: rss,
    rssFileBytes: 1024 * Number(/RssFile:\s+(\d+) kB/.exec(readFileSync('/proc/self/status', 'utf8'))![1]),
    heapUsedBytes: heapUsed,
    externalBytes: external,
    arrayBuffersBytes: arrayBuffers,
    elapsedMs,
    cpuMs,
    gcMs,
    loopDelayCount: late.count,
    loopDelayMs: {
      p50: lateAtMs(50),
      p99: lateAtMs(99),
      p999: lateAtMs(99.9),
      max: lateAtMs(100),
    },
    ownDelayP999Ms: own.count === 0 ? 0 : own.percentile(99.9) / 1e6,
    ownDelayMaxMs: own.count === 0 ? 0 : own.max / 1e6,
  };
}

process.on('message', (request: ProbeRequest) => {
  if (request === 'reset') {
    late = createHistogram();
    own = createHistogram();
    [gcMs, elapsedMs, cpuMs] = [0, 0, 0];
    beginSegment();
    return;
  }
  if (request === 'look') process.send!(look());
  else void settle().then((reading) => process.send!(reading));
});
// The channel must not keep the broker alive.
process.channel!.unref();
