/**
 * Ends the turns of the event loop, and lets one turn accept many connections.
 *
 * Node accepts one connection per listener and iteration of its loop. An iteration of a busy broker takes milliseconds,
 * so the last of a hundred clients that arrive after a failover would wait for a second. While connections keep
 * arriving, the work at the end of the turn therefore waits. No appends are acknowledged meanwhile, so few new requests
 * arrive and the iterations are short.
 *
 * A request needs several turns, so a stream of connections that never ends would delay it several times. The waits
 * therefore draw on a reserve of time, which covers a burst and refills slowly. On a busy broker it refills faster,
 * so that up to half of the time goes to new connections: otherwise they would wait in the listen queue for many seconds.
 */
import type { Host } from '../host';
import { AfterCalls } from './after-calls';

/** Limits for one turn. Replication waits for its end, but heartbeats do not. */
export const ACCEPTS_PER_TURN = 64;
export const ACCEPTING_MS_MAX = 100;
/** Limits for all turns: the size of the reserve, and the share of time by which it refills. */
const RESERVE_MS_MAX = 1_000;
const REFILL_SHARE = 0.1;
/** If other work has kept connections waiting for this long, all of that time goes into the reserve. */
const BUSY_MS = 5;

export interface Turns extends Pick<Host, 'afterCall' | 'endOfTurn'> {
  /** A listener has accepted a connection, and others may be waiting behind it. */
  onAccepted(): void;
}

export function nodeTurns(nowMs: () => number): Turns {
  const afterCalls = new AfterCalls();
  /** The callbacks that wait for the last connection of this turn; null unless connections are being accepted. */
  let held: (() => void)[] | null = null;
  let beganMs = 0;
  let acceptedCount = 0;
  let checkedCount = 0;
  let reserveMs = RESERVE_MS_MAX;
  let refilledMs = nowMs();

  const refill = (mayBeBusy: boolean): void => {
    const timeMs = nowMs();
    const elapsedMs = timeMs - refilledMs;
    const share = mayBeBusy && elapsedMs >= BUSY_MS ? 1 : REFILL_SHARE;
    reserveMs = Math.min(RESERVE_MS_MAX, reserveMs + share * elapsedMs);
    refilledMs = timeMs;
  };

  const afterIteration = (): void => {
    // The first iteration also does the usual work of a turn, which alone may exceed the limit on a busy broker.
    if (checkedCount === 0) {
      refill(true);
      beganMs = nowMs();
    }
    const mayHaveMore = acceptedCount > checkedCount;
    checkedCount = acceptedCount;
    const heldMs = nowMs() - beganMs;
    if (mayHaveMore && acceptedCount < ACCEPTS_PER_TURN && heldMs < ACCEPTING_MS_MAX) {
      setImmediate(afterIteration);
      return;
    }
    // One long iteration, as in a suspended process, must not leave a debt.
    reserveMs = Math.max(0, reserveMs - heldMs);
    refill(false);
    for (const run of held!) setImmediate(run);
    held = null;
  };

  return {
    afterCall: afterCalls.add,
    endOfTurn(run) {
      if (held === null) setImmediate(afterCalls.run, run);
      else held.push(run);
    },
    onAccepted() {
      if (held === null) {
        refill(true);
        if (reserveMs < ACCEPTING_MS_MAX) return;
        held = [];
        acceptedCount = checkedCount = 0;
        setImmediate(afterIteration);
      }
      acceptedCount++;
    },
  };
}
