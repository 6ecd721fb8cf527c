/** Decodes records of internal topics and payloads of Raft's own entries, as text and as JSON. */
import {
  ControlRecordType,
  decodeControlKey,
  decodeEndTxnMarker,
  decodeGroupRecord,
  decodeMetadataRecord,
  decodeShareStateRecord,
  decodeTransactionRecord,
} from '../../protocol';
import type { PlainRecord } from '../../protocol/batch';
import { decodeMembership, renderMembership } from '../../raft';
import { EntryKind, type LogEntry } from '../../storage';
import { publicValueOf } from '../config/secret-configs';
import { METADATA_TOPIC_NAME } from '../metadata/topic-names';
import { decodeLogStart } from '../partition/log/log-start';
import { decodeProducerExpiry } from '../partition/producers/producer-snapshot';

export interface Decoded {
  /** Name of the record type. */
  readonly name: string;
  readonly key: unknown;
  /** null: a tombstone. */
  readonly value: unknown;
}

type Decode = (key: Buffer | null, value: Buffer | null) => Decoded | null;

const keyed =
  (decode: (key: Buffer, value: Buffer | null) => Decoded | null): Decode =>
  (key, value) =>
    key === null ? null : decode(key, value);

const decoders: ReadonlyMap<string, Decode> = new Map<string, Decode>([
  ['__consumer_offsets', keyed(decodeGroupRecord)],
  ['__transaction_state', keyed(decodeTransactionRecord)],
  ['__share_group_state', keyed(decodeShareStateRecord)],
  [
    METADATA_TOPIC_NAME,
    (_key, value) => {
      if (value === null) return null;
      const record = decodeMetadataRecord(value);
      if (record.name === 'ConfigRecord') {
        const { name, resourceType, value: text } = record.value;
        const shown = text === null ? null : (publicValueOf(resourceType, name, text) ?? 'hidden');
        return { name: record.name, key: null, value: { ...record.value, value: shown } };
      }
      const isSecret = record.name === 'UserScramCredentialRecord';
      return { name: record.name, key: null, value: isSecret ? withoutSecrets(record.value) : record.value };
    },
  ],
]);

/** Anyone who reads these keys could impersonate the broker or guess the password. */
const withoutSecrets = (value: object): object => ({
  ...value,
  salt: 'hidden',
  storedKey: 'hidden',
  serverKey: 'hidden',
  decoyKey: 'hidden',
});

/** null for records of clients, and for types that this version does not know. */
export function decodedRecord(topic: string, record: PlainRecord, isControl: boolean): Decoded | null {
  try {
    const decoded = isControl
      ? decodedControl(record)
      : (decoders.get(topic)?.(record.key, record.value) ?? null);
    return decoded === null ? null : (plain(decoded) as Decoded);
  } catch (error) {
    const { message } = error as Error;
    // Any record of the metadata may be one with a secret.
    const value = topic === METADATA_TOPIC_NAME ? 'hidden' : bytesText(record.value);
    return { name: `unreadable (${message})`, key: bytesText(record.key), value };
  }
}

function decodedControl({ key, value }: PlainRecord): Decoded | null {
  if (key === null) return null;
  const type = decodeControlKey(key);
  const name = Object.entries(ControlRecordType).find(([, number]) => number === type)?.[0];
  const isEnd = type === ControlRecordType.abort || type === ControlRecordType.commit;
  return {
    name: name ?? `control ${type}`,
    key: null,
    value: isEnd && value !== null ? decodeEndTxnMarker(value) : null,
  };
}

const kindNames: Readonly<Record<number, string>> = Object.fromEntries(
  Object.entries(EntryKind).map(([name, kind]) => [kind, name]),
);

export const kindName = (kind: number): string => kindNames[kind] ?? `kind ${kind}`;

/** '' for entries without a payload. */
export function payloadText({ kind, bytes }: LogEntry): string {
  try {
    if (kind === EntryKind.membership) return renderMembership(decodeMembership(bytes));
    if (kind === EntryKind.logStart) return `start offset ${decodeLogStart(bytes)}`;
    if (kind === EntryKind.producerExpiry) return `producers before ${decodeProducerExpiry(bytes)}`;
  } catch {
    // Undecodable: shown as bytes.
  }
  return kind === EntryKind.noop ? '' : bytesText(bytes);
}

/** A JSON string, or base64 with a prefix. */
export function bytesText(bytes: Buffer | null): string {
  if (bytes === null) return 'null';
  const text = bytes.toString('utf8');
  const isText = !text.includes('\ufffd') || Buffer.from(text).equals(bytes);
  return isText ? JSON.stringify(text) : `base64:${bytes.toString('base64')}`;
}

/** A copy for JSON: bytes in base64, large integers as digits. */
export function plain(value: unknown): unknown {
  if (typeof value === 'bigint') return String(value);
  if (Buffer.isBuffer(value)) return value.toString('base64');
  if (Array.isArray(value)) return value.map(plain);
  if (typeof value !== 'object' || value === null) return value;
  if (value instanceof Map) return [...value].map(plain);
  return Object.fromEntries(Object.entries(value).map(([name, part]) => [name, plain(part)]));
}
