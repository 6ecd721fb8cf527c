import { crc32c } from '../../../protocol/batch';
import { renderMessage } from '../../../raft';
import { LinkFormatError, LinkReader, type ReceivedFrame } from '../../../src/cluster/frame-reader';
import { FrameWriter } from '../../../src/cluster/frame-writer';
import { readMessage, writeMessage } from '../../../src/cluster/message-codec';
import type { LeasedEntry, RaftMessage } from '../../../src/cluster/types';
import { EntryKind, type LogEntry } from '../../../storage';
import { SeededRandom } from '../../sim/random';

const from = { nodeId: 1, incarnation: '1' };
const to = { nodeId: 2, incarnation: '1' };
const group = 300;

const entry = (index: number, bytes: Buffer, maxTimestamp = 1_767_225_600_000): LogEntry => ({
  index,
  term: 7,
  kind: EntryKind.batch,
  baseOffset: 10 * index,
  nextOffset: 10 * index + 3,
  maxTimestamp,
  bytes,
});

/** One message of each kind, with special values. */
const samples: readonly RaftMessage[] = [
  { kind: 'pre-vote', from, to, term: 8, lastIndex: 1_000_000, lastTerm: 7 },
  { kind: 'pre-vote-response', from, to, term: 8, granted: true },
  { kind: 'vote', from, to, term: 8, lastIndex: 2 ** 53 - 1, lastTerm: 7, transfer: true },
  { kind: 'vote-response', from, to, term: 8, granted: false },
  {
    kind: 'append',
    from,
    to,
    term: 7,
    previousIndex: 41,
    previousTerm: 6,
    commitIndex: 40,
    entries: [entry(42, Buffer.from('batch')), entry(44, Buffer.alloc(0), -1)],
  },
  { kind: 'append', from, to, term: 7, previousIndex: 0, previousTerm: 0, commitIndex: 0, entries: [] },
  { kind: 'append-accepted', from, to, term: 7, matchIndex: 42 },
  { kind: 'append-rejected', from, to, term: 7, rejectedIndex: 41, hintIndex: 12, hintTerm: 3 },
  { kind: 'heartbeat', from, to, term: 7, commitIndex: 128, readSequence: 5 },
  { kind: 'heartbeat-response', from, to, term: 7, readSequence: 5 },
  { kind: 'term-notice', from, to, term: 9 },
  { kind: 'timeout-now', from, to, term: 9 },
];

function bytesOf(messages: readonly RaftMessage[]): Buffer {
  const writer = new FrameWriter();
  for (const message of messages) writeMessage(writer, group, message);
  const { sizeBytes } = writer;
  const bytes = Buffer.concat(writer.take());
  expect(bytes.length).toBe(sizeBytes);
  return bytes;
}

/** Reads `bytes` in pieces of at most `pieceSizeBytes`. */
function framesOf(bytes: Buffer, pieceSizeBytes: number, take: (frame: ReceivedFrame) => void): void {
  const reader = new LinkReader(8 * 1024 * 1024);
  for (let at = 0; at < bytes.length;) {
    const into = reader.readBuffer();
    const sizeBytes = Math.min(into.length, pieceSizeBytes, bytes.length - at);
    into.set(bytes.subarray(at, at + sizeBytes));
    reader.advance(sizeBytes);
    at += sizeBytes;
    for (let frame = reader.next(); frame !== null; frame = reader.next()) take(frame);
  }
}

function decoded(bytes: Buffer, pieceSizeBytes = bytes.length): RaftMessage[] {
  const messages: RaftMessage[] = [];
  framesOf(bytes, pieceSizeBytes, (frame) => {
    expect(frame.number()).toBe(group);
    messages.push(readMessage(frame, from, to));
  });
  return messages;
}

/** A message as text, with checksums instead of bytes. */
function textOf(message: RaftMessage): string {
  return JSON.stringify(message, (name, value) => (name === 'entries' ? value.map(entryText) : value));
}

const entryText = ({ bytes, lease: _, ...rest }: LeasedEntry): unknown => ({
  ...rest,
  bytes: `${bytes.length} ${crc32c(bytes)}`,
});

// During an upgrade brokers of two versions exchange messages: these bytes must never change.
test('the bytes of every kind of message', () => {
  const lines = samples.map(
    (message) => `${renderMessage(message)}\n  ${bytesOf([message]).toString('hex')}`,
  );
  expect(`\n${lines.join('\n')}\n`).toMatchInlineSnapshot(`
"
1->2 pre-vote term=8 last=1000000/7
  0000000801ac0208c0843d07
1->2 pre-vote-response term=8 granted
  0000000502ac020801
1->2 vote term=8 last=9007199254740991/7 transfer
  0000000e03ac0208ffffffffffffff0f0701
1->2 vote-response term=8 refused
  0000000504ac020800
1->2 append term=7 after=41/6 commit=40 [42/7 kind=0 5B, 44/7 kind=0 0B]
  0000002b05ac020729062802000107a403034279b76daa800000056261746368000207b80303bff000000000000000
1->2 append term=7 after=0/0 commit=0 []
  0000000805ac020700000000
1->2 append-accepted term=7 match=42
  0000000506ac02072a
1->2 append-rejected term=7 at=41 hint=12/3
  0000000707ac0207290c03
1->2 heartbeat term=7 commit=128 read=5
  0000000708ac0207800105
1->2 heartbeat-response term=7 read=5
  0000000509ac020705
1->2 term-notice term=9
  000000040aac0209
1->2 timeout-now term=9
  000000040bac0209
"
`);
});

