/** Deletes the oldest records of a topic in two steps, so that the plan can be shown without applying it. */
import { ErrorCode } from '../../../protocol';
import type { Cluster, Topic } from '../cluster';
import { ResponseError } from '../errors';
import { logRanges } from './offsets';
import { locate, type Point } from './points';
import { deleteRecords, type Trimmed } from './topics';

export interface Trim extends Trimmed {
  readonly previousStartOffset: number;
  readonly endOffset: number;
}

/**
 * An offset after the end is an error for that partition: moving it to the end, as a reset does, would delete everything.
 *
 * @throws ResponseError, BrokerConnectionError
 */
export async function planTrim(
  cluster: Cluster,
  { name: topic, partitions }: Topic,
  point: Point,
  indexes: readonly number[] = partitions.map(({ index }) => index),
): Promise<readonly Trim[]> {
  const logs = await logRanges(
    cluster,
    indexes.toSorted((left, right) => left - right).map((partition) => ({ topic, partition })),
  );
  return (await locate(cluster, logs, point)).map(
    ({ endOffset, offset, outsideOffset, partition, startOffset }) => {
      const about = `Topic ${topic}, partition ${partition}, offset ${outsideOffset}`;
      const error =
        (outsideOffset ?? offset) > endOffset
          ? new ResponseError(ErrorCode.OFFSET_OUT_OF_RANGE, about, `the log ends at offset ${endOffset}`)
          : null;
      return { partition, previousStartOffset: startOffset, startOffset: offset, endOffset, error };
    },
  );
}

/** Returns the plan with the start offsets and errors that the brokers report. */
export async function applyTrim(
  cluster: Cluster,
  topic: Topic,
  plan: readonly Trim[],
): Promise<readonly Trim[]> {
  const valid = plan.filter(({ error }) => error === null);
  const results = await deleteRecords(
    cluster,
    topic,
    new Map(valid.map((one) => [one.partition, one.startOffset])),
  );
  const byPartition = new Map(results.map((result) => [result.partition, result]));
  return plan.map((trim) => ({ ...trim, ...byPartition.get(trim.partition) }));
}

/** Adds the errors of permissions and `cleanup.policy` to a plan, by trimming to offset 0, which deletes nothing. */
export async function checkTrim(
  cluster: Cluster,
  topic: Topic,
  plan: readonly Trim[],
): Promise<readonly Trim[]> {
  const results = await applyTrim(
    cluster,
    topic,
    plan.map((trim) => ({ ...trim, startOffset: 0 })),
  );
  return plan.map((trim, at) => ({ ...trim, error: results[at]!.error }));
}
