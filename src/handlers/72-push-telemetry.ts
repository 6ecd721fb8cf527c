import {
  decodeClientMetrics,
  ErrorCode,
  type InputOf,
  type PushTelemetryRequest,
  type PushTelemetryResponse,
  zeroUuid,
} from '../../protocol';
import type { CompressionCode } from '../../protocol/batch';
import { METADATA_TOPIC_ID } from '../metadata/topic-names';
import { reportingClient, wantedFrom } from './client-metrics';
import type { Handler } from './handler';

type Response = InputOf<typeof PushTelemetryResponse>;

/**
 * PushTelemetry: v0.
 *
 * Behaviour: takes the metrics of a client, which then appear in `/metrics` of this broker. Refuses a report
 * that comes too early, of another subscription, too large also when decompressed, or that cannot be read
 * (INVALID_RECORD: the client then reports no more).
 */
export const pushTelemetry: Handler<PushTelemetryRequest, Response> = {
  apiKey: 72,
  handle(request, context) {
    const { clientInstanceId, compressionType, metrics } = request;
    const { clientMetrics, config, host } = context.broker;
    if (clientInstanceId === zeroUuid || clientInstanceId === METADATA_TOPIC_ID)
      return { response: { errorCode: ErrorCode.INVALID_REQUEST } };
    const client = reportingClient(clientInstanceId, context);
    const sizeBytesMax = config.int('telemetry.max.bytes');
    const report = {
      subscriptionId: request.subscriptionId,
      isLast: request.terminating,
      compression: compressionType,
      sizeBytes: metrics.length,
    };
    const limits = { sizeBytesMax, nowMs: host.brokerTime.elapsedMs() };
    const errorCode = clientMetrics.admit(client, wantedFrom(client, context), report, limits);
    if (errorCode !== ErrorCode.NONE || metrics.length === 0) return { response: { errorCode } };
    const done = (errorAfter: ErrorCode): Response => {
      clientMetrics.failed(clientInstanceId, errorAfter);
      return { errorCode: errorAfter };
    };
    return {
      response: new Promise((fulfil) => {
        // The codec takes the memory; the frame is only lent.
        const own = Buffer.from(metrics);
        host.codecs.decompress(compressionType as CompressionCode, own, sizeBytesMax, (error, plain) => {
          if (error !== null) {
            const isTooLarge = (error as { readonly code?: unknown }).code === 'TOO_LARGE';
            return fulfil(done(isTooLarge ? ErrorCode.TELEMETRY_TOO_LARGE : ErrorCode.INVALID_RECORD));
          }
          try {
            clientMetrics.take(clientInstanceId, decodeClientMetrics(plain));
            fulfil(done(ErrorCode.NONE));
          } catch {
            fulfil(done(ErrorCode.INVALID_RECORD));
          }
        });
      }),
    };
  },
  refuse: (_request, errorCode) => ({ errorCode }),
};
