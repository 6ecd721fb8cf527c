/** The size of the old generation at which V8 ends the process. */
import { getHeapStatistics } from 'node:v8';

const MIB = 1024 * 1024;

export function heapLimitBytes(): number {
  const totalBytes = getHeapStatistics().heap_size_limit;
  // V8's limit includes the young generation, which holds no long-lived objects. It is smaller on machines
  // with little memory.
  const youngBytesMax = (Number.parseInt(process.versions.node, 10) < 23 ? 48 : 192) * MIB;
  return Math.max(totalBytes - youngBytesMax, totalBytes / 2);
}
