/** Metrics of the Node process, with the names of prom-client. */
import {
  constants,
  type ELDHistogram,
  monitorEventLoopDelay,
  PerformanceObserver,
  performance,
} from 'node:perf_hooks';
import { type Family, single } from './exposition';

const gcKinds: Readonly<Record<number, string>> = {
  [constants.NODE_PERFORMANCE_GC_MAJOR]: 'major',
  [constants.NODE_PERFORMANCE_GC_MINOR]: 'minor',
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: 'incremental',
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: 'weakcb',
};

/** Precision of the measured delay. A finer one would wake an idle process more often. */
const DELAY_RESOLUTION_MS = 20;

/**
 * Measures the event loop and the garbage collector. This costs a timer, so it starts with the first scrape;
 * earlier time is not counted. `stop` ends it.
 */
export class ProcessWatch {
  #delay: ELDHistogram | null = null;
  #utilization = performance.eventLoopUtilization();
  readonly #gc = new Map<string, { count: number; seconds: number }>();
  readonly #observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { duration, detail } = entry as typeof entry & { readonly detail?: { readonly kind?: number } };
      const kind = gcKinds[detail?.kind ?? -1] ?? 'other';
      const sum = this.#gc.get(kind) ?? { count: 0, seconds: 0 };
      this.#gc.set(kind, { count: sum.count + 1, seconds: sum.seconds + duration / 1000 });
    }
  });

  /** Current metrics. The event loop delay covers the time since the last call. */
  *families(): Generator<Family> {
    if (this.#delay === null) {
      this.#delay = monitorEventLoopDelay({ resolution: DELAY_RESOLUTION_MS });
      this.#delay.enable();
      this.#observer.observe({ entryTypes: ['gc'] });
    }
    yield* memoryAndCpu();
    yield* loopFamilies(this.#delay);
    const utilization = performance.eventLoopUtilization();
    const { utilization: busy } = performance.eventLoopUtilization(utilization, this.#utilization);
    this.#utilization = utilization;
    yield single(
      'kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_total',
      'counter',
      'Nanoseconds in which the event loop was idle',
      Math.round(utilization.idle * 1e6),
    );
    for (const name of IDLE_NAMES) {
      yield single(name, 'gauge', 'Share of time in which the event loop was idle, from 0 to 1', 1 - busy);
    }
    yield {
      name: 'nodejs_gc_duration_seconds_sum',
      help: 'Time in garbage collection, by kind',
      type: 'counter',
      samples: [...this.#gc].map(([kind, { seconds }]) => ({ labels: { kind }, value: seconds })),
    };
    yield {
      name: 'nodejs_gc_duration_seconds_count',
      help: 'Garbage collections, by kind',
      type: 'counter',
      samples: [...this.#gc].map(([kind, { count }]) => ({ labels: { kind }, value: count })),
    };
  }

  stop(): void {
    this.#delay?.disable();
    this.#delay = null;
    this.#observer.disconnect();
  }
}

/**
 * Kafka has separate threads for the network and for requests. Here one event loop does both, so both numbers
 * are equal. Each has two spellings: the JMX exporter's own, and that of Confluent's monitoring stacks.
 */
const IDLE_NAMES: readonly string[] = [
  'kafka_network_socketserver_networkprocessoravgidle_percent',
  'kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent',
  'kafka_network_socketserver_networkprocessoravgidlepercent',
  'kafka_server_kafkarequesthandlerpool_requesthandleravgidlepercent_oneminuterate',
];

/** Since the last call. */
function* loopFamilies(delay: ELDHistogram): Generator<Family> {
  const hasSeen = delay.max > 0;
  // The histogram has the time between two ticks; the delay is the part above the resolution.
  const late = (nanoseconds: number): number =>
    hasSeen ? Math.max(0, nanoseconds / 1e9 - DELAY_RESOLUTION_MS / 1000) : 0;
  const name = 'nodejs_eventloop_lag_';
  const help = 'delay of the event loop since the last scrape';
  yield single(`${name}mean_seconds`, 'gauge', `Mean ${help}`, late(delay.mean));
  yield single(`${name}max_seconds`, 'gauge', `Longest ${help}`, late(delay.max));
  for (const percent of [50, 90, 99]) {
    const value = late(delay.percentile(percent));
    yield single(`${name}p${percent}_seconds`, 'gauge', `${percent}th percentile of the ${help}`, value);
  }
  delay.reset();
}

function* memoryAndCpu(): Generator<Family> {
  const { rss, heapTotal, heapUsed, external, arrayBuffers } = process.memoryUsage();
  const { user, system } = process.cpuUsage();
  yield single('process_resident_memory_bytes', 'gauge', 'Resident memory', rss);
  yield single(
    'process_cpu_seconds_total',
    'counter',
    'CPU time, user and system together',
    (user + system) / 1e6,
  );
  yield single('process_cpu_user_seconds_total', 'counter', 'CPU time in user mode', user / 1e6);
  yield single('process_cpu_system_seconds_total', 'counter', 'CPU time in system mode', system / 1e6);
  const startedSeconds = performance.timeOrigin / 1000;
  yield single('process_start_time_seconds', 'gauge', 'Start of the process, as a Unix time', startedSeconds);
  yield single('nodejs_heap_size_total_bytes', 'gauge', 'Size of the JavaScript heap', heapTotal);
  yield single('nodejs_heap_size_used_bytes', 'gauge', 'JavaScript heap in use', heapUsed);
  yield single('nodejs_external_memory_bytes', 'gauge', 'Memory outside the heap', external);
  yield single(
    'nodejs_array_buffers_bytes',
    'gauge',
    'Memory of buffers, included in the external memory',
    arrayBuffers,
  );
  yield {
    name: 'nodejs_version_info',
    help: 'Version of Node',
    type: 'gauge',
    samples: [{ labels: { version: process.version }, value: 1 }],
  };
}
