/** Lets each replica lead in turn, and reads the results from it with both clients. */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import { runOk } from '../../../compat-tests/process';
import { pythonOf } from '../../../compat-tests/python';
import { committedOffsets } from '../../../src/client/admin/groups';
import { logRanges, offsetsByKey, partitionKey } from '../../../src/client/admin/offsets';
import { describeTransaction, listTransactions } from '../../../src/client/admin/transactions';
import type { Cluster } from '../../../src/client/cluster';
import { Reader } from '../../../src/client/consume/reader';
import { persist } from '../clients';
import type { Site } from './applications';
import { compiled } from './java';
import { DATA_TOPICS, HANG_MS, PAYER, REPARTITION, STREAMS, until } from './pipeline';
import { place, placements, rotated } from './placement';
import { problemsIn } from './results';

/**
 * Does not look at the totals, so that wrong ones are reported instead of awaited.
 *
 * @param transactionalIdPattern  The ids whose transactions must have ended; null: all.
 */
export async function isDrained(
  cluster: Cluster,
  transactionalIdPattern: string | null = null,
): Promise<boolean> {
  const stateFilters = ['Ongoing', 'PrepareCommit', 'PrepareAbort'];
  for (const name of ['payments', REPARTITION]) {
    const committed = offsetsByKey(await committedOffsets(cluster, STREAMS));
    assert.deepEqual(await listTransactions(cluster, { stateFilters, transactionalIdPattern }), []);
    const partitions = (await cluster.topic(name)).partitions.map(({ index }) => ({
      topic: name,
      partition: index,
    }));
    const rest = (await logRanges(cluster, partitions)).map((range) => ({
      ...range,
      offset: Math.max(range.startOffset, committed.get(partitionKey(range)) ?? 0),
    }));
    const reader = new Reader(cluster, rest, { isolation: 'read_committed', waitMs: 100 });
    while (!reader.isAtEnd)
      for (const { offset, partition } of await reader.poll())
        assert.fail(`offset ${offset} of ${name}-${partition} is not processed`);
  }
  return true;
}

async function readWithBoth({ bootstrap, folder }: Site, count: number): Promise<string[]> {
  const args = [bootstrap, DATA_TOPICS.join(), `${PAYER},${STREAMS}`];
  const read = async (client: string, command: string, all: readonly string[]): Promise<string[]> =>
    problemsIn(await runOk(command, all, { timeoutMs: HANG_MS }), count).map(
      (line) => `${client} reads ${line}`,
    );
  const problems = await Promise.all([
    read('Java', 'java', [...compiled(folder, 'ReadCommitted'), ...args]),
    read('librdkafka', pythonOf('librdkafka'), ['-B', 'compat-tests/librdkafka/read_committed.py', ...args]),
  ]);
  return problems.flat();
}

/** A read is repeated if a leader has changed meanwhile. */
const ATTEMPTS_MAX = 10;

/** @param count  The payments of the producer, which has stopped. */
export async function checkEachReplica(site: Site, count: number): Promise<void> {
  const { cluster } = site;
  await until('Streams to process all payments', () => isDrained(cluster));
  const transaction = async () => {
    const { producerEpoch, producerId, state } = await persist(() => describeTransaction(cluster, PAYER));
    return { producerEpoch, producerId, state };
  };
  const expected = { ...(await transaction()), state: 'CompleteCommit' };
  let targets = await placements(cluster);
  for (let turn = 0; turn < targets[0]!.replicas.length; turn++) {
    targets = targets.map(rotated);
    const leaders = targets.map(({ leaderId, partition, topic }) => `${topic}-${partition} on ${leaderId}`);
    let attempts = 0;
    do {
      assert.ok(attempts++ < ATTEMPTS_MAX, 'the leaders keep changing');
      await place(cluster, targets);
      const problems = await readWithBoth(site, count);
      assert.ok(
        problems.length === 0,
        `after ${count} payments:\n${problems.join('\n')}\nleaders: ${leaders.join(', ')}`,
      );
      assert.deepEqual(await transaction(), expected);
    } while (!isDeepStrictEqual(await placements(cluster), targets));
  }
}
