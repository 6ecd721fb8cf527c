/** The results of a soak test as a table with verdicts. */
import { figure } from '../bench/figure';
import { type CheckResult, plain, type Rendered, renderResults } from '../bench/verdicts';
import { fitLine } from './fit';
import type { ProbeReading } from './probe';

export interface Sample extends ProbeReading {
  /** Acknowledged records so far. */
  readonly records: number;
}

export interface SoakResult {
  readonly minutes: number;
  readonly records: number;
  /** Taken under load; the first one at the end of the warm-up. */
  readonly samples: readonly Sample[];
  readonly violations: readonly string[];
  /** Records read again after the kill at the end. */
  readonly recheckedRecords: number;
  readonly topics: number;
  readonly groups: number;
  readonly commits: number;
  readonly configs: number;
  readonly trims: number;
  readonly members: { readonly rebalances: number; readonly commits: number; readonly departures: number };
}

const RECORDS_PER_SLOPE = 10_000_000;
const SLOPE_MB_MAX = 1;
/** In multiples of the control time. */
const LOOP_DELAY_RATIO_MAX = 30;
/** Fewer samples do not determine p99.9. */
const LOOP_DELAY_COUNT_MIN = 10_000;

export function renderSoak(result: SoakResult, controlMs: number): Rendered {
  return renderResults([
    ...loadRows(result),
    ...costRows(result.samples, LOOP_DELAY_RATIO_MAX * controlMs),
    promiseRow(result),
  ]);
}

function loadRows(result: SoakResult): readonly CheckResult[] {
  const { minutes, records, members, topics, groups, commits, configs, trims } = result;
  return [
    plain(
      `records written and read in ${figure(minutes)} minutes; per second`,
      `${figure(records)}, ${figure(records / minutes / 60)}`,
    ),
    plain(
      'long-lived group: departures, assignments, commits',
      `${figure(members.departures)}, ${figure(members.rebalances)}, ${figure(members.commits)}`,
    ),
    plain(
      'short-lived topics, short-lived groups, other commits',
      `${figure(topics)}, ${figure(groups)}, ${figure(commits)}`,
    ),
    plain('config changes, DeleteRecords requests', `${figure(configs)}, ${figure(trims)}`),
  ];
}

function costRows(samples: readonly Sample[], delayMsMax: number): readonly CheckResult[] {
  const [first, last] = [samples[0], samples.at(-1)];
  if (first === undefined || last === undefined || samples.length < 3) return [];
  const slope = (value: (sample: Sample) => number): string => {
    const { slope: mb, standardError } = slopeMb(samples, value);
    return `${mb.toFixed(2)} ± ${standardError.toFixed(2)} MB`;
  };
  const tenth = Math.ceil(samples.length / 10);
  const isLong = last.records - first.records >= RECORDS_PER_SLOPE;
  const { p50, p99, p999, max } = last.loopDelayMs;
  const share = (partMs: number): string => `${figure((100 * partMs) / last.elapsedMs)} %`;
  return [
    plain(
      'mean RSS in the first and in the last tenth of the run',
      `${figure(meanRssMb(samples.slice(0, tenth)))} MB, ${figure(meanRssMb(samples.slice(-tenth)))} MB`,
    ),
    plain(
      'growth of RSS per 10 million records',
      slope(({ rssBytes }) => rssBytes),
    ),
    {
      what: 'growth of RSS without mapped files',
      value: slope(ownBytes),
      bound: `≤ ${SLOPE_MB_MAX} MB`,
      isMet: isLong ? slopeMb(samples, ownBytes).slope <= SLOPE_MB_MAX : null,
    },
    plain(
      'growth of the heap, of buffers',
      `${slope(({ heapUsedBytes }) => heapUsedBytes)}, ${slope(({ externalBytes }) => externalBytes)}`,
    ),
    {
      what: "event loop delay caused by the broker's own work, p99.9",
      value: `${figure(last.ownDelayP999Ms)} ms`,
      bound: `≤ ${figure(delayMsMax)} ms`,
      isMet: last.loopDelayCount >= LOOP_DELAY_COUNT_MIN ? last.ownDelayP999Ms <= delayMsMax : null,
    },
    plain('event loop delay, p99.9', `${figure(p999)} ms`),
    plain('event loop delay, p50, p99, longest', `${figure(p50)} ms, ${figure(p99)} ms, ${figure(max)} ms`),
    plain('share of one core: garbage collection, whole broker', `${share(last.gcMs)}, ${share(last.cpuMs)}`),
  ];
}

const meanRssMb = (samples: readonly Sample[]): number =>
  samples.reduce((sum, { rssBytes }) => sum + rssBytes, 0) / samples.length / 1e6;

/** Without file pages, which the system reclaims under memory pressure: that would hide a leak. */
const ownBytes = ({ rssBytes, rssFileBytes }: Sample): number => rssBytes - rssFileBytes;

function slopeMb(samples: readonly Sample[], value: (sample: Sample) => number) {
  return fitLine(samples.map((sample) => [sample.records / RECORDS_PER_SLOPE, value(sample) / 1e6]));
}

function promiseRow({ violations, recheckedRecords }: SoakResult): CheckResult {
  return {
    what: `violated guarantees; records verified after \`kill -9\``,
    value: `${violations.length}; ${figure(recheckedRecords)}`,
    bound: '0',
    isMet: violations.length === 0,
  };
}
