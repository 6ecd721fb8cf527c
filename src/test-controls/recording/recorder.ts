/** Records the requests of clients and the outcome of each. */
import { apiByKey } from '../../../protocol';
import type { Handler } from '../../handlers/common/handler';
import type { Logger } from '../../telemetry/logger';
import { isControlRequest, isForwarded } from '../common/control-client';
import { respondedBy } from '../common/responses';
import { type Line, misroutedPartitions, responseInfo } from './lines';
import { type JsonObject, toJson } from './readable';
import { withoutSecrets } from './secrets';

/** Limit on the text of a recording, which is kept in memory. */
const LENGTH_MAX = 64 * 1024 * 1024;

/** Requests that each client sends for its own connection: ApiVersions, SaslHandshake, SaslAuthenticate. */
const ofConnections: ReadonlySet<number> = new Set([17, 18, 36]);

export class Recorder {
  readonly #elapsedMs: () => number;
  readonly #lengthMax: number;
  #lines: string[] | null = null;
  #length = 0;
  #startMs = 0;
  #requestCount = 0;

  constructor(elapsedMs: () => number, lengthMax = LENGTH_MAX) {
    this.#elapsedMs = elapsedMs;
    this.#lengthMax = lengthMax;
  }

  get isOn(): boolean {
    return this.#lines !== null && this.#length <= this.#lengthMax;
  }

  /** Also at its limit, a recording waits for `take`. */
  get hasStarted(): boolean {
    return this.#lines !== null;
  }

  /** Discards an earlier recording. */
  start(): void {
    this.#lines = [];
    this.#length = 0;
    this.#requestCount = 0;
    this.#startMs = this.#elapsedMs();
  }

  /** Ends the recording and returns it; null if none was started. */
  take(): readonly Line[] | null {
    const lines = this.#lines?.map((line) => JSON.parse(line) as Line) ?? null;
    this.#lines = null;
    return lines;
  }

  handler(real: Handler): Handler {
    if (ofConnections.has(real.apiKey)) return real;
    return {
      ...real,
      handle: (body, context) => {
        if (!this.isOn || isControlRequest(context) || isForwarded(context))
          return real.handle(body, context);
        const request = ++this.#requestCount;
        const { broker, connection, header } = context;
        const api = apiByKey(real.apiKey)!.name;
        // The frame is gone when the request is done.
        const json = toJson(body) as JsonObject;
        const redacted = withoutSecrets(api, json);
        this.#add(broker.logger, {
          ms: this.#now(),
          request,
          node: broker.nodeId,
          connection: connection.id,
          client: header.clientId,
          api,
          version: header.apiVersion,
          ...(redacted === null ? { body: json } : { body: redacted, redacted: true }),
        });
        return respondedBy(real.handle(body, context), (response) => {
          const misrouted = api === 'Produce' ? misroutedPartitions(response) : [];
          const info = { ...responseInfo(response), ...(misrouted.length > 0 && { misrouted }) };
          this.#add(broker.logger, { ms: this.#now(), answer: request, ...info });
          return response;
        });
      },
    };
  }

  #now(): number {
    return Math.round(this.#elapsedMs() - this.#startMs);
  }

  #add(logger: Logger, line: Line): void {
    if (!this.isOn) return;
    const text = JSON.stringify(line);
    this.#length += text.length;
    this.#lines!.push(text);
    if (this.isOn) return;
    const truncated = `The recording reached its limit of ${this.#lengthMax} characters; later requests are missing`;
    this.#lines!.push(JSON.stringify({ ms: line.ms, truncated } satisfies Line));
    logger.warn(truncated);
  }
}
