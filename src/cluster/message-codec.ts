/**
 * Encodes Raft messages as frames. The kind of the frame is that of the message; the link identifies
 * sender and receiver, and numbers the logs (`dialled-link.ts`). Entries are sent as stored, with
 * the fields that storage needs.
 */
import type { ReplicaId } from '../../raft';
import { EntryKind, type LogEntry } from '../../storage';
import { LinkFormatError, type ReceivedFrame } from './frame-reader';
import type { FrameWriter } from './frame-writer';
import { APPEND_KIND } from './link-frames';
import type { LeasedEntry, RaftMessage } from './types';

/** Wire format: a number never changes its meaning. 0 to 15 are reserved for Raft. */
const kinds: Readonly<Record<RaftMessage['kind'], number>> = {
  'pre-vote': 1,
  'pre-vote-response': 2,
  vote: 3,
  'vote-response': 4,
  append: APPEND_KIND,
  'append-accepted': 6,
  'append-rejected': 7,
  heartbeat: 8,
  'heartbeat-response': 9,
  'term-notice': 10,
  'timeout-now': 11,
};

const kindNames = Object.keys(kinds) as readonly RaftMessage['kind'][];

export const isMessageFrame = (frame: ReceivedFrame): boolean =>
  frame.kind >= 1 && frame.kind <= kindNames.length;

/** Kind, index, term, offset, span and size with one byte each, and eight bytes of the timestamp. */
const ENTRY_SIZE_BYTES_MIN = 14;
/** Terms are stored as int32. This leaves room for the elections that follow. */
export const TERM_MAX = 2 ** 31 - 2 ** 24;

export function writeMessage(writer: FrameWriter, log: number, message: RaftMessage): void {
  writer.begin(kinds[message.kind]);
  writer.number(log);
  writer.number(message.term);
  switch (message.kind) {
    case 'pre-vote':
      writer.number(message.lastIndex);
      writer.number(message.lastTerm);
      if (message.takesVote === true) writer.byte(1);
      break;
    case 'vote':
      writer.number(message.lastIndex);
      writer.number(message.lastTerm);
      writer.byte(message.transfer ? 1 : 0);
      break;
    case 'pre-vote-response':
      writer.byte(message.granted ? 1 : 0);
      if (message.isVoting === true) writer.byte(1);
      break;
    case 'vote-response':
      writer.byte(message.granted ? 1 : 0);
      break;
    case 'append':
      writer.number(message.previousIndex);
      writer.number(message.previousTerm);
      writer.number(message.commitIndex);
      writeEntries(writer, message.entries, message.previousIndex);
      if (message.previousId === undefined) break;
      writer.makeRoom(8);
      writer.number(message.previousId);
      break;
    case 'append-accepted':
      writer.number(message.matchIndex);
      break;
    case 'append-rejected':
      writer.number(message.rejectedIndex);
      writer.number(message.hintIndex);
      writer.number(message.hintTerm);
      break;
    case 'heartbeat':
      writer.number(message.commitIndex);
      writer.number(message.readSequence);
      break;
    case 'heartbeat-response':
      writer.number(message.readSequence);
      break;
    case 'term-notice':
    case 'timeout-now':
      break;
    default:
      message satisfies never;
  }
  writer.end();
}

/** Indexes are written as differences to the previous one: a compacted log has gaps. */
function writeEntries(writer: FrameWriter, entries: readonly LogEntry[], previousIndex: number): void {
  writer.number(entries.length);
  let before = previousIndex;
  for (const entry of entries) {
    writer.makeRoom(64);
    writer.byte(entry.kind);
    writer.number(entry.index - before);
    writer.number(entry.term);
    writer.number(entry.baseOffset);
    writer.number(entry.nextOffset - entry.baseOffset);
    writer.timestamp(entry.maxTimestamp);
    writer.bytes(entry.bytes);
    before = entry.index;
  }
}

/**
 * Reads the frame after its log number. The receiver owns the memory of the entries, and the lease of each.
 * @throws LinkFormatError
 */
export function readMessage(frame: ReceivedFrame, from: ReplicaId, to: ReplicaId): RaftMessage {
  const message = readBody(frame, from, to);
  frame.end();
  frame.lease?.release();
  return message;
}

function readBody(frame: ReceivedFrame, from: ReplicaId, to: ReplicaId): RaftMessage {
  const term = frame.number();
  if (term > TERM_MAX) throw new LinkFormatError(`term ${term} is above ${TERM_MAX}`);
  const kind = kindNames[frame.kind - 1]!;
  switch (kind) {
    case 'pre-vote': {
      const preVote = { kind, from, to, term, lastIndex: frame.number(), lastTerm: frame.number() };
      return frame.restSizeBytes === 0 ? preVote : { ...preVote, takesVote: frame.byte() === 1 };
    }
    case 'vote':
      return {
        kind,
        from,
        to,
        term,
        lastIndex: frame.number(),
        lastTerm: frame.number(),
        transfer: frame.byte() === 1,
      };
    case 'pre-vote-response': {
      const response = { kind, from, to, term, granted: frame.byte() === 1 };
      if (frame.restSizeBytes === 0) return response;
      return { ...response, isVoting: frame.byte() === 1 && response.granted };
    }
    case 'vote-response':
      return { kind, from, to, term, granted: frame.byte() === 1 };
    case 'append': {
      const previousIndex = frame.number();
      const previousTerm = frame.number();
      const commitIndex = frame.number();
      const entries = readEntries(frame, previousIndex);
      const previousId = frame.restSizeBytes === 0 ? undefined : frame.number();
      return { kind, from, to, term, previousIndex, previousTerm, previousId, commitIndex, entries };
    }
    case 'append-accepted':
      return { kind, from, to, term, matchIndex: frame.number() };
    case 'append-rejected':
      return {
        kind,
        from,
        to,
        term,
        rejectedIndex: frame.number(),
        hintIndex: frame.number(),
        hintTerm: frame.number(),
      };
    case 'heartbeat':
      return { kind, from, to, term, commitIndex: frame.number(), readSequence: frame.number() };
    case 'heartbeat-response':
      return { kind, from, to, term, readSequence: frame.number() };
    case 'term-notice':
    case 'timeout-now':
      return { kind, from, to, term };
    default:
      return kind satisfies never;
  }
}

function readEntries(frame: ReceivedFrame, previousIndex: number): readonly LeasedEntry[] {
  const count = frame.number();
  if (count === 0) return [];
  if (count > frame.restSizeBytes / ENTRY_SIZE_BYTES_MIN)
    throw new LinkFormatError(`${count} entries in ${frame.restSizeBytes} bytes`);
  frame.own();
  const { lease } = frame;
  const entries: LeasedEntry[] = [];
  let index = previousIndex;
  for (let at = 0; at < count; at++) {
    const kind = frame.byte() as EntryKind;
    const step = frame.number();
    if (step === 0) throw new LinkFormatError(`two entries with index ${index}`);
    index += step;
    const term = frame.number();
    const baseOffset = frame.number();
    const nextOffset = baseOffset + frame.number();
    const maxTimestamp = frame.timestamp();
    lease?.retain();
    // Raft and the log keep the payloads of other kinds.
    if (kind !== EntryKind.batch) lease?.preventReuse();
    entries.push({ index, term, kind, baseOffset, nextOffset, maxTimestamp, bytes: frame.bytes(), lease });
  }
  return entries;
}
