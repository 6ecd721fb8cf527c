/** Prints records as the lines that `record-json.ts` reads. */

import { framingInHeaders } from '../../schema/frame-writer';
import type { Side } from '../../schema/framing';
import { bytesJson } from '../../text/bytes-json';
import type { Framing } from '../../text/framing-names';
import { printableJson } from '../../text/printable';
import type { ReadRecord } from './reader';

export interface DecodedParts {
  /** The flags say that a key or value has been decoded to JSON on one line. */
  readonly isKeyJson?: boolean;
  readonly isValueJson?: boolean;
  readonly keyFraming?: Framing | undefined;
  readonly valueFraming?: Framing | undefined;
  /** The name of a Protobuf message, which may be left out for the first of its schema. */
  readonly keyMessage?: string | undefined;
  readonly valueMessage?: string | undefined;
}

type PrintedRecord = Partial<ReadRecord> & Omit<ReadRecord, 'isAppendTime' | 'leaderEpoch'> & DecodedParts;

/** A copy needs the framing that decoding has removed, unless the headers tell it or it is the default. */
function framingToPrint(
  { headers }: PrintedRecord,
  side: Side,
  framing: Framing | undefined,
): Framing | undefined {
  return framing === undefined || framing === (framingInHeaders(headers, side) ?? 'confluent')
    ? undefined
    : framing;
}

/** One line of JSON. Bytes that are not UTF-8 are in base64 under `keyBase64`, `valueBase64`. */
export function recordJson(record: PrintedRecord): string {
  const { topic, partition, offset, timestamp, headers } = record;
  const members = (object: object): string => JSON.stringify(object).slice(1, -1);
  // Decoded JSON is inserted as text, which keeps every digit of its numbers.
  const json = [
    members({ topic, partition, offset, timestamp }),
    record.isKeyJson ? `"key":${record.key}` : members(bytesJson('key', record.key)),
    record.isValueJson ? `"value":${record.value}` : members(bytesJson('value', record.value)),
    members({
      headers: headers.map(({ key, value }) => ({ name: key, ...bytesJson('value', value) })),
      keyFraming: framingToPrint(record, 'key', record.keyFraming),
      keyMessage: record.keyMessage,
      valueFraming: framingToPrint(record, 'value', record.valueFraming),
      valueMessage: record.valueMessage,
    }),
  ];
  return `{${printableJson(json.join(','))}}\n`;
}
