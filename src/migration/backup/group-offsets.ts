/** Moves committed offsets back to the ends of logs that have lost records. A group would skip the next records otherwise. */
import { EntryKind } from '../../../storage';
import { partitionKey, partitionName } from '../../client/admin/offsets';
import { offsetRecord } from '../../coordinator/group/offset-records';
import { type OpenedDirectory, walked } from '../../data-dir/directory';
import type { SurveyedStep } from '../../data-dir/recovery-survey';
import { CONSUMER_OFFSETS_TOPIC_NAME } from '../../metadata/internal-topics';
import type { MachineRecord } from '../../replicated/machine';
import { type GroupOffset, replayGroups } from '../kafka-dir/groups';
import type { BatchChunk } from '../kafka-dir/segments';

/** The record that commits `endOffset` instead; null if the offset is not beyond it. */
export function correctionOf(
  { committed, group, partition, topic }: GroupOffset,
  endOffset: number,
  warn: (message: string) => void,
): MachineRecord | null {
  if (committed.offset <= endOffset) return null;
  warn(
    `Group ${group} had committed offset ${committed.offset} of ${partitionName({ topic, partition })}, which ends at ${endOffset}. It continues from there`,
  );
  return offsetRecord(group, topic, partition, { ...committed, offset: endOffset });
}

/** Adds corrections to a recovery. A survivor knows the final contents only of the logs that continue from its copy. */
export async function withCorrectedOffsets(
  opened: OpenedDirectory,
  steps: readonly SurveyedStep[],
  warn: (message: string) => void,
): Promise<readonly SurveyedStep[]> {
  const kept = steps.filter(({ outcome }) => outcome === 'kept');
  const endOffsets = new Map(
    kept.map(({ endOffset, partition, topicName: topic }) => [partitionKey({ topic, partition }), endOffset]),
  );
  const corrections = new Map<SurveyedStep, readonly MachineRecord[]>();
  for (const step of kept.filter(({ topicName }) => topicName === CONSUMER_OFFSETS_TOPIC_NAME)) {
    const { offsets } = await replayGroups(storedBatches(opened, step), () => false);
    corrections.set(
      step,
      offsets.flatMap((one) => correctionOf(one, endOffsets.get(partitionKey(one)) ?? Infinity, warn) ?? []),
    );
  }
  return steps.map((step) => ({ ...step, records: corrections.get(step) }));
}

async function* storedBatches(
  { inspection }: OpenedDirectory,
  step: SurveyedStep,
): AsyncGenerator<BatchChunk> {
  const log = inspection.logs.find(
    ({ key }) => key.topicId === step.topicId && key.partition === step.partition,
  )!;
  for await (const items of walked(inspection, log)) {
    for (const item of items)
      if (item.kind === 'entry' && item.entry.kind === EntryKind.batch)
        yield { batches: item.entry.bytes, startsSegment: false };
  }
}
