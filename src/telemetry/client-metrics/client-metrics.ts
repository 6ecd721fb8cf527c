/**
 * Client telemetry (KIP-714): which metrics each client pushes, how often, and their latest values. Does no
 * I/O; the time is an argument.
 */
import { type ClientMetric, ErrorCode } from '../../../protocol';
import { CompressionCode, crc32c } from '../../../protocol/batch';
import { type Label, labelsOf, metricName } from './names';

/** The client attributes that a subscription can match. */
export interface ReportingClient {
  readonly instanceId: string;
  readonly connectionId: number;
  readonly properties: ReadonlyMap<string, string>;
}

/** The combination of all subscriptions that match a client. */
export interface Wanted {
  /** Prefixes of names; `*` for all. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
}

export interface Report {
  readonly subscriptionId: number;
  readonly isLast: boolean;
  readonly compression: number;
  readonly sizeBytes: number;
}

/** The latest value of one metric with one set of labels. Names are valid in Prometheus. */
export interface Series {
  readonly name: string;
  readonly kind: ClientMetric['kind'];
  readonly value: number;
  /** Name and labels as JSON, which takes far less memory than their objects. */
  readonly key: string;
}

export const labelsOfSeries = ({ key }: Series): Label[] => JSON.parse(key)[1];

export interface ClientSeries {
  readonly instanceId: string;
  /** Truncated if long, because it is a label of every series. */
  readonly clientId: string;
  readonly heardAtMs: number;
  readonly series: ReadonlyMap<string, Series>;
}

interface Instance extends ClientSeries {
  readonly connectionId: number;
  readonly intervalMs: number;
  readonly subscriptionId: number;
  requestedAtMs: number;
  reportedAtMs: number;
  heardAtMs: number;
  hasEnded: boolean;
  lastError: ErrorCode;
  /** Least recently reported first. */
  readonly series: Map<string, Series>;
  /** Estimated memory of the instance and its series. */
  sizeBytes: number;
}

export interface ClientMetricsLimits {
  /** Above this size, a client's least recently reported series are dropped. */
  readonly clientSizeBytesMax: number;
  /** Above this size, the least recently active clients are dropped. */
  readonly sizeBytesMax: number;
}

const SILENCE_MS_MIN = 60_000;
const CLIENT_ID_LENGTH_MAX = 256;
/** Maximum length of a name with its labels. */
const SERIES_LENGTH_MAX = 4_096;

/** Estimates of memory. A character may take two bytes. */
const INSTANCE_SIZE_BYTES = 2_048;
const SERIES_OVERHEAD_BYTES = 256;
const sizeOf = ({ key, name }: Series): number => SERIES_OVERHEAD_BYTES + 2 * (key.length + name.length);

export class ClientMetrics {
  /** Number of reports that were partly dropped because of a limit. */
  truncatedCount = 0;
  /** Least recently active first. */
  readonly #instances = new Map<string, Instance>();
  #sizeBytes = 0;
  readonly #limits: ClientMetricsLimits;

  constructor(limits: ClientMetricsLimits) {
    const { clientSizeBytesMax, sizeBytesMax } = limits;
    this.#limits = { clientSizeBytesMax: Math.min(clientSizeBytesMax, sizeBytesMax), sizeBytesMax };
  }

  /** Approximate memory of all clients and their series. */
  get sizeBytes(): number {
    return this.#sizeBytes;
  }

  /** Returns the client's subscription, or an error. */
  subscribe(
    client: ReportingClient,
    wanted: Wanted,
    nowMs: number,
  ): { readonly subscriptionId: number } | ErrorCode {
    const instance = this.#instance(client, wanted, nowMs);
    const latestMs = Math.max(instance.requestedAtMs, instance.reportedAtMs);
    const isInTime = nowMs - latestMs >= wanted.intervalMs;
    const mayRequestAgain =
      instance.lastError === ErrorCode.UNKNOWN_SUBSCRIPTION_ID ||
      instance.lastError === ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    if (!isInTime && !mayRequestAgain) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    if (isInTime) instance.requestedAtMs = nowMs;
    instance.lastError = ErrorCode.NONE;
    return { subscriptionId: instance.subscriptionId };
  }

  /** Checks whether a report may be accepted. */
  admit(
    client: ReportingClient,
    wanted: Wanted,
    report: Report,
    limits: { sizeBytesMax: number; nowMs: number },
  ): ErrorCode {
    const instance = this.#instance(client, wanted, limits.nowMs);
    const errorCode = checkReport(instance, report, limits);
    instance.hasEnded = report.isLast;
    instance.lastError = errorCode;
    return errorCode;
  }

  /**
   * Keeps the latest value of each series. It stops reading `metrics` at the limit of a client, which also bounds the
   * time that one report takes.
   */
  take(instanceId: string, metrics: Iterable<ClientMetric>): void {
    const instance = this.#instances.get(instanceId);
    if (instance === undefined) return;
    const { clientSizeBytesMax } = this.#limits;
    let leftBytes = clientSizeBytesMax - INSTANCE_SIZE_BYTES;
    let isTruncated = false;
    try {
      for (const metric of metrics) {
        const length = lengthOf(metric);
        leftBytes -= SERIES_OVERHEAD_BYTES + 2 * (length + metric.name.length);
        isTruncated ||= leftBytes < 0 || length > SERIES_LENGTH_MAX;
        if (leftBytes < 0) break;
        if (length <= SERIES_LENGTH_MAX) this.#store(instance, metric);
      }
    } finally {
      for (const oldest of instance.series.values()) {
        if (instance.sizeBytes <= clientSizeBytesMax) break;
        this.#remove(instance, oldest);
        isTruncated = true;
      }
      if (isTruncated) this.truncatedCount++;
      this.#evict(instance.heardAtMs);
    }
  }

