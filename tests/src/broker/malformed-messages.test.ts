import type { RaftMessage } from '../../../src/cluster/types';
import { EntryKind, type LogEntry } from '../../../storage';
import { createTarget, poser } from '../../fuzz/contents/link-messages';

const head = { from: poser, to: poser, term: 9 };
const raft = (message: RaftMessage) => ({ isMetadata: false, message });
const body = (topic: string, value: unknown) => ({ topic, body: JSON.stringify(value) });

function append(fields: Partial<LogEntry>) {
  const empty = { index: 2, term: 9, baseOffset: 0, nextOffset: 0, maxTimestamp: -1, bytes: Buffer.alloc(0) };
  const entries = [{ ...empty, kind: EntryKind.noop, ...fields }];
  return raft({ ...head, kind: 'append', previousIndex: 1, previousTerm: 1, commitIndex: 2, entries });
}

test('a malformed message from a peer closes its link, and the broker goes on serving clients', async () => {
  const target = createTarget();
  const malformed = [
    raft({ ...head, kind: 'vote', term: 2 ** 31, lastIndex: 9, lastTerm: 9, transfer: true }),
    append({ kind: EntryKind.batch, nextOffset: 1 }),
    append({ nextOffset: 1 }),
    append({ kind: EntryKind.logStart }),
    append({ kind: EntryKind.producerExpiry }),
    body('metadata.decide', { change: 'delete-topics', request: {}, timeoutMs: 1 }),
    body('metadata.has', { endOffset: 1_000, partitions: null }),
    body('metadata.transfer', { topicId: { toString: 0 }, index: 0, nodeId: 1 }),
    body('metadata.leaders', [['$id', [[0, 9, 50, null]]]]),
    body('relay', { toId: 1 }),
    body('partition.repair', { key: { topicId: '$id', partition: 0 }, term: 2 ** 31 }),
  ];
  for (const input of malformed)
    expect([input, await target.run({ nodeId: 2, ...input })]).toEqual([input, 'rejected']);
  expect(await target.run({ nodeId: 2, ...body('high-watermarks', [['$id', 0]]) })).toBe('accepted');
});
