import type { Random } from '../host/host';

/** A random UUID (version 4), canonical lower-case text. */
export function randomUuid(random: Pick<Random, 'bytes'>): string {
  const bytes = random.bytes(16);
  bytes[6] = (bytes[6]! & 0x0f) | 0x40;
  bytes[8] = (bytes[8]! & 0x3f) | 0x80;
  const hex = bytes.toString('hex');
  return `${hex.slice(0, 8)}-${hex.slice(8, 12)}-${hex.slice(12, 16)}-${hex.slice(16, 20)}-${hex.slice(20)}`;
}

/** Sixteen bytes as 22 characters: how Kafka's tools print ids, and the form of a cluster id. */
export function uuidToBase64(uuid: string): string {
  return Buffer.from(uuid.replaceAll('-', ''), 'hex').toString('base64url');
}

/** Does `uuidToBase64` return a text that begins with a dash? The first character has the first six bits. */
const beginsWithDash = (uuid: string): boolean => Number.parseInt(uuid.slice(0, 2), 16) >> 2 === 62;

/**
 * A new topic id. Version 4 excludes the zero id and Kafka's reserved ids. As in Kafka, no id begins with a
 * dash in base64, because command line tools would take it for an option.
 */
export function newTopicId(random: Random, isTaken: (topicId: string) => boolean): string {
  for (;;) {
    const id = randomUuid(random);
    if (!beginsWithDash(id) && !isTaken(id)) return id;
  }
}
