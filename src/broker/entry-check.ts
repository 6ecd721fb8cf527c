/** The log assumes well-formed entries, so entries from a link are validated before Raft sees them. */
import { HEADER_SIZE_BYTES } from '../../protocol/batch';
import { EntryKind, type LogEntry } from '../../storage';
import { LinkFormatError } from '../cluster/frame-reader';
import { decodeLogStart } from '../partition/log/log-start';
import { decodeProducerExpiry } from '../partition/producers/producer-snapshot';

/** @throws LinkFormatError */
export function checkEntry(entry: LogEntry): void {
  if (!isWellFormed(entry))
    throw new LinkFormatError(`entry ${entry.index} of kind ${entry.kind} is malformed`);
}

function isWellFormed({ baseOffset, bytes, kind, nextOffset }: LogEntry): boolean {
  if (kind === EntryKind.batch) return nextOffset > baseOffset && bytes.length >= HEADER_SIZE_BYTES;
  try {
    if (kind === EntryKind.logStart) decodeLogStart(bytes);
    if (kind === EntryKind.producerExpiry) decodeProducerExpiry(bytes);
  } catch {
    return false;
  }
  return nextOffset === baseOffset;
}
