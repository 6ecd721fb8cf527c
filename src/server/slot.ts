import { type Frame, peekApi } from '../../protocol';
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
  /** The request's `sent`, which is needed for longer than the request. */
  sent: (() => void) | undefined;
  /** Belongs to `SlotQueue`. */
  next: Slot | null;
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
  sent: undefined,
  next: null,
  startedUs: 0,
  handledUs: 0,
  readyUs: 0,
  sentUs: 0,
});

/** The API key of a request that has not started; -1 if its frame is too short. */
export const apiKeyOf = ({ frame }: Slot): number =>
  frame!.buffer.length >= 4 ? peekApi(frame!.buffer).apiKey : -1;

/** Time since the request arrived. An integer, for which V8 makes no object; it overflows after half an hour. */
export const elapsedUs = ({ arrivedMs }: Slot, nowMs: number): number => ((nowMs - arrivedMs) * 1000) | 0;

/**
 * Slots in the order of their requests; each is in at most one queue. Most connections have one request at a time, and
 * an array would allocate and free its memory for each of them.
 */
export class SlotQueue {
  first: Slot | null = null;
  #last: Slot | null = null;

  push(slot: Slot): void {
    if (this.#last === null) this.first = slot;
    else this.#last.next = slot;
    this.#last = slot;
  }

  unshift(slot: Slot): void {
    slot.next = this.first;
    this.first = slot;
    this.#last ??= slot;
  }

  /** Removes the slots up to and including `last`. They stay linked to each other. */
  removeThrough(last: Slot): void {
    this.first = last.next;
    last.next = null;
    if (this.first === null) this.#last = null;
  }

  toArray(): Slot[] {
    const slots: Slot[] = [];
    for (let slot = this.first; slot !== null; slot = slot.next) slots.push(slot);
    return slots;
  }
}
