import { assert } from '../src/base/assert';
import { discard } from '../src/base/discard';
import { markReleased } from '../src/base/released';

/** Sizes of the memory that readers use. */
export const FRAME_MEMORY = {
  /** Shared by all idle readers. */
  landingSizeBytes: 64 * 1024,
  /** Small frames of many connections share buffers of this size, which limits what one old frame holds. */
  gatheredSizeBytes: 16 * 1024,
  /**
   * Buffer sizes of a busy reader; it moves up while reads fill its buffer. Few sizes, so that connections
   * can reuse each other's buffers; slightly above powers of two, since batches often have that size plus
   * headers.
   */
  slabSizesBytes: [64 * 1024, (256 + 16) * 1024, (1024 + 16) * 1024],
} as const;

/** A buffer, owned by its reader and the frames in it. The last `release` returns it to its pool. */
export class Memory {
  /** The memory of `bytes`, which begin at its position 0. Looking it up for each frame is slow. */
  readonly arrayBuffer: ArrayBufferLike;
  private owners = 1;
  private isReusable = true;

  constructor(
    readonly bytes: Buffer,
    private readonly pool: FramePool,
  ) {
    this.arrayBuffer = bytes.buffer;
  }

  retain(): void {
    assert(this.owners > 0, 'released memory cannot be retained');
    this.owners += 1;
  }

  release(): void {
    assert(this.owners > 0, 'memory is released once per owner');
    this.owners -= 1;
    if (this.owners === 0) this.pool.giveBack(this.bytes, this.isReusable);
  }

  preventReuse(): void {
    this.isReusable = false;
  }

  /** Nothing else uses the buffer: a reader that owns it may fill it from the beginning again. */
  isSoleOwner(): boolean {
    return this.owners === 1 && this.isReusable;
  }
}

export interface FramePoolOptions {
  /** Total size, buffers in use included, that the pool keeps even without recent need. */
  readonly pooledSizeBytesMax: number;
  /**
   * With more in use, readers take no large buffers in advance. `take` and `calm` leave at most half of it free,
   * whatever the recent need and `pooledSizeBytesMax` are. Default: no limit.
   */
  readonly scarceSizeBytes?: number;
}

/**
 * Buffers for all connections of one broker, in size classes, four to each power of two, so that little of a
 * buffer is unused.
 *
 * The pool keeps as much as was recently in use at one time: responses are sent in bursts, and freed buffers
 * would stay in memory until the garbage collector runs, while new ones are allocated. `calm` is called now
 * and then and frees what was not needed since its last call.
 */
export class FramePool {
  /** Idle readers read into this. A reader must move the bytes out before another reader reads. */
  readonly landing = Buffer.allocUnsafeSlow(FRAME_MEMORY.landingSizeBytes);
  readonly shortLanding = this.landing.subarray(0, CLASS_SIZE_BYTES_MIN);
  readonly landingMemory = this.landing.buffer;
  private readonly free = new Map<number, Buffer[]>();
  private pooled = 0;
  private used = 0;
  /** Largest size in use at one time since the last `calm`. */
  private usedMost = 0;
  /** Buffer for small frames, free from `gatheredSizeBytes` on. Owned by the frames in it. */
  private gathering: Memory | null = null;
  private gatheredSizeBytes = 0;
  /** After a burst of requests, a small broker needs their memory for the responses to consumers. */
  private readonly freeSizeBytesMax: number;

  constructor(private readonly options: FramePoolOptions) {
    this.freeSizeBytesMax = (options.scarceSizeBytes ?? Number.POSITIVE_INFINITY) / 2;
  }

  /** Bytes of free buffers. */
  get pooledSizeBytes(): number {
    return this.pooled;
  }

  /** Bytes of buffers that readers and frames own. */
  get usedSizeBytes(): number {
    return this.used;
  }

  get isScarce(): boolean {
    return this.used > (this.options.scarceSizeBytes ?? Number.POSITIVE_INFINITY);
  }

  /** More than half of `scarceSizeBytes` is in use. */
  get isHalfUsed(): boolean {
    return 2 * this.used > (this.options.scarceSizeBytes ?? Number.POSITIVE_INFINITY);
  }

  /** A buffer of at least `sizeBytes`, not zeroed, with the caller as its only owner. */
  take(sizeBytes: number): Memory {
    const classSizeBytes = classOf(sizeBytes);
    const pooled = this.free.get(classSizeBytes)?.pop();
    this.used += classSizeBytes;
    if (this.used > this.usedMost) this.usedMost = this.used;
    if (pooled !== undefined) this.pooled -= classSizeBytes;
    // Free buffers of other sizes make room for a new one.
    if (pooled === undefined || this.pooled > this.freeSizeBytesMax) this.shrink();
    return new Memory(pooled ?? Buffer.allocUnsafeSlow(classSizeBytes), this);
  }

  /**
   * Copies at most 16 KiB into the buffer that small frames share.
   *
   * @returns The buffer, with the caller as one more owner, and where the bytes begin. Later bytes are not
   * the caller's.
   */
  gather(bytes: Uint8Array): { readonly memory: Memory; readonly at: number } {
    let memory = this.gathering;
    if (memory === null || this.gatheredSizeBytes + bytes.length > FRAME_MEMORY.gatheredSizeBytes) {
      assert(bytes.length <= FRAME_MEMORY.gatheredSizeBytes);
      this.gathering = memory = this.take(FRAME_MEMORY.gatheredSizeBytes);
      this.gatheredSizeBytes = 0;
    } else memory.retain();
    const at = this.gatheredSizeBytes;
    memory.bytes.set(bytes, at);
    this.gatheredSizeBytes += bytes.length;
    return { memory, at };
  }

  /** To be called every few minutes. */
  calm(): void {
    this.usedMost = this.used;
    this.shrink();
  }

  /** Only for `Memory`. */
  giveBack(bytes: Buffer, isReusable: boolean): void {
    if (bytes === this.gathering?.bytes) this.gathering = null;
    this.used -= bytes.length;
    if (!isReusable) return;
    markReleased(bytes);
    this.pooled += bytes.length;
    const list = this.free.get(bytes.length);
    if (list === undefined) this.free.set(bytes.length, [bytes]);
    else list.push(bytes);
  }

  /** Frees buffers beyond the recent need, beginning with the size class that was first requested. */
  private shrink(): void {
    const sizeBytesMax = Math.max(this.usedMost, this.options.pooledSizeBytesMax);
    for (const [classSizeBytes, buffers] of this.free) {
      while (this.used + this.pooled > sizeBytesMax || this.pooled > this.freeSizeBytesMax) {
        const buffer = buffers.pop();
        if (buffer === undefined) break;
        this.pooled -= classSizeBytes;
        discard(buffer);
      }
    }
  }
}

const CLASS_SIZE_BYTES_MIN = 16 * 1024;

/** 16 KiB above quarter steps of powers of two, since many batches are a power of two plus headers. */
function classOf(sizeBytes: number): number {
  const beyond = sizeBytes - CLASS_SIZE_BYTES_MIN;
  if (beyond <= 0) return CLASS_SIZE_BYTES_MIN;
  if (beyond <= CLASS_SIZE_BYTES_MIN) return 2 * CLASS_SIZE_BYTES_MIN;
  const power = 2 ** (31 - Math.clz32(beyond - 1));
  const step = power / 4;
  return CLASS_SIZE_BYTES_MIN + Math.ceil(beyond / step) * step;
}
