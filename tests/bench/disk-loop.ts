/**
 * Measures the disk alone under requests that follow each answer at once: the upper
 * bound for a broker that syncs.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Disk, DiskFile } from '../../storage/disk/disk';
import { nodeDisk } from '../../storage/disk/disk-node';
import type { DiskLoop } from './scenarios';
import type { Figures } from './turns';

/** Written before the measurement, over all files. */
const FILES_SIZE_BYTES = 128 << 20;
const WRITE_SIZE_BYTES_MAX = 4 << 20;

interface Target {
  readonly name: string;
  readonly file: DiskFile;
  readonly sizeBytes: number;
  position: number;
  isWriting: boolean;
  /** Start times of the requests that wait for the next write. */
  waiting: number[];
}

const settled = <T>(run: (done: (error: Error | null, value: T) => void) => void): Promise<T> =>
  new Promise((resolve, reject) =>
    run((error, value) => (error === null ? resolve(value) : reject(error as Error))),
  );

async function prepare(disk: Disk, name: string, sizeBytes: number, memory: Buffer): Promise<Target> {
  const options = { create: 'if-missing', direct: true } as const;
  const file = await settled<DiskFile>((done) => disk.open(name, options, done));
  for (let at = 0; at < sizeBytes; at += memory.length) {
    await settled<void>((done) => file.write(at, [memory.subarray(0, sizeBytes - at)], done));
  }
  return { name, file, sizeBytes, position: 0, isWriting: false, waiting: [] };
}

/**
 * Keeps `inFlight` requests in flight over `files` files, in turn. Each is answered when its bytes are
 * synced, and followed by another one. Requests that wait for a file share one write of whole blocks, past
 * the page cache, into a file written before.
 */
export async function loopDisk(folder: string, loop: DiskLoop, seconds: number): Promise<Figures> {
  const disk = nodeDisk(folder, () => performance.now());
  const align = disk.alignmentBytes;
  const memory = disk.allocateAligned(WRITE_SIZE_BYTES_MAX);
  memory.fill(1);
  const sizeBytes = Math.floor(FILES_SIZE_BYTES / loop.files / align) * align;
  const targets: Target[] = [];
  for (let at = 0; at < loop.files; at++) targets.push(await prepare(disk, `loop-${at}`, sizeBytes, memory));
  const countMax = Math.max(1, Math.floor(WRITE_SIZE_BYTES_MAX / loop.sizeBytes));
  const waitsMs: number[] = [];
  const startMs = performance.now();
  const endMs = startMs + seconds * 1000;
  let requests = 0;
  await new Promise<void>((over, reject) => {
    let open = loop.inFlight;
    const request = (): void => {
      if (performance.now() >= endMs) {
        open--;
        if (open === 0) over();
        return;
      }
      const target = targets[requests++ % targets.length]!;
      target.waiting.push(performance.now());
      if (!target.isWriting) write(target);
    };
    const write = (target: Target): void => {
      const begun = target.waiting.splice(0, countMax);
      if (begun.length === 0) return;
      const writeSizeBytes = Math.ceil((begun.length * loop.sizeBytes) / align) * align;
      if (target.position + writeSizeBytes > target.sizeBytes) target.position = 0;
      target.isWriting = true;
      target.file.write(target.position, [memory.subarray(0, writeSizeBytes)], (error) => {
        if (error !== null) return reject(error);
        target.isWriting = false;
        const nowMs = performance.now();
        for (const beganMs of begun) waitsMs.push(nowMs - beganMs);
        for (let left = begun.length; left > 0; left--) request();
        if (!target.isWriting) write(target);
      });
      target.position += writeSizeBytes;
    };
    for (let at = 0; at < loop.inFlight; at++) request();
  }).finally(async () => {
    // The next turn uses the same file names.
    for (const { file, name } of targets) {
      await settled<void>((done) => file.close(done));
      rmSync(join(folder, name), { force: true });
    }
  });
  const tookS = (performance.now() - startMs) / 1000;
  waitsMs.sort((left, right) => left - right);
  const at = (part: number): number => waitsMs[Math.floor(part * (waitsMs.length - 1))] ?? 0;
  return {
    requests_s: waitsMs.length / tookS,
    mb_s: (waitsMs.length * loop.sizeBytes) / 1e6 / tookS,
    p50_ms: at(0.5),
    p99_ms: at(0.99),
  };
}
