/**
 * Finds out whether another broker has just crashed. Its links stay open until the operating system has removed the process,
 * so only a response proves that it is still there. See docs/internals/decisions/0039-old-producers.md.
 */
import { noBody, peerCall } from '../cluster/peer-message';
import type { Peers } from '../cluster/types';
import type { MonotonicClock } from '../host/host';
import { asIs, delayed } from './delayed';

/** Whether the receiver still runs. It responds at once. */
const isRunningCall = peerCall({
  name: 'old-producers.is-running',
  since: '0.8.0',
  request: noBody,
  response: noBody,
});

/** A broker that is silent for this long is not known to have crashed: it may only be slow. */
export const ROLL_CALL_MS_MAX = 250;
const RETRY_MS = 10;

type Done = (hasCrashed: boolean) => void;

export class RollCall {
  readonly #peers: Peers;
  readonly #clock: () => MonotonicClock;
  /** By the id of each broker that is being called: those who have asked since, and share the next call. */
  readonly #waiting = new Map<number, Done[]>();

  constructor(peers: Peers, clock: () => MonotonicClock) {
    this.#peers = peers;
    this.#clock = clock;
    isRunningCall.handle(peers, (_request, respond) => respond(null));
  }

  hasCrashed(nodeId: number): Promise<boolean> {
    return delayed((respond) => {
      const done = respond(asIs<boolean>);
      const waiting = this.#waiting.get(nodeId);
      if (waiting === undefined) this.#begin(nodeId, [done]);
      else waiting.push(done);
    });
  }

  #begin(nodeId: number, asking: readonly Done[]): void {
    const next: Done[] = [];
    this.#waiting.set(nodeId, next);
    this.#call(nodeId, this.#clock().nowMs() + ROLL_CALL_MS_MAX, (hasCrashed) => {
      this.#waiting.delete(nodeId);
      if (next.length > 0) this.#begin(nodeId, next);
      for (const done of asking) done(hasCrashed);
    });
  }

  #call(nodeId: number, deadlineMs: number, done: Done): void {
    const clock = this.#clock();
    const peer = this.#peers.peer(nodeId);
    const leftMs = deadlineMs - clock.nowMs();
    if (peer?.isHeard !== true || leftMs <= 0) return done(peer?.refusesConnections === true);
    isRunningCall.send(this.#peers, nodeId, null, leftMs, (error, _response) => {
      if (error === null || error.isUnsupported) done(false);
      else clock.after(RETRY_MS, () => this.#call(nodeId, deadlineMs, done));
    });
  }
}
