import { Frame } from '../../protocol/frame';
import { FramePool } from '../../protocol/frame-pool';
import type { AppendRequest } from '../../src/partition/types';

/** A pool that overwrites each free buffer at once, as the next request might. */
export class ReusedFrames extends FramePool {
  constructor() {
    super({ pooledSizeBytesMax: 0 });
  }

  /** Copies `records` into a frame, which is released after `append`. */
  lend<T>(records: Buffer, append: (request: Pick<AppendRequest, 'lease' | 'records'>) => T): T {
    const memory = this.take(records.length);
    const lease = new Frame(memory.bytes.subarray(0, records.copy(memory.bytes)), memory);
    const result = append({ lease, records: lease.buffer });
    lease.release();
    return result;
  }

  override giveBack(bytes: Buffer, isReusable: boolean): void {
    if (isReusable) bytes.fill(0xee);
    super.giveBack(bytes, isReusable);
  }
}
