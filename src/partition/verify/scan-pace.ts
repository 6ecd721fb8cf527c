/** How fast the background scan reads. */

const PASS_S = 7 * 86_400;
/** These are 1 % and 4 % of a volume of 25 MB/s. */
const automaticRate = { min: 256 << 10, max: 1 << 20 } as const;
/** A small read, and the opening of a segment, take about as many disk operations as these bytes of a large read. */
const READ_BYTES_MIN = 256 << 10;
const OPENING_BYTES = 512 << 10;
/** Bounds the CPU time of the scan, whatever its rate is. */
const READ_MS_MIN = 50;

/** Returns bytes per second. @param setting  `cluster.verify.rate`, where -1 aims at a pass of one week. */
export function scanRate(setting: number, storedBytes: number): number {
  if (setting > 0) return setting;
  return Math.min(automaticRate.max, Math.max(automaticRate.min, storedBytes / PASS_S));
}

/** What one step has read. */
export interface ScanCost {
  /** Summed over the replicas. */
  readonly sizeBytes: number;
  readonly replicaCount: number;
  readonly opensSegment: boolean;
}

/** A broker also pauses for what the others read for it, so that the scans of all leaders add up to the rate on each disk. */
export function scanPauseMs(rate: number, { opensSegment, replicaCount, sizeBytes }: ScanCost): number {
  const readCount = Math.max(1, replicaCount);
  const eachBytes = Math.max(sizeBytes / readCount, READ_BYTES_MIN) + (opensSegment ? OPENING_BYTES : 0);
  return readCount * Math.max(READ_MS_MIN, (1_000 * eachBytes) / rate);
}
