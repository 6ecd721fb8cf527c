/** A consumer without a session, with the default limits of clients and a fixed order of partitions. */
import assert from 'node:assert/strict';
import { FetchRequest, FetchResponse } from '../../protocol';
import { crc32c } from '../../protocol/batch';
import type { World } from '../sim/host';
import { decodeReply, elapseUntil, type MemoryClient } from './memory-client';

interface FetchLoopOptions {
  /** Each of its batches must have one record. */
  readonly topic: string;
  readonly partitionCount: number;
  readonly version?: number;
  readonly maxWaitMs?: number;
  readonly minBytes?: number;
}

export class FetchLoop {
  readonly offsets: number[];
  recordCount = 0;
  /** Responses so far. */
  fetchCount = 0;
  throttledCount = 0;

  constructor(
    readonly client: MemoryClient,
    private readonly options: FetchLoopOptions,
  ) {
    this.offsets = Array(options.partitionCount).fill(0);
  }

  /** Throws if a consumer is disconnected, or gets a record out of order. */
  static run(
    world: World,
    consumers: readonly FetchLoop[],
    isDone: () => boolean,
    withinMs?: number,
  ): Promise<void> {
    const step = (): boolean => {
      for (const consumer of consumers) consumer.#receive();
      if (isDone()) return true;
      for (const consumer of consumers) consumer.send();
      return false;
    };
    return elapseUntil(world, step, withinMs);
  }

  /** Does nothing while a Fetch is in progress. */
  send(): void {
    if (this.client.sent > this.fetchCount) return;
    const { maxWaitMs = 500, minBytes = 1, topic, version = 12 } = this.options;
    const partitions = this.offsets.map((fetchOffset, partition) => ({
      partition,
      fetchOffset,
      partitionMaxBytes: 1 << 20,
    }));
    this.client.send(FetchRequest, version, {
      maxWaitMs,
      minBytes,
      maxBytes: 50 << 20,
      topics: [{ topic, partitions }],
    });
  }

  #receive(): void {
    assert(!this.client.isClosed, 'a consumer was disconnected');
    const frame = this.client.frames.shift();
    if (frame === undefined) return;
    this.fetchCount++;
    const { responses, throttleTimeMs } = decodeReply(FetchResponse, this.options.version ?? 12, frame);
    if (throttleTimeMs > 0) this.throttledCount++;
    let mayWithhold = throttleTimeMs > 0;
    for (const { highWatermark, partitionIndex, records } of responses.flatMap(
      ({ partitions }) => partitions,
    )) {
      mayWithhold ||= records!.length > 0;
      assert(
        mayWithhold || highWatermark <= this.offsets[partitionIndex]!,
        'the first partition with records returned none',
      );
      // Batches and old messages both begin with their offset and length.
      for (let at = 0; at < records!.length; at += 12 + records!.readInt32BE(at + 8)) {
        assert.equal(Number(records!.readBigInt64BE(at)), this.offsets[partitionIndex]!++);
        const batch = records!.subarray(at, at + 12 + records!.readInt32BE(at + 8));
        if (batch[16] === 2) assert.equal(crc32c(batch, 21, batch.length) >>> 0, batch.readUInt32BE(17));
        this.recordCount++;
      }
    }
  }
}
