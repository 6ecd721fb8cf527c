/** The registry's state after a prefix of the committed log. */
import {
  baseOffsetOf,
  batchEnd,
  crcOf,
  isControl,
  leaderEpochOf,
  nextOffsetOf,
  recordsOf,
} from '../../../../protocol/batch';
import type { LogResponse } from '../../../replicated/schema-log/messages';
import { RegistryState } from '../state/state';

export class LogState {
  readonly state = new RegistryState();
  /** The state includes all records below it. */
  offset = 0;
  /** Leader epoch of the batch before `offset`; -1 if unknown. */
  lastEpoch = -1;
  /** Checksum of the batch before `offset`; null if unknown. */
  lastCrc: number | null = null;
  /** The epoch of the leader that the last response came from. */
  leaderEpoch = -1;
  /** Called for each batch before it is applied. */
  onBatch: ((batch: Buffer) => void) | null = null;
  /** false while the log is read for the first time. */
  isLoaded = false;

  /** @param topicId  null: the topic does not exist. */
  constructor(readonly topicId: string | null) {}

  /**
   * Applies the batches that are new. Returns false if the log must be read again from its start: compaction has
   * overtaken this state, and may have removed a tombstone for something that the state still has.
   */
  apply({ batches, highWatermark, leaderEpoch }: Omit<LogResponse, 'errorCode'>): boolean {
    this.leaderEpoch = leaderEpoch;
    if (batches.length === 0 && highWatermark > this.offset) {
      if (this.isLoaded) return false;
      this.offset = highWatermark;
      this.lastEpoch = -1;
      this.lastCrc = null;
    }
    for (let at = 0, end = batchEnd(batches, 0); end > 0; at = end, end = batchEnd(batches, at)) {
      const batch = batches.subarray(at, end);
      const nextOffset = nextOffsetOf(batch, 0);
      if (nextOffset <= this.offset) continue;
      const records = isControl(batch, 0) ? null : [...recordsOf(batch)];
      const hasGap =
        baseOffsetOf(batch, 0) > this.offset || (records?.length ?? 1) < nextOffset - this.offset;
      if (hasGap && this.isLoaded) return false;
      this.onBatch?.(batch);
      for (const record of records ?? []) this.state.apply(record, record.offset, record.timestamp);
      this.offset = nextOffset;
      this.lastEpoch = leaderEpochOf(batch, 0);
      this.lastCrc = crcOf(batch, 0);
    }
    return true;
  }
}
