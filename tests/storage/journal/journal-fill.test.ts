// A small journal write beside a large piece of zeros would wait for it, so the pieces have the size of the
// journal writes.
import { BlockingLimit } from '../../../storage/disk/blocking';
import type { Disk, DiskFile } from '../../../storage/disk/disk';
import { MemoryDisk } from '../../../storage/disk/disk-memory';
import { DiskGate } from '../../../storage/disk/gate';
import { Journal } from '../../../storage/journal/journal';
import { Queue } from '../store-fixture';

const FILE_SIZE_BYTES = 64 << 20;

interface Bench {
  readonly journal: Journal;
  readonly queue: Queue;
  readonly gate: DiskGate;
  /** Sizes of the pieces of zeros, and where the last one ends in the first file. */
  readonly pieces: number[];
  filledSizeBytes: number;
  writeCount: number;
  lastMayBlock: boolean;
}

function bench(): Bench {
  const queue = new Queue();
  const disk: Disk = new MemoryDisk(queue.schedule);
  const gate = new DiskGate({ nowMs: () => queue.nowMs, after: queue.after }, () => false);
  const at = { gate, queue, pieces: [], filledSizeBytes: 0, writeCount: 0 } as unknown as Bench & {
    journal: Journal;
  };
  const open = disk.open.bind(disk);
  disk.open = (path, options, done) =>
    open(path, options, (error, file: DiskFile) => {
      if (path === 'journal-0') {
        const write = file.write.bind(file);
        file.write = (position, buffers, written, blocking) => {
          const [bytes] = buffers;
          if (bytes![0] !== 0) {
            at.writeCount++;
            at.lastMayBlock = blocking !== undefined;
          } else {
            at.pieces.push(bytes!.length);
            at.filledSizeBytes = position + bytes!.length;
          }
          write(position, buffers, written);
        };
      }
      done(error, file);
    });
  at.journal = new Journal(disk, gate, {
    fileSizeBytes: FILE_SIZE_BYTES,
    salt: 1,
    boot: 1,
    place: { number: 0, generation: 1, position: 0, sequence: 0 },
    nextGeneration: 2,
    files: [{ number: 0, sizeBytes: 0, isCounted: false, lastSequence: 0 }],
    onFailed: (error) => {
      throw error;
    },
    onFull: (error) => {
      throw error;
    },
    onHealed: () => {},
    onCheckpointDue: () => {},
    onStuck: () => false,
  });
  return at;
}

const write = ({ journal }: Bench, sizeBytes: number): void =>
  journal.write({ memory: Buffer.alloc(sizeBytes), usedSizeBytes: 64, recordCount: 0, flags: 0 }, () => {});

test.each([
  ['small', 4096, [131_072]],
  ['large', 1 << 20, [1 << 20]],
])(
  '%s journal writes find the file filled with zeros, in pieces of their size',
  (_what, sizeBytes, pieces) => {
    const at = bench();
    write(at, sizeBytes);
    at.queue.settle();
    const endPosition = Math.min(FILE_SIZE_BYTES / 2, 500 * sizeBytes);
    for (let position = sizeBytes; position < endPosition; position += sizeBytes) {
      const { writeCount } = at;
      write(at, sizeBytes);
      // The journal write begins at once.
      expect(at.writeCount).toBe(writeCount + 1);
      expect(at.filledSizeBytes - position).toBeLessThan(Math.max(4 << 20, 16 * sizeBytes) + (2 << 20));
      at.queue.settle();
    }
    expect([...new Set(at.pieces)]).toEqual(pieces);
  },
);

test('while appends are held, zeros are written only for a write that waits for them', () => {
  const at = bench();
  at.gate.journal.isHeld = true;
  write(at, 1 << 20);
  at.queue.settle();
  expect([at.writeCount, at.filledSizeBytes]).toEqual([1, 1 << 20]);
  at.gate.journal.isHeld = false;
  write(at, 1 << 20);
  at.queue.settle();
  expect(at.filledSizeBytes).toBeGreaterThan(8 << 20);
});

test('writes may block while they hold few records on average', () => {
  const at = bench();
  const blocking = new BlockingLimit(1);
  const mayBlockAfter = (writeCount: number, recordCount: number): boolean => {
    for (let count = 0; count < writeCount; count++) {
      const bytes = { memory: Buffer.alloc(4096), usedSizeBytes: 64, recordCount, flags: 0 };
      at.journal.write(bytes, () => {}, blocking);
      at.queue.settle();
    }
    return at.lastMayBlock;
  };

  expect(mayBlockAfter(20, 1)).toBe(true);
  expect(mayBlockAfter(50, 64)).toBe(true);
  expect(mayBlockAfter(1, 512)).toBe(true);
  expect(mayBlockAfter(10, 512)).toBe(false);
  expect(mayBlockAfter(30, 1)).toBe(true);
});
