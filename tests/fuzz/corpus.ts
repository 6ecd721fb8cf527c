/**
 * The seeds of the fuzz test: frames, records and batches written by Apache Kafka's own classes, each with
 * the code that reads it here.
 */
import {
  apis,
  decode,
  decodeConsumerProtocolAssignment,
  decodeConsumerProtocolSubscription,
  decodeControlKey,
  decodeEndTxnMarker,
  decodeGroupRecord,
  decodeMetadataRecord,
  decodeShareStateRecord,
  decodeTransactionRecord,
  encodeMetadataRecord,
  encodeRequest,
  encodeResponse,
  type Message,
  metadataRecords,
} from '../../protocol';
import type { VectorSet } from '../oracle/vectors';
import { oracleLines, sampleLines } from '../protocol/batch/oracle';
import { type Line, readLines, wireFile } from '../protocol/support/oracle';
import { readBatch, readRequest, readResponse, readStream } from './readers';

export type Kind = 'request' | 'response' | 'record' | 'stream' | 'batch';

/** The result of bytes that were read without an error. */
export interface Reading {
  readonly value: unknown;
  /** Writes the value and reads it again; throws when the result differs. */
  readonly again?: () => void;
}

/**
 * Reads bytes as the broker does. A DecodeError means that they are refused; any other error is a bug.
 *
 * @param chance  Determines, repeatably, what the bytes leave open, such as how a stream is cut.
 */
export type Read = (bytes: Buffer, chance: number) => Reading;

export interface Seed {
  readonly kind: Kind;
  readonly name: string;
  readonly bytes: Buffer;
  readonly read: Read;
}

export type Corpus = Readonly<Record<Kind, readonly Seed[]>>;

const CORRELATION_ID = 42;
const CLIENT_ID = 'client-1';
const FRAMES_OF_STREAM = 3;

export function loadCorpus(set: VectorSet): Corpus {
  const request: Seed[] = [];
  const response: Seed[] = [];
  for (const line of wireLines(set)) {
    const api = apis.find(({ key }) => key === line.key)!;
    const name = `${line.message ?? `${api.name} ${line.direction}`} v${line.version} ${line.case}`;
    const body = decode(api[line.direction], line.version, Buffer.from(line.hex, 'hex'));
    if (line.direction === 'request') {
      const header = { correlationId: CORRELATION_ID, clientId: CLIENT_ID };
      const bytes = withoutSize(encodeRequest(api.request, line.version, header, body));
      request.push({ kind: 'request', name, bytes, read: readRequest });
    } else {
      const bytes = withoutSize(encodeResponse(api.response, line.version, CORRELATION_ID, body));
      response.push({ kind: 'response', name, bytes, read: readResponse(api.response, line.version) });
    }
  }
  return {
    request,
    response,
    record: recordSeeds(set),
    stream: streamSeeds(request),
    batch: batchSeeds(set),
  };
}

/** Several requests on one connection, each with its length prefix. */
function streamSeeds(requests: readonly Seed[]): Seed[] {
  const seeds: Seed[] = [];
  for (let i = 0; i + FRAMES_OF_STREAM <= requests.length; i += FRAMES_OF_STREAM) {
    const frames = requests.slice(i, i + FRAMES_OF_STREAM).flatMap(({ bytes }): Buffer[] => {
      const size = Buffer.alloc(4);
      size.writeInt32BE(bytes.length);
      return [size, bytes];
    });
    const name = `stream from ${requests[i]!.name} on`;
    seeds.push({ kind: 'stream', name, bytes: Buffer.concat(frames), read: readStream });
  }
  return seeds;
}

function wireLines(set: VectorSet): Line[] {
  if (set === 'sample') return readLines('sample', 'wire.jsonl');
  return apis.flatMap(({ key, name }) =>
    (['request', 'response'] as const).flatMap((direction) =>
      readLines('oracle', wireFile(key, direction, name)).map((line) => ({ ...line, key, direction })),
    ),
  );
}

function withoutSize(parts: readonly Buffer[]): Buffer {
  return Buffer.concat(parts).subarray(4);
}

function recordSeeds(set: VectorSet): Seed[] {
  return [...coordinatorSeeds(set), ...memberSeeds(set), ...controlSeeds(set), ...metadataSeeds(set)];
}

const record = (line: Line, read: Read, bytes: Buffer = Buffer.from(line.hex, 'hex')): Seed => ({
  kind: 'record',
  name: `${line.message} v${line.version} ${line.case}`,
  bytes,
  read,
});

function coordinatorSeeds(set: VectorSet): Seed[] {
  const lines = readLines(set, 'group-records.jsonl') as (Line & { readonly topic: string })[];
  return lines.map((line) => {
    const decodeRecord =
      line.topic === '__consumer_offsets'
        ? decodeGroupRecord
        : line.topic === '__transaction_state'
          ? decodeTransactionRecord
          : decodeShareStateRecord;
    if (line.part === 'key') return record(line, (bytes) => ({ value: decodeRecord(bytes, null) }));
    const keyName = line.message.replace(/Value$/, 'Key');
    const key = Buffer.from(lines.find(({ message }) => message === keyName)!.hex, 'hex');
    return record(line, (bytes) => ({ value: decodeRecord(key, bytes) }));
  });
}

function memberSeeds(set: VectorSet): Seed[] {
  return readLines(set, 'consumer-protocol.jsonl').map((line) =>
    record(line, (bytes) => ({
      value:
        line.message === 'ConsumerProtocolSubscription'
          ? decodeConsumerProtocolSubscription(bytes)
          : decodeConsumerProtocolAssignment(bytes),
    })),
  );
}

/** In a log these bodies begin with an int16 version, which the stored ones lack. */
function controlSeeds(set: VectorSet): Seed[] {
  const readers: Readonly<Record<string, ((bytes: Buffer) => unknown) | undefined>> = {
    ControlRecordTypeSchema: decodeControlKey,
    EndTxnMarker: decodeEndTxnMarker,
  };
  return readLines(set, 'other-messages.jsonl').flatMap((line) => {
    const read = readers[line.message];
    if (read === undefined) return [];
    const bytes = Buffer.concat([Buffer.from([0, line.version]), Buffer.from(line.hex, 'hex')]);
    return [record(line, (mutated) => ({ value: read(mutated) }), bytes)];
  });
}

function metadataSeeds(set: VectorSet): Seed[] {
  return readLines(set, 'other-messages.jsonl').flatMap((line) => {
    const schema: Message | undefined = metadataRecords[line.message as 'TopicRecord'];
    if (schema === undefined) return [];
    const value = decode(schema, line.version, Buffer.from(line.hex, 'hex'));
    const bytes = encodeMetadataRecord(line.message as 'TopicRecord', value as never, line.version);
    return [record(line, (mutated) => ({ value: decodeMetadataRecord(mutated) }), bytes)];
  });
}

function batchSeeds(set: VectorSet): Seed[] {
  const read = set === 'oracle' ? oracleLines : sampleLines;
  const lines = read<{ readonly codec: string; readonly case: string; readonly hex: string }>(
    'batches.jsonl',
  );
  return lines.map(({ codec, case: name, hex }) => ({
    kind: 'batch',
    name: `${codec} ${name}`,
    bytes: Buffer.from(hex, 'hex'),
    read: readBatch,
  }));
}
