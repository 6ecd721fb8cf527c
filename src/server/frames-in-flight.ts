/**
 * Applies `queued.request.bytes` to the requests without a response on all connections. Above the limit sockets are not
 * read, and TCP slows the clients down. Reading resumes at three quarters of the limit, to avoid switching too often.
 */

import { ByteAccount, type Stalled } from '../host/byte-account';
import type { MonotonicClock } from '../host/host';
import type { MemoryHolder } from './memory-holder';

/** How long connections wait for room before blocked requests must give way. */
const STALL_MS = 3_000;

export class FramesInFlight {
  readonly account: ByteAccount;

  constructor(
    clock: MonotonicClock,
    private readonly sizeBytesMax: number,
    private readonly holders: Iterable<MemoryHolder>,
  ) {
    const relieve = (): void => {
      for (const holder of holders) holder.unblock();
    };
    this.account = new ByteAccount({ clock, intervalMs: STALL_MS, relieve, stalled: () => this.#blocked() });
  }

  /** Returns whether the limit is reached. If so, `holder.resumeIfRoom` is called once, when reading may resume. */
  maybeWait(holder: Pick<MemoryHolder, 'resumeIfRoom'>): boolean {
    if (this.account.usedBytes < this.sizeBytesMax) return false;
    this.account.wait(holder, { maybeTake: this.#hasRoom, granted: holder.resumeIfRoom.bind(holder) });
    return true;
  }

  readonly #hasRoom = (): boolean => this.account.fits(0, this.sizeBytesMax * 0.75);

  /** The smallest blocked requests keep half of the limit. The rest of it waits for the log, and drains by itself. */
  #blocked(): Stalled[] {
    const blocked = Array.from(this.holders, (holder) => ({ holder, sizeBytes: holder.blockedSizeBytes }));
    let leftBytes = blocked.reduce((sum, { sizeBytes }) => sum + sizeBytes, 0);
    const stalled: Stalled[] = [];
    for (const { holder, sizeBytes } of blocked.sort((a, b) => b.sizeBytes - a.sizeBytes)) {
      if (leftBytes <= this.sizeBytesMax / 2) break;
      leftBytes -= sizeBytes;
      const reason = `its blocked requests hold ${sizeBytes} bytes while others wait for queued.request.bytes=${this.sizeBytesMax}`;
      stalled.push([holder, reason]);
    }
    return stalled;
  }
}
