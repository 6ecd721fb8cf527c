// What an import or export makes of the logs of the transaction and group coordinators.
import { encodeGroupRecord, zeroUuid } from '../../../../protocol';
import { baseOffsetOf, leaderEpochOf, producerEpochOf, readEndMarker } from '../../../../protocol/batch';
import { readTransaction } from '../../../../src/coordinator/transaction/records';
import { replayGroups } from '../../../../src/migration/kafka-dir/groups';
import { TransactionOutcomes } from '../../../../src/migration/kafka-dir/transactions';
import {
  committed,
  controlBatch,
  inTransaction,
  marker,
  recordBatch,
  topicIdOf,
  transactionState,
} from './support/kafka-files';

async function* chunksOf(...batches: Buffer[]) {
  yield { batches: Buffer.concat(batches), startsSegment: true };
}

const unknown = { key: Buffer.from([0x7f, 0]), value: Buffer.alloc(2) };
const deleted = ({ key }: { key: Buffer }) => ({ key, value: null });

describe('TransactionOutcomes', () => {
  const STATES = ['Empty', 'Ongoing', 'PrepareCommit', 'PrepareAbort', 'CompleteCommit', 'CompleteAbort'];
  const open = {
    producerId: 7,
    producerEpoch: 0,
    lastSequence: 0,
    lastTimestamp: 0,
    coordinatorEpoch: -1,
    transactionStartOffset: 0,
  };
  const END = { endOffset: 10, leaderEpoch: 3 };
  const listed = { topic: 'txn', partition: 0 };

  test.each([
    ['PrepareCommit', 'txn', 0, true, 'CompleteCommit', 0],
    ['PrepareCommit', 'txn', 1, false, 'CompleteCommit', 0],
    ['PrepareCommit', 'other', 0, false, 'CompleteCommit', 0],
    ['PrepareAbort', 'txn', 0, false, 'CompleteAbort', 0],
    ['Ongoing', 'txn', 0, false, 'CompleteAbort', 1],
    ['CompleteCommit', 'txn', 0, false, 'CompleteCommit', 0],
    ['Empty', 'txn', 0, false, 'Empty', 0],
  ])(
    'in state %s, a transaction that is open in %s-%i is committed: %s',
    async (before, topic, partition, isCommit, state, producerEpoch) => {
      const outcomes = new TransactionOutcomes(1);
      const [record] = await outcomes.replay(
        chunksOf(recordBatch(0, [transactionState('id', 7, STATES.indexOf(before))])),
      );
      expect(readTransaction(record!)!.transaction).toMatchObject({ state, producerEpoch });
      const [batch] = outcomes.markers({ topic, partition }, [open], END);
      expect(readEndMarker(batch!, 0)).toMatchObject({ isCommit, coordinatorEpoch: 0 });
      expect([producerEpochOf(batch!, 0), outcomes.aborted.has(7), outcomes.isCommitted(8, listed)]).toEqual([
        producerEpoch,
        !isCommit,
        false,
      ]);
    },
  );

  test('only the last record of a transactional id counts', async () => {
    const outcomes = new TransactionOutcomes(1);
    const gone = transactionState('gone', 50, 2);
    const records = [
      transactionState('a', 7, 2),
      gone,
      unknown,
      deleted(gone),
      transactionState('a', 7, 1, { nextProducerId: 9 }),
      transactionState('b', 3, 0),
    ];
    expect(await outcomes.replay(chunksOf(marker(0, 1, true), recordBatch(1, records)))).toHaveLength(2);
    expect([
      outcomes.isCommitted(7, listed),
      outcomes.isCommitted(50, listed),
      outcomes.producerIdMax,
    ]).toEqual([false, false, 9]);
    await expect(
      outcomes.replay(chunksOf(recordBatch(4, [{ ...gone, value: Buffer.alloc(3) }]))),
    ).rejects.toThrow('the record at offset 4');
  });

  test('markers are consecutive, and have epochs that the partition accepts', () => {
    const outcomes = new TransactionOutcomes(1);
    const producers = [
      { ...open, producerEpoch: 4, coordinatorEpoch: 2 },
      { ...open, transactionStartOffset: -1, coordinatorEpoch: 6 },
      open,
    ];
    const fields = outcomes
      .markers(listed, producers, END)
      .map((batch) => [
        baseOffsetOf(batch, 0),
        leaderEpochOf(batch, 0),
        producerEpochOf(batch, 0),
        readEndMarker(batch, 0)!.coordinatorEpoch,
      ]);
    expect([fields, outcomes.coordinatorEpochMax]).toEqual([
      [
        [10, 3, 4, 2],
        [11, 3, 0, 0],
      ],
      6,
    ]);
  });
});

