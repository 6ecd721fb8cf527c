/**
 * Ends the turns of the event loop, and lets one turn accept many connections.
 *
 * Node accepts one connection per listener and iteration of its loop. An iteration of a busy broker takes milliseconds,
 * so the last of a hundred clients that arrive after a failover would wait for a second. While connections keep
 * arriving, the work at the end of the turn therefore waits. No appends are acknowledged meanwhile, so few new requests
 * arrive and the iterations are short.
 */
import type { Host } from '../host';

/** Limits for one turn. Replication and heartbeats wait for its end. */
export const ACCEPTS_PER_TURN = 64;
export const ACCEPTING_MS_MAX = 50;

export interface Turns extends Pick<Host, 'endOfTurn'> {
  /** A listener has accepted a connection, and others may be waiting behind it. */
  onAccepted(): void;
}

export function nodeTurns(nowMs: () => number): Turns {
  /** The callbacks that wait for the last connection of this turn; null unless connections are being accepted. */
  let held: (() => void)[] | null = null;
  let beganMs = 0;
  let acceptedCount = 0;
  let checkedCount = 0;

  const afterIteration = (): void => {
    // The first iteration also does the usual work of a turn, which alone may exceed the limit on a busy broker.
    if (checkedCount === 0) beganMs = nowMs();
    const mayHaveMore = acceptedCount > checkedCount;
    checkedCount = acceptedCount;
    if (mayHaveMore && acceptedCount < ACCEPTS_PER_TURN && nowMs() - beganMs < ACCEPTING_MS_MAX) {
      setImmediate(afterIteration);
      return;
    }
    for (const run of held!) setImmediate(run);
    held = null;
  };

  return {
    endOfTurn(run) {
      if (held === null) setImmediate(run);
      else held.push(run);
    },
    onAccepted() {
      if (held === null) {
        held = [];
        acceptedCount = checkedCount = 0;
        setImmediate(afterIteration);
      }
      acceptedCount++;
    },
  };
}
