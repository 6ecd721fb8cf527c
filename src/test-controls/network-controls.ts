/**
 * The network of brokers under test. A restarted broker gets the same ports, so that clients find it, and
 * fault rules apply to the links between brokers. Each broker connects to the others, so wrapping the
 * connecting side is enough.
 */
import type { Listener, MonotonicClock, Network, Stream, StreamHandler } from '../host/host';
import type { Fault } from './fault-rule';
import type { Faults } from './faults';

export class ControlledPorts {
  /** The port that the system assigned, by broker and position among the addresses on which it listens. */
  readonly chosen = new Map<string, number>();
  /** By port: the broker of this process that listens on it. */
  readonly nodes = new Map<number, number>();
}

export interface ControlledNetworkOptions {
  readonly nodeId: number;
  readonly ports: ControlledPorts;
  readonly faults: Faults;
  readonly clock: MonotonicClock;
}

export function controlledNetwork(real: Network, options: ControlledNetworkOptions): Network {
  const { clock, faults, nodeId, ports } = options;
  let listenCount = 0;
  return {
    ...real,
    lookup: (name, done) => real.lookup(name, done),
    listen(at, accept, done) {
      const key = `${nodeId} ${listenCount++}`;
      const again = { ...at, port: at.port || (ports.chosen.get(key) ?? 0) };
      real.listen(again, accept, (error: Error | null, listener: Listener | null) => {
        if (listener !== null) {
          ports.chosen.set(key, listener.port);
          ports.nodes.set(listener.port, nodeId);
        }
        done(error, listener);
      });
    },
    connect(at, handler, done) {
      const peer = ports.nodes.get(at.port);
      const faultNow = (): Fault | null =>
        peer === undefined || faults.isEmpty ? null : faults.ofLink(nodeId, peer);
      if (faultNow()?.action === 'silence') {
        const error = Object.assign(new Error('the link is down because of an injected fault'), {
          code: 'ETIMEDOUT',
        });
        clock.after(at.timeoutMs, () => done(error, null));
        return;
      }
      const link = new ControlledStream(handler, faultNow, clock);
      real.connect(at, link.handler, (error, stream) =>
        done(error, stream === null ? null : link.over(stream)),
      );
    },
  };
}

/** A stream that dropped bytes cannot continue: it closes as soon as it would send or receive again. */
class ControlledStream {
  readonly handler: StreamHandler;
  #real: Stream | null = null;
  #hasLostBytes = false;
  readonly #faultNow: () => Fault | null;
  readonly #clock: MonotonicClock;

  constructor(own: StreamHandler, faultNow: () => Fault | null, clock: MonotonicClock) {
    this.#faultNow = faultNow;
    this.#clock = clock;
    this.handler = {
      readBuffer: () => own.readBuffer(),
      onData: (sizeBytes) => {
        if (!this.#isLost(this.#faultNow())) own.onData(sizeBytes);
      },
      onClose: (error) => own.onClose(error),
    };
  }

  over(real: Stream): Stream {
    this.#real = real;
    return {
      id: real.id,
      remoteAddress: real.remoteAddress,
      remotePort: real.remotePort,
      localAddress: real.localAddress,
      localPort: real.localPort,
      peerCertificate: real.peerCertificate,
      write: (buffers, written) => {
        const fault = this.#faultNow();
        if (this.#isLost(fault)) this.#clock.after(0, written);
        else if (fault === null) real.write(buffers, written);
        else this.#clock.after(fault.delayMs, () => real.write(buffers, written));
      },
      pauseReading: () => real.pauseReading(),
      resumeReading: () => real.resumeReading(),
      end: () => real.end(),
      endWriting: () => real.endWriting?.(),
      destroy: () => real.destroy(),
    };
  }

  #isLost(fault: Fault | null): boolean {
    if (fault?.action === 'silence') {
      this.#hasLostBytes = true;
      return true;
    }
    if (this.#hasLostBytes) this.#real?.destroy();
    return this.#hasLostBytes;
  }
}