describe('replayGroups', () => {
  const replay = (...batches: Buffer[]) =>
    replayGroups(chunksOf(...batches), (producerId) => producerId === 9);

  // `5/1` commits offset 5 in a transaction of producer 1. Producer 9 has decided to commit.
  test.each([
    ['5 4', [4]],
    ['5 delete', []],
    ['5/1 commit/1', [5]],
    ['4 5/1 abort/1', [4]],
    ['4 5/1', [4]],
    ['4 5/9', [5]],
    ['5/1 6 commit/1', [6]],
    ['5/1 6/2 commit/2 commit/1', [6]],
    ['5/1 delete commit/1', []],
    ['5/9 abort/9 commit/9', []],
    ['5/1 other/1 commit/1', [5, 0]],
  ])('the log "%s" leaves the offsets %j', async (log, expected) => {
    const batches = log.split(' ').map((entry, at) => {
      const [word, id] = entry.split('/');
      if (word === 'commit' || word === 'abort') return marker(at, Number(id), word === 'commit');
      const record = committed('g', word === 'other' ? 'u' : 't', Number(word) || 0);
      return recordBatch(
        at,
        [word === 'delete' ? deleted(record) : record],
        id ? inTransaction(Number(id)) : {},
      );
    });
    expect((await replay(...batches)).offsets.map((one) => one.committed.offset)).toEqual(expected);
  });

  test('offsets lose their leader epochs, and a legacy key replaces a current one', async () => {
    const key = (partition: number) => ({ group: 'g', topic: 't', partition });
    const value = { offset: 5, metadata: 'm', commitTimestamp: 8 };
    const { offsets } = await replay(
      recordBatch(0, [
        committed('g', 't', 1),
        encodeGroupRecord('LegacyOffsetCommit', key(0), value),
        encodeGroupRecord('OffsetCommit', key(1), { ...value, expireTimestamp: 9 }, 1),
        encodeGroupRecord('OffsetCommit', key(2), { ...value, leaderEpoch: 7, topicId: topicIdOf('t') }),
      ]),
    );
    const plain = {
      offset: 5,
      metadata: 'm',
      leaderEpoch: -1,
      commitTimestampMs: 8,
      expireTimestampMs: -1,
      topicId: zeroUuid,
    };
    expect(offsets.map((one) => one.committed)).toEqual([
      plain,
      { ...plain, expireTimestampMs: 9 },
      { ...plain, topicId: topicIdOf('t') },
    ]);
  });

  test('other records stay in the order of their last writes, and unknown ones are counted', async () => {
    const [a, b, c] = ['a', 'b', 'c'].map((group) =>
      encodeGroupRecord(
        'GroupMetadata',
        { group },
        { protocolType: '', generation: 1, protocol: null, leader: null, members: [] },
      ),
    );
    const gone = { ...unknown, key: Buffer.from([0x7f, 1]) };
    const records = [
      a!,
      b!,
      c!,
      a!,
      deleted(c!),
      unknown,
      unknown,
      gone,
      deleted(gone),
      Buffer.from('no key'),
    ];
    expect(await replay(controlBatch(0, 2, Buffer.alloc(1)), recordBatch(1, records))).toEqual({
      offsets: [],
      others: [b, a],
      unknownCount: 1,
    });
    await expect(replay(recordBatch(4, [{ ...a!, value: Buffer.alloc(3) }]))).rejects.toThrow(
      'the record at offset 4',
    );
  });
});
