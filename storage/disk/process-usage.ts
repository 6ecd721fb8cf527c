/** Counters of the process that tell the disk's work from the CPU's. Each stays 0 where the system does not keep it. */
export interface ProcessUsage {
  /** The bytes that the system has read from devices for this process, including read-ahead. */
  deviceReadBytes(): number;
  /** The time in which the event loop had nothing to do. */
  idleMs(): number;
}

export const UNKNOWN_USAGE: ProcessUsage = { deviceReadBytes: () => 0, idleMs: () => 0 };
