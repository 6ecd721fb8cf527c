/** How fast the background scan reads. */

const PASS_S = 7 * 86_400;
/** These are 1 % and 4 % of a volume of 25 MB/s. */
const automaticRate = { min: 256 << 10, max: 1 << 20 } as const;
/** A small log takes as many disk operations as this many bytes of a large one. */
const READ_BYTES_MIN = 256 << 10;
/** Bounds the CPU time of the scan, whatever its rate is. */
const READ_MS_MIN = 50;

/** Returns bytes per second. @param setting  `cluster.verify.rate`, where -1 aims at a pass of one week. */
export function scanRate(setting: number, storedBytes: number): number {
  if (setting > 0) return setting;
  return Math.min(automaticRate.max, Math.max(automaticRate.min, storedBytes / PASS_S));
}

/**
 * The pause after a step that has read `sizeBytes` from that many replicas together. A broker also pays for what the
 * others read for it, so that the scans of all leaders add up to the rate on each disk.
 */
export function scanPauseMs(rate: number, sizeBytes: number, replicaCount: number): number {
  const readCount = Math.max(1, replicaCount);
  return Math.max(readCount * READ_MS_MIN, (1_000 * Math.max(sizeBytes, readCount * READ_BYTES_MIN)) / rate);
}