  /** The report could not be read. */
  failed(instanceId: string, errorCode: ErrorCode): void {
    const instance = this.#instances.get(instanceId);
    if (instance !== undefined) instance.lastError = errorCode;
  }

  /** The clients that still report, if they have any series. */
  clients(nowMs: number): ClientSeries[] {
    this.#evict(nowMs);
    return [...this.#instances.values()].filter((one) => one.series.size > 0 && !isSilent(one, nowMs));
  }

  #store(instance: Instance, metric: ClientMetric): void {
    const { isDelta, kind } = metric;
    const name = metricName(metric.name);
    const key = JSON.stringify([name, labelsOf(metric.attributes)]);
    const before = instance.series.get(key);
    if (before !== undefined) this.#remove(instance, before);
    const value = isDelta ? metric.value + (before?.value ?? 0) : metric.value;
    // Sums are shown as counters. One NaN would spoil every aggregate over the clients.
    if (name === '' || !Number.isFinite(value) || (kind === 'sum' && value < 0)) return;
    const series = { name, kind, value, key };
    instance.series.set(key, series);
    instance.sizeBytes += sizeOf(series);
    this.#sizeBytes += sizeOf(series);
  }

  #remove(instance: Instance, series: Series): void {
    instance.series.delete(series.key);
    instance.sizeBytes -= sizeOf(series);
    this.#sizeBytes -= sizeOf(series);
  }

  #instance(client: ReportingClient, wanted: Wanted, nowMs: number): Instance {
    const { connectionId, instanceId } = client;
    const subscriptionId = subscriptionIdOf(client, wanted);
    const known = this.#instances.get(instanceId);
    if (known !== undefined) this.#forget(known);
    // Another subscription may no longer ask for the series.
    const kept = known?.subscriptionId === subscriptionId ? known : undefined;
    // The protocol restarts on a new connection.
    const instance: Instance =
      kept?.connectionId === connectionId
        ? kept
        : {
            instanceId,
            // Copied, because a slice would keep the whole string in memory.
            clientId: Buffer.from(
              (client.properties.get('client_id') ?? '').slice(0, CLIENT_ID_LENGTH_MAX),
            ).toString(),
            connectionId,
            intervalMs: wanted.intervalMs,
            subscriptionId,
            hasEnded: false,
            lastError: ErrorCode.NONE,
            heardAtMs: nowMs,
            requestedAtMs: Number.NEGATIVE_INFINITY,
            reportedAtMs: Number.NEGATIVE_INFINITY,
            series: kept?.series ?? new Map(),
            sizeBytes: kept?.sizeBytes ?? INSTANCE_SIZE_BYTES,
          };
    instance.heardAtMs = nowMs;
    this.#instances.set(instanceId, instance);
    this.#sizeBytes += instance.sizeBytes;
    this.#evict(nowMs);
    return instance;
  }

  #evict(nowMs: number): void {
    for (const instance of this.#instances.values()) {
      if (!isSilent(instance, nowMs) && this.#sizeBytes <= this.#limits.sizeBytesMax) return;
      this.#forget(instance);
    }
  }

  #forget({ instanceId, sizeBytes }: Instance): void {
    this.#sizeBytes -= sizeBytes;
    this.#instances.delete(instanceId);
  }
}

const isSilent = ({ heardAtMs, intervalMs }: Instance, nowMs: number): boolean =>
  nowMs - heardAtMs > Math.max(SILENCE_MS_MIN, 3 * intervalMs);

/** Approximate length of the key of a series. */
function lengthOf({ attributes, name }: ClientMetric): number {
  let length = name.length + '["",[]]'.length;
  for (const [key, value] of attributes) length += key.length + value.length + '["",""],'.length;
  return length;
}

function checkReport(
  instance: Instance,
  { compression, isLast, sizeBytes, subscriptionId }: Report,
  { nowMs, sizeBytesMax }: { readonly nowMs: number; readonly sizeBytesMax: number },
): ErrorCode {
  const { requestedAtMs, intervalMs, reportedAtMs } = instance;
  if (instance.hasEnded) return ErrorCode.INVALID_REQUEST;
  // The first report after a subscription comes after a random part of the interval.
  const isInTime =
    requestedAtMs > reportedAtMs || nowMs - Math.max(requestedAtMs, reportedAtMs) >= intervalMs;
  if (isInTime) instance.reportedAtMs = nowMs;
  else if (!isLast) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
  if (subscriptionId !== instance.subscriptionId) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
  if (!compressionCodes.includes(compression)) return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
  return sizeBytes > sizeBytesMax ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
}

const compressionCodes: readonly number[] = Object.values(CompressionCode);

/** Changes whenever the client's effective subscription changes. */
function subscriptionIdOf({ instanceId }: ReportingClient, { intervalMs, metrics }: Wanted): number {
  return crc32c(Buffer.from(JSON.stringify([instanceId, intervalMs, ...metrics]))) | 0;
}
