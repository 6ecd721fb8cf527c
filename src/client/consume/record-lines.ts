/** Prints records as the lines that `record-json.ts` reads. */

import { bytesJson } from '../../text/bytes-json';
import { printableJson } from '../../text/printable';
import type { ReadRecord } from './reader';

/** The flags say that a key or value has been decoded to JSON on one line. */
type PrintedRecord = Partial<ReadRecord> &
  Omit<ReadRecord, 'isAppendTime' | 'leaderEpoch'> & {
    readonly isKeyJson?: boolean;
    readonly isValueJson?: boolean;
  };

/** One line of JSON. Bytes that are not UTF-8 are in base64 under `keyBase64`, `valueBase64`. */
export function recordJson(record: PrintedRecord): string {
  const { topic, partition, offset, timestamp, headers } = record;
  const members = (object: object): string => JSON.stringify(object).slice(1, -1);
  // Decoded JSON is inserted as text, which keeps every digit of its numbers.
  const json = [
    members({ topic, partition, offset, timestamp }),
    record.isKeyJson ? `"key":${record.key}` : members(bytesJson('key', record.key)),
    record.isValueJson ? `"value":${record.value}` : members(bytesJson('value', record.value)),
    members({ headers: headers.map(({ key, value }) => ({ name: key, ...bytesJson('value', value) })) }),
  ];
  return `{${printableJson(json.join(','))}}\n`;
}
