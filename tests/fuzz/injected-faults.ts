/** Typical bugs of decoders. Each is added to a correct reader, and the fuzz test has to find every one. */
import { DecodeError } from '../../protocol';
import { controlMs } from '../support/control-time';
import type { Read } from './corpus';

/** Never true for unchanged frames, so that only mutations trigger the bug. */
const isTrigger = (bytes: Buffer): boolean =>
  bytes.length > 20 && bytes.indexOf('ffffffff0f', 12, 'hex') >= 0;

export const injectedFaults = {
  /** Reads past the end without a check. */
  throws: (read) => (bytes, chance) => {
    if (isTrigger(bytes)) bytes.readInt32BE(bytes.length);
    return read(bytes, chance);
  },
  /** Allocates as much as a length claims, before comparing it with the remaining bytes. */
  allocates: (read) => (bytes, chance) => {
    if (isTrigger(bytes)) keep(Buffer.alloc(1024 * 1024));
    return read(bytes, chance);
  },
  /** Loops as often as a count claims. */
  dawdles: (read) => (bytes, chance) => {
    if (isTrigger(bytes)) {
      const startMs = performance.now();
      const startUsage = process.cpuUsage();
      // The judge takes the smaller of wall time and CPU time, and on a busy machine that is the CPU time.
      const spentMs = () => Math.min(performance.now() - startMs, process.cpuUsage(startUsage).user / 1000);
      // Reads the clocks seldom, because each reading allocates.
      for (let i = 0; i % 2_097_152 !== 0 || spentMs() < 60 * controlMs(); i += 1) keep(null);
    }
    return read(bytes, chance);
  },
  /** Accepts what Apache Kafka refuses. */
  accepts: (read) => (bytes, chance) => {
    try {
      return read(bytes, chance);
    } catch (error) {
      if (error instanceof DecodeError && bytes.length > 20) return { value: null };
      throw error;
    }
  },
  /** Refuses what Apache Kafka accepts. */
  refuses: (read) => (bytes, chance) => {
    const reading = read(bytes, chance);
    if (bytes.length > 300) throw new DecodeError('frame', '', 0, 'too long for me');
    return reading;
  },
  /** Writes a value differently than it was read. */
  forgets: (read) => (bytes, chance) => {
    const reading = read(bytes, chance);
    if (!isTrigger(bytes)) return reading;
    const again = (): void => {
      throw new Error('another value');
    };
    return { ...reading, again };
  },
  /** Never ends: only another thread can notice it. */
  hangs: (read) => (bytes, chance) => {
    while (isTrigger(bytes)) keep(null);
    return read(bytes, chance);
  },
} as const satisfies Readonly<Record<string, (read: Read) => Read>>;

export type InjectedFault = keyof typeof injectedFaults;

/** Keeps a reference, so that the compiler cannot remove the allocation. */
const kept: { last: unknown } = { last: null };

function keep(value: unknown): void {
  kept.last = value;
}
