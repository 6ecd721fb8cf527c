/**
 * Metrics that clients report of themselves (KIP-714): which client reports what and how often, and what each has
 * reported last. Decides without I/O; time comes by argument.
 */
import { type ClientMetric, ErrorCode } from '../../../protocol';
import { CompressionCode, crc32c } from '../../../protocol/batch';

/** As a subscription can match it. */
export interface ReportingClient {
  readonly instanceId: string;
  readonly connectionId: number;
  readonly properties: ReadonlyMap<string, string>;
}

/** What all subscriptions that match a client ask of it. */
export interface Wanted {
  /** Beginnings of names; `*` for all. */
  readonly metrics: readonly string[];
  readonly intervalMs: number;
}

export interface Report {
  readonly subscriptionId: number;
  readonly isLast: boolean;
  readonly compression: number;
  readonly sizeBytes: number;
}

interface Instance {
  readonly client: ReportingClient;
  readonly wanted: Wanted;
  readonly subscriptionId: number;
  askedAtMs: number;
  reportedAtMs: number;
  heardAtMs: number;
  hasEnded: boolean;
  lastError: ErrorCode;
  readonly series: Map<string, ClientMetric>;
}

export interface Series {
  readonly client: ReportingClient;
  readonly metric: ClientMetric;
}

export interface ClientMetricsLimits {
  readonly clients: number;
  /** Of all clients together. The client that was silent for the longest time goes first. */
  readonly series: number;
}

const SILENCE_MS_MIN = 60_000;

export class ClientMetrics {
  /** The one heard last stands last. */
  readonly #instances = new Map<string, Instance>();
  #seriesCount = 0;
  readonly #limits: ClientMetricsLimits;

  constructor(limits: ClientMetricsLimits = { clients: 16_384, series: 200_000 }) {
    this.#limits = limits;
  }

  /** The subscription of a client that asks for it, or an error. */
  subscribe(
    client: ReportingClient,
    wanted: Wanted,
    nowMs: number,
  ): { readonly subscriptionId: number } | ErrorCode {
    const instance = this.#instance(client, wanted, nowMs);
    const latestMs = Math.max(instance.askedAtMs, instance.reportedAtMs);
    const isInTime = nowMs - latestMs >= wanted.intervalMs;
    const mayAskAgain =
      instance.lastError === ErrorCode.UNKNOWN_SUBSCRIPTION_ID ||
      instance.lastError === ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
    if (!isInTime && !mayAskAgain) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
    if (isInTime) instance.askedAtMs = nowMs;
    instance.lastError = ErrorCode.NONE;
    return { subscriptionId: instance.subscriptionId };
  }

  /** Whether a report may be taken. */
  admit(
    client: ReportingClient,
    wanted: Wanted,
    report: Report,
    limits: { sizeBytesMax: number; nowMs: number },
  ): ErrorCode {
    const instance = this.#instance(client, wanted, limits.nowMs);
    const errorCode = judge(instance, report, limits);
    instance.hasEnded = report.isLast;
    instance.lastError = errorCode;
    return errorCode;
  }

  /** Keeps the latest value of each metric. */
  take(instanceId: string, metrics: Iterable<ClientMetric>): void {
    const instance = this.#instances.get(instanceId);
    if (instance === undefined) return;
    const { series } = instance;
    for (const metric of metrics) {
      const key = JSON.stringify([metric.name, ...metric.attributes]);
      const before = series.get(key);
      if (before === undefined) this.#seriesCount++;
      const value = metric.isDelta ? metric.value + (before?.value ?? 0) : metric.value;
      series.set(key, { ...metric, value });
    }
    for (const oldest of this.#instances.values()) {
      if (this.#seriesCount <= this.#limits.series) break;
      this.#forget(oldest);
    }
  }

  /** The report could not be read. */
  failed(instanceId: string, errorCode: ErrorCode): void {
    const instance = this.#instances.get(instanceId);
    if (instance !== undefined) instance.lastError = errorCode;
  }

  /** What clients that still report have told. */
  *series(nowMs: number): Generator<Series> {
    this.#forgetSilent(nowMs);
    for (const { client, series } of this.#instances.values())
      for (const metric of series.values()) yield { client, metric };
  }

  #instance(client: ReportingClient, wanted: Wanted, nowMs: number): Instance {
    const { instanceId } = client;
    const subscriptionId = subscriptionIdOf(client, wanted);
    const known = this.#instances.get(instanceId);
    if (known !== undefined) this.#instances.delete(instanceId);
    // With another subscription, or on another connection, a client begins anew.
    const isSame =
      known?.subscriptionId === subscriptionId && known.client.connectionId === client.connectionId;
    const instance: Instance = isSame
      ? known
      : {
          client,
          wanted,
          subscriptionId,
          hasEnded: false,
          lastError: ErrorCode.NONE,
          heardAtMs: nowMs,
          askedAtMs: Number.NEGATIVE_INFINITY,
          reportedAtMs: Number.NEGATIVE_INFINITY,
          series: known?.series ?? new Map(),
        };
    instance.heardAtMs = nowMs;
    this.#instances.set(instanceId, instance);
    this.#forgetSilent(nowMs);
    return instance;
  }

  #forgetSilent(nowMs: number): void {
    for (const instance of this.#instances.values()) {
      const silenceMsMax = Math.max(SILENCE_MS_MIN, 3 * instance.wanted.intervalMs);
      const isSilent = nowMs - instance.heardAtMs > silenceMsMax;
      if (!isSilent && this.#instances.size <= this.#limits.clients) return;
      this.#forget(instance);
    }
  }

  #forget({ client, series }: Instance): void {
    this.#seriesCount -= series.size;
    this.#instances.delete(client.instanceId);
  }
}

function judge(
  instance: Instance,
  { compression, isLast, sizeBytes, subscriptionId }: Report,
  { nowMs, sizeBytesMax }: { readonly nowMs: number; readonly sizeBytesMax: number },
): ErrorCode {
  const { askedAtMs, reportedAtMs, wanted } = instance;
  if (instance.hasEnded) return ErrorCode.INVALID_REQUEST;
  // The first report after a subscription comes after a random part of the interval.
  const isInTime = askedAtMs > reportedAtMs || nowMs - Math.max(askedAtMs, reportedAtMs) >= wanted.intervalMs;
  if (isInTime) instance.reportedAtMs = nowMs;
  else if (!isLast) return ErrorCode.THROTTLING_QUOTA_EXCEEDED;
  if (subscriptionId !== instance.subscriptionId) return ErrorCode.UNKNOWN_SUBSCRIPTION_ID;
  if (!compressionCodes.includes(compression)) return ErrorCode.UNSUPPORTED_COMPRESSION_TYPE;
  return sizeBytes > sizeBytesMax ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.NONE;
}

const compressionCodes: readonly number[] = Object.values(CompressionCode);

/** The same for the same wishes to the same client. */
function subscriptionIdOf({ instanceId }: ReportingClient, { intervalMs, metrics }: Wanted): number {
  return crc32c(Buffer.from(JSON.stringify([instanceId, intervalMs, ...metrics]))) | 0;
}
