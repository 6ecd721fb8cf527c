/** Samples the latest records of a topic, to learn how a new one should be written. */
import { ErrorCode } from '../../../protocol';
import { availableOffsets, logRanges } from '../admin/offsets';
import type { Cluster } from '../cluster';
import { ResponseError } from '../errors';
import { type Position, Reader, type ReaderOptions, ReadLimitError, type ReadRecord } from './reader';

const SAMPLES = 15;
const PARTITIONS_MAX = 4;
/** How far to look past tombstones, transaction markers and records that give no sample. */
const OFFSETS_MAX = 1_000;
const POLLS_MAX = 4;

interface Sample {
  readonly timestamp: number;
}

export interface SampledTopic {
  readonly cluster: Cluster;
  readonly topic: string;
  readonly reading?: Omit<ReaderOptions, 'isolation' | 'waitMs'>;
}

interface Sampling<S> extends SampledTopic {
  isCandidate(record: ReadRecord): boolean;
  sampleOf(record: ReadRecord): Promise<S | null> | S | null;
}

/** The latest first. @throws ResponseError, BrokerConnectionError */
export async function latestSamples<S extends Sample>(search: Sampling<S>): Promise<S[] | 'denied'> {
  try {
    const all = await search.cluster.retrying(() => sampleTopic(search));
    return all.sort((left, right) => right.timestamp - left.timestamp).slice(0, SAMPLES);
  } catch (error) {
    if (error instanceof ResponseError && error.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      return 'denied';
    throw error;
  }
}

async function sampleTopic<S>(search: Sampling<S>): Promise<S[]> {
  const { cluster, topic } = search;
  const { topics } = await cluster.describe([topic]);
  const partitions = topics[0]!.partitions.map(({ index }) => ({ topic, partition: index }));
  const ranges = (await logRanges(cluster, partitions, availableOffsets))
    .filter(({ endOffset, startOffset }) => endOffset > startOffset)
    .sort((left, right) => right.endOffset - left.endOffset)
    .slice(0, PARTITIONS_MAX);
  const samples: S[] = [];
  let searched = 0;
  for (const distance of [SAMPLES, OFFSETS_MAX, Number.POSITIVE_INFINITY]) {
    for (const { endOffset, partition, startOffset } of ranges) {
      const offset = Math.max(startOffset, endOffset - distance);
      const end = Math.min(endOffset - searched, offset + OFFSETS_MAX);
      samples.push(...(await sampleRange(search, { topic, partition, offset, endOffset: end })));
    }
    if (samples.length > 0) break;
    searched = distance;
  }
  return samples;
}

/** The latest first. */
async function sampleRange<S>(search: Sampling<S>, position: Position): Promise<S[]> {
  const { cluster, isCandidate, reading, sampleOf } = search;
  const reader = new Reader(cluster, [position], { ...reading, isolation: 'read_uncommitted', waitMs: 0 });
  const samples: S[] = [];
  try {
    for (let polls = 0; polls < POLLS_MAX && !reader.isAtEnd; polls++) {
      for (const record of (await reader.poll()).filter(isCandidate).slice(-SAMPLES)) {
        const sample = await sampleOf(record);
        if (sample !== null) samples.unshift(sample);
      }
    }
  } catch (error) {
    const isDeleted = error instanceof ResponseError && error.errorCode === ErrorCode.OFFSET_OUT_OF_RANGE;
    if (!(isDeleted || error instanceof ReadLimitError)) throw error;
  }
  return samples;
}
