import type { Step, ValidateConfig } from '../../../protocol/batch';

/** A topic that takes any batch. */
export const anyTopic: ValidateConfig = {
  partitionName: 't-0',
  messageSizeBytesMax: 1 << 28,
  segmentSizeBytesMax: 1 << 30,
  decompressedSizeBytesMax: 1 << 28,
  isCompacted: false,
  timestampType: 'CreateTime',
  timestampBeforeMsMax: 2 ** 63,
  timestampAfterMsMax: 2 ** 63,
  compression: 'producer',
  compressionLevel: null,
};

/** Runs a conversion that has no other thread to wait for. */
export function finished<Result>(steps: Generator<Step, Result>): Result {
  for (;;) {
    const step = steps.next();
    if (step.done === true) return step.value;
  }
}
