import { endOffsets, partitionKey } from '../../../src/client/admin/offsets';
import { pause } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { clusterAt, persist } from '../clients';
import { until } from '../exactly-once/pipeline';

export interface TextRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: string;
}

const POLL_INTERVAL_MS = 50;

/**
 * Reads a topic from its start with `read_committed`, while `writing` is pending and then up to its high watermarks.
 * A transaction that hangs therefore makes this time out.
 */
export async function readCommitted(
  bootstrap: string,
  topic: string,
  writing: Promise<unknown> = Promise.resolve(),
): Promise<TextRecord[]> {
  const cluster = clusterAt(bootstrap);
  const { partitions } = await persist(() => cluster.topic(topic));
  const starts = partitions.map(({ index }) => ({ topic, partition: index, offset: 0, endOffset: null }));
  const reader = new Reader(cluster, starts, { isolation: 'read_committed', waitMs: POLL_INTERVAL_MS });
  const records: TextRecord[] = [];
  const poll = async (): Promise<void> => {
    for (const { key, offset, partition, value } of await persist(() => reader.poll()))
      records.push({ partition, offset, key: `${key}`, value: `${value}` });
  };
  while (!(await Promise.race([writing.then(() => true), pause(POLL_INTERVAL_MS)]))) await poll();
  const ends = await persist(() => endOffsets(cluster, starts));
  const unread = () => reader.positions.filter((one) => one.offset < ends.get(partitionKey(one))!);
  await until(`all transactions in ${topic} to end`, () => poll().then(() => unread().length === 0), {
    intervalMs: 0,
    state: unread,
  });
  await cluster.close();
  return records;
}