test('messages arrive unchanged in pieces of any size, and stay unchanged', () => {
  const random = new SeededRandom(1);
  for (let round = 0; round < 60; round++) {
    const messages: RaftMessage[] = [];
    for (let count = random.between(1, 40); count > 0; count--) {
      const message = random.pick(samples);
      if (message.kind !== 'append') {
        messages.push(message);
        continue;
      }
      const entries: LogEntry[] = [];
      let index = random.below(2 ** 40);
      for (let left = random.below(6); left > 0; left--) {
        index += random.chance(0.9) ? 1 : random.between(2, 1000);
        const sizeBytes = random.pick([0, 1, 100, 4096, 4097, 20_000, 300_000]);
        entries.push(entry(index, Buffer.alloc(sizeBytes, index % 256), random.pick([-1, -5, 2 ** 53])));
      }
      messages.push({ ...message, previousIndex: (entries[0]?.index ?? 1) - 1, entries });
    }
    const bytes = bytesOf(messages);
    const arrived = decoded(bytes, random.pick([1000, 5000, 70_000, 10_000_000]));
    expect(arrived.map(textOf)).toEqual(messages.map(textOf));
  }
});

test('a frame with false lengths is refused before it takes memory', () => {
  const refusalOf = (hex: string): string => {
    try {
      decoded(Buffer.from(hex.replaceAll(' ', ''), 'hex'));
      return 'taken';
    } catch (error) {
      if (!(error instanceof LinkFormatError)) throw error;
      return error.message;
    }
  };
  const lies = {
    'no kind': '00000000',
    'a size above the limit': '7fffffff05',
    'a negative size': 'ffffffff05',
    'more entries than bytes': '0000000805ac02070101017f',
    'an entry longer than the frame': '0000001705ac02070101010100 01070a010000000000000000 8801'.replace(
      ' ',
      '',
    ),
    'a number without end': '0000000c06ac02ffffffffffffffffff',
    'bytes behind the message': '0000000606ac02070100',
    'a message that ends too early': '0000000406ac0207',
  };
  const refusals = Object.entries(lies).map(([lie, hex]) => `${lie}: ${refusalOf(hex)}`);
  expect(refusals).toMatchInlineSnapshot(`
[
  "no kind: a frame of 0 bytes; the limit is 8388608",
  "a size above the limit: a frame of 2147483647 bytes; the limit is 8388608",
  "a negative size: a frame of -1 bytes; the limit is 8388608",
  "more entries than bytes: 127 entries in 0 bytes",
  "an entry longer than the frame: frame of kind 5 has 0 bytes left, not 136",
  "a number without end: frame of kind 6 has a number above 2^53",
  "bytes behind the message: frame of kind 6 has 1 bytes too many",
  "a message that ends too early: frame of kind 6 ends too early",
]
`);
});

test('random bytes are refused with a LinkFormatError or read', () => {
  const random = new SeededRandom(2);
  for (let round = 0; round < 3_000; round++) {
    const bytes = bytesOf([random.pick(samples)]);
    for (let count = random.between(1, 3); count > 0; count--)
      bytes[random.between(4, bytes.length - 1)] = random.below(256);
    try {
      framesOf(bytes, bytes.length, (frame) => {
        frame.number();
        if (frame.kind >= 1 && frame.kind <= 11) readMessage(frame, from, to);
      });
    } catch (error) {
      expect(error).toBeInstanceOf(LinkFormatError);
    }
  }
});

test('an append may have a term id', () => {
  const append = {
    kind: 'append',
    from,
    to,
    term: 7,
    previousIndex: 4,
    previousTerm: 6,
    commitIndex: 0,
    entries: [],
  } as const;
  const withId = { ...append, previousId: 2 ** 31 - 1 };
  expect(decoded(bytesOf([withId, append]))).toEqual([withId, append]);
});

test('a pre-vote may take a vote', () => {
  const preVote = { kind: 'pre-vote', from, to, term: 8, lastIndex: 4, lastTerm: 7 } as const;
  const grant = { kind: 'pre-vote-response', from, to, term: 8, granted: true } as const;
  const plain = [preVote, grant];
  const marked = [
    { ...preVote, takesVote: true },
    { ...grant, isVoting: true },
  ];
  expect(decoded(bytesOf([...marked, ...plain]))).toEqual([...marked, ...plain]);
});
