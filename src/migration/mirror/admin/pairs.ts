/** Reads one partition of two clusters side by side, with one response of each in memory. */
import { BatchKinds, baseOffsetOf, nextOffsetOf } from '../../../../protocol/batch';
import type { Batch } from '../../../client/consume/fetch-batches';
import { isEmpty } from '../../common/compare';
import type { PartitionReader } from '../../common/partition-reader';

export type Readers = readonly [source: PartitionReader, here: PartitionReader];

export async function* batchesOf(
  reader: PartitionReader,
  from: number,
  end: number,
): AsyncGenerator<Batch, undefined> {
  for await (const { aborted, batches } of reader.read(from, end)) {
    const kinds = new BatchKinds(aborted);
    yield* batches
      .map((bytes) => ({ bytes, kind: kinds.of(bytes, 0) }))
      .filter(({ bytes }) => baseOffsetOf(bytes, 0) < end && !isEmpty(bytes));
  }
}

/** Batches that share an offset, the source's first. One is undefined if only the other side has those offsets. */
export async function* pairsOf(
  [source, here]: Readers,
  from: number,
  end: number,
): AsyncGenerator<readonly [Batch | undefined, Batch | undefined]> {
  const [theirs, ours] = [batchesOf(source, from, end), batchesOf(here, from, end)];
  const ifDue = (one?: Batch, other?: Batch): Batch | undefined =>
    one && other && baseOffsetOf(one.bytes, 0) >= nextOffsetOf(other.bytes, 0) ? undefined : one;
  let [left, right] = [(await theirs.next()).value, (await ours.next()).value];
  while (left !== undefined || right !== undefined) {
    const pair = [ifDue(left, right), ifDue(right, left)] as const;
    yield pair;
    if (pair[0] !== undefined) left = (await theirs.next()).value;
    if (pair[1] !== undefined) right = (await ours.next()).value;
  }
}
