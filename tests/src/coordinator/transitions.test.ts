// Each case replays a log, which may hold anything, and then checks new records.
import { encodeGroupRecord, encodeShareStateRecord, zeroUuid } from '../../../protocol';
import { groupKinds } from '../../../src/coordinator/group/all/coordinator';
import { ClassicGroup } from '../../../src/coordinator/group/classic/group';
import { groupRecord } from '../../../src/coordinator/group/classic/records';
import { newMember } from '../../../src/coordinator/group/consumer/member';
import {
  currentRecord,
  epochRecord,
  targetEpochRecord,
} from '../../../src/coordinator/group/consumer/records';
import { GroupShard } from '../../../src/coordinator/group/shard';
import { ShareStateShard, snapshotRecord } from '../../../src/coordinator/share-state/shard';
import { transactionRecord, transactionTombstone } from '../../../src/coordinator/transaction/records';
import { TransactionShard } from '../../../src/coordinator/transaction/shard';
import type { TransactionState } from '../../../src/coordinator/transaction/types';
import type { Machine, MachineRecord } from '../../../src/replicated/machine';
import { groupContext } from './group/group-context';

type Case = [log: string, records: string, broken: string | null];

function checked(
  machine: Machine,
  recordOf: (...words: string[]) => MachineRecord,
  log: string,
  next: string,
) {
  const recordsOf = (text: string) =>
    text === '' ? [] : text.split(', ').map((one) => recordOf(...one.split(' ')));
  for (const [offset, record] of recordsOf(log).entries()) machine.replay(record, offset, -1);
  return machine.check!(recordsOf(next))?.replace(/^.*?, /, '') ?? null;
}

/** State, producer id, epoch, the partition of `t`, and the next producer id. */
function transaction(state: string, id = '', epoch = '', partition = '0', nextId = '-1'): MachineRecord {
  if (state === 'Dead') return transactionTombstone('a');
  return transactionRecord(
    {
      transactionalId: 'a',
      state: state as TransactionState,
      producerId: Number(id),
      producerEpoch: Number(epoch),
      previousProducerId: Number(id),
      nextProducerId: Number(nextId),
      lastProducerEpoch: -1,
      partitions: new Map([['t', new Set([Number(partition)])]]),
      timeoutMs: 1,
      startMs: 0,
      updatedMs: 0,
      transactionVersion: 2,
    },
    2,
  );
}

test.each<Case>([
  ['', 'Ongoing 5 0', 'Ongoing cannot follow Dead'],
  ['Ongoing 5 0', 'Dead', 'Dead cannot follow Ongoing'],
  ['Empty 5 0', 'PrepareCommit 5 1', 'PrepareCommit cannot follow Empty'],
  ['PrepareAbort 5 2', 'CompleteCommit 5 1', 'CompleteCommit cannot follow PrepareAbort'],
  [
    'PrepareAbort 5 2',
    'CompleteAbort 5 1',
    'CompleteAbort of producer 5 (epoch 1) cannot follow PrepareAbort of producer 5 (epoch 2)',
  ],
  ['Empty 5 2', 'Empty 5 1', 'Empty of producer 5 (epoch 1) cannot follow Empty of producer 5 (epoch 2)'],
  ['Ongoing 5 0 0', 'PrepareCommit 5 1 1', 'PrepareCommit lacks the partition t-0'],
  ['PrepareCommit 5 32767 0 6', 'CompleteCommit 6 0', null],
  ['PrepareAbort 5 2, CompleteCommit 5 1', 'Ongoing 5 1', null],
])('a transaction: after "%s", "%s" gives %s', (log, next, broken) => {
  expect(checked(new TransactionShard(), transaction, log, next)).toBe(broken);
});

function group(what: string, text = ''): MachineRecord {
  const epoch = Number(text);
  if (what === 'deleted') return encodeGroupRecord('ConsumerGroupMetadata', { groupId: 'g' }, null);
  if (what === 'group') return epochRecord('g', epoch, 0);
  if (what === 'target') return targetEpochRecord('g', epoch, 0);
  if (what === 'member') return currentRecord('g', { ...newMember('m'), memberEpoch: epoch });
  return groupRecord(Object.assign(new ClassicGroup('g', 0), { generationId: epoch }));
}

test.each<Case>([
  ['group 5', 'group 5', 'group epoch 5 cannot follow 5'],
  ['group 5', 'group 6, target 5', 'assignment epoch 5 is not the group epoch 6'],
  ['group 5, target 5, member 5', 'member 4', 'epoch 4 of member "m" cannot follow 5 at assignment epoch 5'],
  ['generation 5', 'generation 4', 'generation 4 cannot follow 5'],
  ['group 5', 'deleted, group 2', null],
  ['group 9, target 9, member 9, group 5', 'group 6, target 6, member 6', null],
])('a group: after "%s", "%s" gives %s', (log, next, broken) => {
  expect(checked(new GroupShard(groupContext(), groupKinds), group, log, next)).toBe(broken);
});

/** The epochs of the snapshot, the leader and the state. */
function share(what: string, ...epochs: string[]): MachineRecord {
  const [snapshotEpoch = 0, leaderEpoch = 0, stateEpoch = 0] = epochs.map(Number);
  const place = { groupId: 'g', topicId: zeroUuid, partition: 0 };
  const common = { snapshotEpoch, leaderEpoch, startOffset: 0, deliveryCompleteCount: 0 };
  return what === 'update'
    ? encodeShareStateRecord('ShareUpdate', place, { ...common, stateBatches: [] })
    : snapshotRecord({ ...common, place, stateEpoch, batches: [], createdMs: 0, writtenMs: 0 });
}

test.each<Case>([
  ['', 'update 0 1', 'an update needs a snapshot before it'],
  ['snapshot 3 4 5', 'snapshot 3 4 5', 'snapshot epoch 3 cannot follow 3'],
  ['snapshot 3 4 5', 'snapshot 4 4 4', 'state epoch 4 cannot follow 5'],
  ['snapshot 3 4 5', 'update 3 3', 'leader epoch 3 cannot follow 4'],
  ['snapshot 3 4 5', 'snapshot 4 0 5', null],
  ['snapshot 3 4 5, snapshot 1 2 2', 'update 1 2', null],
])('a share partition: after "%s", "%s" gives %s', (log, next, broken) => {
  expect(checked(new ShareStateShard(), share, log, next)).toBe(broken);
});
