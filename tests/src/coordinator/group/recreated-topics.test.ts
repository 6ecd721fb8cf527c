// A coordinator may learn of a deletion after another one has accepted offsets for the next topic with that name.
import { decodeGroupRecord } from '../../../../protocol';
import { groupKinds } from '../../../../src/coordinator/group/all/coordinator';
import { tombstonesOf } from '../../../../src/coordinator/group/expiry';
import { commitOffsets, fetchOffsets } from '../../../../src/coordinator/group/offsets';
import { GroupShard } from '../../../../src/coordinator/group/shard';
import { emptyImage, ImageEdit } from '../../../../src/metadata/image';
import type { MachineRecord } from '../../../../src/replicated/machine';
import { groupContext } from './group-context';

const OLD_ID = '11111111-1111-4111-8111-111111111111';
const NEW_ID = '22222222-2222-4222-8222-222222222222';
const PRODUCER_ID = 7;

let shard: GroupShard;
let nextOffset: number;

beforeEach(() => {
  const edit = new ImageEdit(emptyImage('c'));
  edit.apply({ kind: 'topic', topicId: NEW_ID, name: 't' });
  edit.apply({ kind: 'partition', topicId: NEW_ID, index: 0, replicas: [1] });
  const image = edit.done(2);
  shard = new GroupShard({ ...groupContext(), image: () => image }, groupKinds);
  nextOffset = 0;
});

function commit(
  topicId: string,
  offset: number,
  { retentionTimeMs = -1, producerId = -1 } = {},
): MachineRecord {
  const partitions = [
    { partitionIndex: 0, committedOffset: offset, committedLeaderEpoch: -1, committedMetadata: '' },
  ];
  const member = { groupId: 'g', generationId: -1, memberId: '', groupInstanceId: null };
  const request = {
    ...member,
    retentionTimeMs,
    canMissGroup: false,
    topics: [{ name: 't', topicId, partitions }],
  };
  const record = commitOffsets(shard.context, shard, request, 1_000).records[0]!;
  shard.replay(record, nextOffset++, producerId);
  return record;
}

function forget(id: string): void {
  for (const record of tombstonesOf(shard, [{ name: 't', id }], 10)) shard.replay(record, nextOffset++, -1);
}

function fetched(isByName = true): number[] {
  const topics = isByName ? [{ name: 't', topicId: NEW_ID, partitionIndexes: [0] }] : null;
  const request = { groupId: 'g', memberId: null, memberEpoch: -1, requireStable: false, topics };
  return fetchOffsets(shard, request).topics.flatMap(({ partitions }) =>
    partitions.map(({ committedOffset }) => committedOffset),
  );
}

describe.each([-1, 60_000])('with retention time %i', (retentionTimeMs) => {
  test('an offset is deleted only with its own topic', () => {
    commit(NEW_ID, 5, { retentionTimeMs });
    forget(OLD_ID);
    expect(fetched()).toEqual([5]);
    forget(NEW_ID);
    expect(fetched()).toEqual([-1]);
  });

  test('an offset of the deleted topic is not returned for the new one', () => {
    commit(OLD_ID, 900, { retentionTimeMs });
    expect(fetched()).toEqual([-1]);
  });
});

test('a request for all offsets leaves out those of an earlier topic with the name', () => {
  commit(OLD_ID, 900);
  expect(fetched(false)).toEqual([]);
  commit(NEW_ID, 5);
  expect(fetched(false)).toEqual([5]);
});

test('an offset with a retention time is still a record of version 1', () => {
  const { key, value } = commit(NEW_ID, 5, { retentionTimeMs: 60_000 });
  expect(value!.readInt16BE(0)).toBe(1);
  expect(decodeGroupRecord(key!, value)!.value).toMatchObject({ offset: 5, expireTimestamp: 61_000 });
});

test('the deletion spares the offset that an open transaction has for the new topic', () => {
  commit(OLD_ID, 900);
  commit(NEW_ID, 5, { producerId: PRODUCER_ID });
  forget(OLD_ID);
  shard.endTransaction(PRODUCER_ID, true);
  expect(fetched()).toEqual([5]);
});

test('the deletion spares an offset of the new topic while a transaction has one for the old topic', () => {
  commit(OLD_ID, 900, { producerId: PRODUCER_ID });
  commit(NEW_ID, 5);
  forget(OLD_ID);
  shard.endTransaction(PRODUCER_ID, true);
  expect(fetched()).toEqual([5]);
});
