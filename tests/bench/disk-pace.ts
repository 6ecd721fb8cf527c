/**
 * Measures the disk alone under records at a steady rate: the upper bound for every broker that syncs them.
 */
import { closeSync, constants, openSync, rmSync, writeSync } from 'node:fs';
import { median } from '../support/statistics';
import type { Figures } from './turns';

const BLOCK_SIZE_BYTES = 4096;
const RECORD_SIZE_BYTES = 100;
const BLOCKS = 4096;

/**
 * Writes blocks of 4 KiB into a file written before. Each write is synced before the next one and has all
 * records due by then. Blocks the event loop of this process.
 */
export function paceDisk(file: string, recordsPerS: number, seconds: number): Figures {
  const descriptor = openSync(file, constants.O_RDWR | constants.O_CREAT | (constants.O_DSYNC ?? 0), 0o644);
  try {
    writeSync(descriptor, Buffer.alloc(BLOCKS * BLOCK_SIZE_BYTES, 1), 0, undefined, 0);
    const sleeper = new Int32Array(new SharedArrayBuffer(4));
    const total = Math.round(recordsPerS * seconds);
    const startMs = performance.now();
    const dueMs = (record: number): number => startMs + (record / recordsPerS) * 1000;
    const waitsMs: number[] = [];
    for (let record = 0, block = 0; record < total;) {
      const waitMs = dueMs(record) - performance.now();
      if (waitMs > 0) Atomics.wait(sleeper, 0, 0, waitMs);
      const dueCount = Math.floor(((performance.now() - startMs) / 1000) * recordsPerS) + 1 - record;
      const count = Math.min(Math.max(dueCount, 1), total - record);
      const blocks = Math.ceil((count * RECORD_SIZE_BYTES) / BLOCK_SIZE_BYTES);
      if (block + blocks > BLOCKS) block = 0;
      writeSync(
        descriptor,
        Buffer.alloc(blocks * BLOCK_SIZE_BYTES, 2),
        0,
        undefined,
        block * BLOCK_SIZE_BYTES,
      );
      block += blocks;
      const doneMs = performance.now();
      for (const end = record + count; record < end; record++) waitsMs.push(doneMs - dueMs(record));
    }
    waitsMs.sort((left, right) => left - right);
    const at = (part: number): number => waitsMs[Math.min(total - 1, Math.floor(part * total))]!;
    return { p50_ms: median(waitsMs), p99_ms: at(0.99), 'p99.9_ms': at(0.999) };
  } finally {
    closeSync(descriptor);
    rmSync(file);
  }
}
