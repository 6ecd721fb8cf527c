/** Builds and reads message sets in record formats 0 and 1 as an old client does, without the broker's code for them. */
import { buf as crc32 } from 'crc-32';
import { CompressionCode, compress, decompress } from '../../protocol/batch/compression/compression';
import { xxHash32 } from '../../protocol/batch/compression/lz4';

export interface OldMessage {
  readonly magic: number;
  readonly offset: number;
  readonly attributes: number;
  /** -1 in format 0. */
  readonly timestamp: number;
  readonly key: Buffer | null;
  readonly value: Buffer | null;
}

const int32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(value);
  return bytes;
};

const int64 = (value: number): Buffer => {
  const bytes = Buffer.alloc(8);
  bytes.writeBigInt64BE(BigInt(value));
  return bytes;
};

const sized = (bytes: Buffer | null): Buffer[] =>
  bytes === null ? [int32(-1)] : [int32(bytes.length), bytes];

/** @param body  From the magic on. */
export const framedMessage = (offset: number, body: Buffer): Buffer =>
  Buffer.concat([int64(offset), int32(4 + body.length), int32(crc32(body)), body]);

export function oldMessage(fields: Partial<OldMessage>): Buffer {
  const { attributes = 0, key = null, magic = 1, offset = 0, timestamp = -1, value = null } = fields;
  const time = magic === 0 ? [] : [int64(timestamp)];
  return framedMessage(
    offset,
    Buffer.concat([Buffer.of(magic, attributes), ...time, ...sized(key), ...sized(value)]),
  );
}

/** The checksum of an lz4 header without optional fields. Format 0 includes the four bytes of the magic number. */
const lz4Checksum = (frame: Buffer, magic: number): number =>
  (xxHash32(frame, magic === 0 ? 0 : 4, 6) >>> 8) & 0xff;

export function wrapped(codec: CompressionCode, messages: Buffer, fields: Partial<OldMessage> = {}): Buffer {
  const value = compress(codec, null, messages);
  if (codec === CompressionCode.lz4) value[6] = lz4Checksum(value, fields.magic ?? 1);
  return oldMessage({ ...fields, attributes: codec | (fields.attributes ?? 0), value });
}

/** Numbers the messages from 0, and wraps them unless the codec is `none`. */
export function messageSet(
  magic: number,
  codec: CompressionCode,
  messages: readonly Partial<OldMessage>[],
): Buffer {
  const plain = Buffer.concat(messages.map((message, offset) => oldMessage({ magic, offset, ...message })));
  return codec === CompressionCode.none
    ? plain
    : wrapped(codec, plain, { magic, offset: messages.length - 1 });
}

/** The outer messages, and the size of an incomplete one after them. @throws if a message is invalid. */
export function readMessageSet(bytes: Buffer): { messages: OldMessage[]; restSizeBytes: number } {
  const messages: OldMessage[] = [];
  let rest = bytes;
  while (rest.length >= 12 && rest.length >= 12 + rest.readInt32BE(8)) {
    const message = rest.subarray(0, 12 + rest.readInt32BE(8));
    if (crc32(message.subarray(16)) !== message.readInt32BE(12)) throw new Error('wrong checksum');
    const magic = message[16]!;
    let at = magic === 0 ? 18 : 26;
    const field = (): Buffer | null => {
      const length = message.readInt32BE(at);
      at += 4 + Math.max(length, 0);
      return length === -1 ? null : message.subarray(at - length, at);
    };
    const [offset, timestamp] = [
      message.readBigInt64BE(0),
      magic === 0 ? -1 : message.readBigInt64BE(18),
    ].map(Number);
    messages.push({
      magic,
      offset: offset!,
      attributes: message[17]!,
      timestamp: timestamp!,
      key: field(),
      value: field(),
    });
    if (at !== message.length) throw new Error('wrong length');
    rest = rest.subarray(at);
  }
  return { messages, restSizeBytes: rest.length };
}

/** The messages inside a wrapper, as they were written; null for an uncompressed message. */
export function innerMessages({ attributes, magic, value }: OldMessage): OldMessage[] | null {
  const codec = attributes & 7;
  if (codec === CompressionCode.none) return null;
  const payload = Buffer.from(value!);
  if (codec === CompressionCode.lz4) {
    if (payload[6] !== lz4Checksum(payload, magic)) throw new Error('wrong checksum of the lz4 header');
    payload[6] = lz4Checksum(payload, 1);
  }
  return readMessageSet(decompress(codec, payload, 1 << 28)).messages;
}

/** The messages that a consumer gets, with their absolute offsets. */
export function consumedMessages(bytes: Buffer | null): OldMessage[] {
  return readMessageSet(bytes ?? Buffer.alloc(0)).messages.flatMap((outer) => {
    const inner = innerMessages(outer) ?? [outer];
    const shift = outer.magic === 0 ? 0 : outer.offset - inner.at(-1)!.offset;
    return inner.map((message) => ({ ...message, offset: message.offset + shift }));
  });
}
