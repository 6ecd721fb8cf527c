import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { gunzipSync } from 'node:zlib';
import { decodeSavedState, encodeSavedState } from '../../../../src/partition/log/saved-state';
import { infoOf } from '../../../../src/partition/producers/producer-entry';
import { ProducerState } from '../../../../src/partition/producers/producer-state';
import { memoryDisk, openStore } from '../../../storage/store-fixture';
import { textBatch } from '../../../support/fixtures';
import { PartitionWorld, TOPIC_ID } from '../../../support/partition-world';

const batchOf = (producerId: number): Buffer => textBatch('k=v', { producer: `${producerId}/0/0` });

test.each([
  ['is adopted at its entry', 1, 1, [8]],
  ['waits for its entry', 2, 1, [7]],
  ['is dropped if its entry has an older term', 1, 2, [7]],
  ['is dropped if its entry has a newer term', 1, 0, [7]],
  ['is dropped if a newer term begins before its entry', 2, 0, [7]],
])('an awaited state %s', (outcome, entriesAhead, termsAhead, producerIds) => {
  const world = new PartitionWorld();
  world.append(world.create(), batchOf(7));
  world.restart();
  const producers = new ProducerState();
  producers.append(1, infoOf(batchOf(8), 0)!);
  producers.applyTo(1);
  const log = world.store.log({ topicId: TOPIC_ID, partition: 0 })!;
  const awaited = {
    index: log.lastIndex + entriesAhead,
    term: log.lastTerm + termsAhead,
    bytes: encodeSavedState({ highWatermark: 1, memberships: [], producers }),
  };
  log.saveCommittedState({ ...log.savedState!, awaited });
  // The replica commits one entry of the next term.
  const partition = world.create();
  expect([...partition.describeProducers()].map(({ producerId }) => producerId)).toEqual(producerIds);
  expect(world.lines.filter((line) => line.includes('pyralog cluster verify'))).toHaveLength(
    outcome.startsWith('is dropped') ? 1 : 0,
  );
  expect(partition.producerSizeBytes - partition.producers.sizeBytes).toBe(
    outcome.startsWith('waits') ? awaited.bytes.length : 0,
  );
  world.restart();
  expect(world.store.log(log.key)!.savedState!.awaited).toEqual(
    outcome.startsWith('waits') ? awaited : undefined,
  );
});

test('an adopted state does not bring back aborted transactions that compaction has dropped', () => {
  const aborted = [1, 3, 5].map((lastOffset) => ({
    producerId: 7,
    firstOffset: lastOffset - 1,
    lastOffset,
    lastStableOffset: lastOffset + 1,
  }));
  const [leader, follower] = [new ProducerState(), new ProducerState()];
  leader.replaceTransactions({ open: [], aborted });
  follower.replaceTransactions({ open: [], aborted: aborted.slice(1, 2) });
  follower.adopt(9, leader, 5);
  expect(follower.allTransactions().aborted).toEqual(aborted.slice(1));
});

// Every later version must read this directory. Its node was killed just after it had installed a copy that ends with the
// abort marker of producer 7. On the leader, producer 8 had begun a transaction since.
test('both states of a copy are read from a golden directory', () => {
  const { disk, queue } = memoryDisk();
  const packed = readFileSync(join(__dirname, 'testdata', 'awaited-state.json.gz'));
  for (const [path, text] of Object.entries<string>(JSON.parse(gunzipSync(packed).toString()).files))
    disk.put(path, Buffer.from(text, 'base64'));
  const saved = openStore(disk, queue).store.log({ topicId: TOPIC_ID, partition: 0 })!.savedState!;
  expect(saved).toMatchObject({ index: 10, isChecked: true, awaited: { index: 12, term: 1 } });
  const aborted = [{ producerId: 7, firstOffset: 0, lastOffset: 7, lastStableOffset: 8 }];
  expect(
    [saved, saved.awaited!].map(({ bytes }) => decodeSavedState(bytes).producers.allTransactions()),
  ).toEqual([
    { open: [], aborted },
    { open: [{ producerId: 8, firstOffset: 8 }], aborted },
  ]);
});
