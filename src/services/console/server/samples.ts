/** Short series of lag and throughput. They grow only while a page polls, so an unused console costs nothing. */
import type { KnownRoles } from '../../../client/cdc/connect-topics';
import type { StatusReport } from '../../../telemetry/reports';
import type { GroupDetail, Overview } from './api';

const SAMPLES_MAX = 150;
const SERIES_MAX = 500;
const INTERVAL_MS_MIN = 900;
/** After a longer pause a series starts again. */
const INTERVAL_MS_MAX = 300_000;

type Totals = StatusReport['totals'];

/** Compaction may remove a record, so its timestamp is read again after this time. */
const TIMESTAMP_LIFETIME_MS = 300_000;
const TIMESTAMPS_MAX = 50_000;

/** The timestamps of first unread records, for lists that one request cannot complete. `none`: no record is left. */
class Timestamps {
  /** Oldest first. */
  readonly #entries = new Map<string, { readonly timestampMs: number | 'none'; readonly readAtMs: number }>();
  #realMs = 0;

  expire(realMs: number): void {
    this.#realMs = realMs;
    for (const [key, { readAtMs }] of this.#entries) {
      if (realMs - readAtMs < TIMESTAMP_LIFETIME_MS && this.#entries.size <= TIMESTAMPS_MAX) return;
      this.#entries.delete(key);
    }
  }

  get(key: string): number | 'none' | undefined {
    return this.#entries.get(key)?.timestampMs;
  }

  set(key: string, timestampMs: number | 'none'): void {
    this.#entries.set(key, { timestampMs, readAtMs: this.#realMs });
  }
}

export class Samples {
  readonly timestamps = new Timestamps();
  readonly connectRoles: KnownRoles = new Map();
  /** Least recently used first. */
  readonly #lags = new Map<string, GroupDetail['trend']>();
  #throughput: NonNullable<Overview['throughput']> = [];
  #last: { readonly realMs: number; readonly reports: ReadonlyMap<number, StatusReport | null> } | null =
    null;

  /** Each principal has its own series, because it may see only some of a group's topics. */
  lag(principal: string, group: string, atMs: number, lag: number): GroupDetail['trend'] {
    const key = `${principal}\0${group}`;
    const series = (this.#lags.get(key) ?? []).filter((sample) => sample.atMs <= atMs).slice(1 - SAMPLES_MAX);
    if (atMs - (series.at(-1)?.atMs ?? 0) >= INTERVAL_MS_MIN) series.push({ atMs, lag });
    // The page shows the last sample as the current lag, and a frozen clock never adds one.
    else if (series.length > 0) series.push({ ...series.pop()!, lag });
    this.#lags.delete(key);
    this.#lags.set(key, series);
    if (this.#lags.size > SERIES_MAX) this.#lags.delete(this.#lags.keys().next().value!);
    return series;
  }

  /** Starts the series of a group again, for all principals. */
  forgetLag(group: string): void {
    for (const key of this.#lags.keys())
      if (key.slice(key.indexOf('\0') + 1) === group) this.#lags.delete(key);
  }

  /** @param realMs  Monotonic: rates are per real second, also when a test has moved the broker's clock. */
  throughput(
    atMs: number,
    realMs: number,
    reports: ReadonlyMap<number, StatusReport | null>,
  ): Overview['throughput'] {
    const last = this.#last;
    const elapsedMs = realMs - (last?.realMs ?? Number.NEGATIVE_INFINITY);
    if (elapsedMs >= 0 && elapsedMs < INTERVAL_MS_MIN) return this.#throughput;
    this.#last = { realMs, reports };
    const rate = (name: keyof Totals): number => {
      let sum = 0;
      for (const [nodeId, report] of reports) {
        const before = last!.reports.get(nodeId);
        if (report && before) sum += Math.max(0, report.totals[name] - before.totals[name]);
      }
      return Math.round((sum * 10_000) / elapsedMs) / 10;
    };
    if (elapsedMs < 0 || elapsedMs > INTERVAL_MS_MAX) this.#throughput = [];
    else {
      const sample = {
        atMs,
        bytesIn: rate('bytesIn'),
        bytesOut: rate('bytesOut'),
        recordsIn: rate('recordsIn'),
        requests: rate('requests'),
      };
      // The samples keep their real distances when a test freezes or moves the clock.
      const kept = this.#throughput.slice(1 - SAMPLES_MAX);
      const movedMs = atMs - Math.round(elapsedMs) - (kept.at(-1)?.atMs ?? 0);
      this.#throughput = [...kept.map((one) => ({ ...one, atMs: one.atMs + movedMs })), sample];
    }
    return this.#throughput;
  }
}
