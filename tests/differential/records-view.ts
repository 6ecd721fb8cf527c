/** Record batches as objects, so that every field of each batch and record is compared by name. */
import {
  attributesOf,
  baseOffsetOf,
  baseSequenceOf,
  baseTimestampOf,
  batchEnd,
  compressionOf,
  HEADER_SIZE_BYTES,
  isControl,
  isCrcValid,
  isLogAppendTime,
  lastOffsetDeltaOf,
  leaderEpochOf,
  magicOf,
  maxTimestampOf,
  producerEpochOf,
  producerIdOf,
  readEndMarker,
  recordCountOf,
  recordsOf,
  sizeBytesOf,
} from '../../protocol/batch';
import { innerMessages, type OldMessage, readMessageSet } from '../support/message-sets';
import { bytesText, type Lens } from './normalise';

const DEAD_LETTER_HEADER = '__dlq.errors.offset';

/** The batches in `bytes`; an incomplete one at the end becomes an element that says so. */
export function viewRecords(bytes: Buffer, lens: Lens): readonly unknown[] {
  if (bytes[16] === 0 || bytes[16] === 1) return viewMessages(bytes, lens);
  const batches: unknown[] = [];
  let at = 0;
  while (bytes.length - at >= HEADER_SIZE_BYTES) {
    const end = batchEnd(bytes, at);
    if (end <= at || end > bytes.length) break;
    batches.push(viewBatch(bytes.subarray(at, end), lens));
    at = end;
  }
  if (at < bytes.length) batches.push({ baseOffset: 'piece', recordCount: -1 });
  return batches;
}

/** Kafka fills up converted records with an incomplete message, which matters only if there is no whole one. */
function viewMessages(bytes: Buffer, lens: Lens): readonly unknown[] {
  const view = (message: OldMessage): unknown => ({
    ...message,
    timestamp: lens.moment(message.timestamp),
    key: message.key && bytesText(message.key, lens),
    value: innerMessages(message)?.map(view) ?? (message.value && bytesText(message.value, lens)),
  });
  const { messages } = readMessageSet(bytes);
  return messages.length > 0 ? messages.map(view) : [{ piece: bytes.length }];
}

function viewBatch(batch: Buffer, lens: Lens): unknown {
  // These timestamps come from the broker's clock; those of clients are compared.
  const isWrittenHere = isControl(batch, 0) || batch.includes(DEAD_LETTER_HEADER);
  const isTimedHere = isLogAppendTime(batch, 0) || isWrittenHere;
  const time = (value: number): unknown => (isTimedHere ? lens.moment(value) : value);
  return {
    baseOffset: baseOffsetOf(batch, 0),
    // Codecs may compress the same records to different sizes.
    sizeBytes: compressionOf(batch, 0) === 0 ? sizeBytesOf(batch, 0) : '<compressed>',
    leaderEpoch: lens.leaderEpoch(leaderEpochOf(batch, 0)),
    magic: magicOf(batch, 0),
    crc: isCrcValid(batch, 0) ? 'right' : 'wrong',
    attributes: attributesOf(batch, 0),
    lastOffsetDelta: lastOffsetDeltaOf(batch, 0),
    baseTimestamp: isWrittenHere ? time(baseTimestampOf(batch, 0)) : baseTimestampOf(batch, 0),
    maxTimestamp: time(maxTimestampOf(batch, 0)),
    producerId: lens.producerId(producerIdOf(batch, 0)),
    producerEpoch: producerEpochOf(batch, 0),
    baseSequence: baseSequenceOf(batch, 0),
    recordCount: recordCountOf(batch, 0),
    records: viewEach(batch, lens, time),
  };
}

function viewEach(batch: Buffer, lens: Lens, time: (value: number) => unknown): unknown {
  const marker = readEndMarker(batch, 0);
  if (marker !== null) return { ...marker, coordinatorEpoch: lens.coordinatorEpoch(marker.coordinatorEpoch) };
  const content = (bytes: Buffer | null): string | null => (bytes === null ? null : bytesText(bytes, lens));
  try {
    return [...recordsOf(batch)].map((record) => ({
      offset: record.offset,
      timestamp: time(record.timestamp),
      key: content(record.key),
      value: content(record.value),
      headers: record.headers.map(({ key, value }) => `${key}=${content(value)}`),
    }));
  } catch {
    // Some accepted batches have unreadable records: then the bytes must be equal.
    return batch.subarray(HEADER_SIZE_BYTES).toString('hex');
  }
}
