import type { Frame } from '../../protocol';
import type { RequestStages } from '../telemetry/counters';
import type { StartedRequest } from './dispatch';

/** One request, from its frame until its response is handed to the stream. */
export interface Slot extends RequestStages {
  /** null for the slot that closes the connection, and once the response is ready. */
  frame: Frame | null;
  readonly arrivedMs: number;
  /** -1 until the request has started. */
  apiKey: number;
  /** null until the request has started. */
  request: StartedRequest | null;
  /** null until the response is ready; empty if none is sent (acks 0). */
  buffers: readonly Uint8Array[] | null;
  /** Approximate memory of the response. */
  responseSizeBytes: number;
  closesAfter: boolean;
  startedUs: number;
  handledUs: number;
  readyUs: number;
  sentUs: number;
}

export const slotOf = (frame: Frame | null, arrivedMs: number): Slot => ({
  frame,
  arrivedMs,
  apiKey: -1,
  request: null,
  buffers: null,
  responseSizeBytes: 0,
  closesAfter: false,
  startedUs: 0,
  handledUs: 0,
  readyUs: 0,
  sentUs: 0,
});

/** Time since the request arrived. An integer, for which V8 makes no object; it overflows after half an hour. */
export const elapsedUs = ({ arrivedMs }: Slot, nowMs: number): number => ((nowMs - arrivedMs) * 1000) | 0;
