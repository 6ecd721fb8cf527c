/** What a request uses of its client's quotas, once it is answered. */
import type { Frame } from '../../protocol';
import { quotaClient } from '../handlers/quota-client';
import type { ClientQuotas } from '../quotas/client-quotas';
import type { RequestStages } from '../telemetry/counters';
import type { StartedRequest } from './dispatch';

const PRODUCE_KEY = 0;
/** Requests of brokers. */
const WRITE_TXN_MARKERS_KEY = 27;
/** Of one processor for a second. */
const US_PER_PERCENT = 10_000;

export interface Work extends Pick<RequestStages, 'handledUs' | 'startedUs'> {
  readonly frame: Frame | null;
  readonly request: StartedRequest | null;
}

/** Returns how long the client has to wait, in milliseconds, including what the handler has decided. */
export function charge(
  quotas: ClientQuotas,
  { frame, handledUs, request, startedUs }: Work,
  response: unknown,
  nowMs: number,
): number {
  const { api, context } = request!;
  const client = quotaClient(context);
  if (client === null || response === 'close' || api.key === WRITE_TXN_MARKERS_KEY) return 0;
  const ofHandler = (response as { readonly throttleTimeMs?: number } | null)?.throttleTimeMs ?? 0;
  const ofBytes = api.key === PRODUCE_KEY ? quotas.produce.take(client, frame!.buffer.length, nowMs) : 0;
  // As in Kafka, a client that wants no answer pays for bytes only.
  const percent = Math.max(0, handledUs - startedUs) / US_PER_PERCENT;
  const ofTime = response === null ? 0 : quotas.request.take(client, percent, nowMs);
  return Math.max(ofHandler, ofBytes, ofTime);
}
