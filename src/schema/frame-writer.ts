/** Chooses and writes the framing of a key or value. A consumer reads only the framing of its own serializer. */
import type { Framing, IdForm, MessageForm } from '../text/framing-names';
import { isConnectSchema } from './connect-keyword';
import { PayloadError } from './errors';
import type { PayloadCodec, SchemaType } from './format';
import {
  contentOf,
  FRAMING_HEADERS,
  type Frame,
  frame,
  type Headers,
  MAGIC_GUID,
  NAME_TAG,
  readFrames,
  readMessageName,
  type Side,
  writeMessageIndexes,
} from './framing';

/** The schema that a payload is encoded with. */
export interface WriterSchema {
  readonly id: number;
  /** Older registries have none. */
  readonly guid: string | undefined;
  readonly type: SchemaType;
  readonly text: string;
  /** Of the Protobuf message. */
  readonly indexes: readonly number[];
  readonly recordName: string | null;
}

/** How the keys or values of a topic are framed. */
export interface TopicFraming {
  readonly framing: Framing;
  /** Apicurio's deserializers return an instance of the Java class that a header names. */
  readonly javaClass?: { readonly name: string; readonly recordName: string | null };
}

export interface FramingSources {
  /** The user's choice, or the framing of the record that is edited or copied. */
  readonly requested: Framing | null;
  readonly topic: TopicFraming | null;
}

type Parts = Readonly<Record<Side, Buffer | null>> & { readonly headers?: Headers | undefined };

const EMPTY = Buffer.alloc(0);
/** The name's message has a length of one byte. */
const NAME_LENGTH_MAX = 125;

export const javaClassHeader = (side: Side): string => `apicurio.${side}.msgType`;

const isApicurioHeader = (form: string): boolean => form.startsWith('apicurio-header');

const usualMessageForm = (form: IdForm): MessageForm =>
  form === 'apicurio' ? 'name' : isApicurioHeader(form) ? 'bare' : 'indexes';

/** The framing of a stored key or value. @param codec  The one that its content selects, if that is known. */
export function framingOf(
  bytes: Buffer,
  found: Frame,
  type: SchemaType,
  codec: PayloadCodec | null,
): Framing {
  if (type !== 'PROTOBUF') return found.form;
  const { message, payload } = contentOf(bytes, found, type);
  let form: MessageForm = 'indexes';
  if ('candidates' in message) {
    const named = readMessageName(payload);
    const skipped = (codec ?? named)?.prefixLength ?? 0;
    if (skipped === 0) form = 'bare';
    else if (skipped === named?.prefixLength) form = skipped > 1 + payload[0]! ? 'name-indexes' : 'name';
  }
  return form === usualMessageForm(found.form) ? found.form : `${found.form}+${form}`;
}

export const framingInHeaders = (headers: Headers, side: Side): Framing | null =>
  readFrames(EMPTY, headers, side, true)[0]?.form ?? null;

/**
 * Frames the payload that `record` has as its key or value. The first of these decides how: the request, the record's
 * headers, the topic's records, and the schema.
 *
 * @throws PayloadError  if the framing cannot name this schema.
 */
export function frameRecord<R extends Parts>(
  record: R,
  side: Side,
  schema: WriterSchema,
  { requested, topic }: FramingSources,
): R {
  const { headers = [], [side]: payload } = record;
  if (payload === null) return record;
  const named = framingInHeaders(headers, side);
  // Headers do not tell what precedes a Protobuf payload.
  const inherited = named === null || topic?.framing.startsWith(`${named}+`) ? topic?.framing : named;
  const framing = requested ?? inherited ?? (isConnectSchema(schema.text) ? 'apicurio-json' : 'confluent');
  const [bytes, added = []] = write(framing, side, schema, payload);
  const all = replaceHeaders(headers, side, added);
  const javaClass = isApicurioHeader(framing) ? topic?.javaClass : undefined;
  if (javaClass?.recordName === schema.recordName && !all.some(({ key }) => key === javaClassHeader(side)))
    all.push({ key: javaClassHeader(side), value: Buffer.from(javaClass.name) });
  return { ...record, [side]: bytes, headers: all };
}

/** Keeps the order of the headers. Those of another framing are dropped, because they could take precedence. */
function replaceHeaders(headers: Headers, side: Side, added: Headers): Headers[number][] {
  const names: readonly string[] = Object.values(FRAMING_HEADERS[side]);
  const kept = headers.flatMap((header) =>
    names.includes(header.key) ? added.filter(({ key }) => key === header.key) : header,
  );
  return [...kept, ...added.filter((header) => !kept.includes(header))];
}

function write(framing: Framing, side: Side, schema: WriterSchema, payload: Buffer): [Buffer, Headers?] {
  const [form, messageForm = usualMessageForm(form)] = framing.split('+') as [IdForm, MessageForm?];
  const { guid, id, indexes, type } = schema;
  const fail = (reason: string): never => {
    throw new PayloadError(`the framing ${framing} ${reason}`);
  };
  const names = FRAMING_HEADERS[side];
  const name = schema.recordName?.split('.').at(-1) ?? '';
  const message: number[] = [];
  if (type === 'PROTOBUF') {
    if (messageForm === 'bare' && !isApicurioHeader(form) && `${indexes}` !== '0')
      fail('can hold only the first message of a schema');
    if (messageForm.startsWith('name')) {
      if (name.length > NAME_LENGTH_MAX)
        fail(`allows ${NAME_LENGTH_MAX} characters in the name of a message`);
      message.push(name.length + 2, NAME_TAG, name.length, ...Buffer.from(name));
    }
    if (messageForm.endsWith('indexes')) message.push(...writeMessageIndexes(indexes));
  }
  const confluentPrefix = (): Buffer => {
    if (!form.endsWith('guid')) return frame(id, null, Buffer.from(message));
    const hex = guid?.replaceAll('-', '') ?? fail(`needs a GUID, and the registry has none for schema ${id}`);
    return Buffer.of(MAGIC_GUID, ...Buffer.from(hex, 'hex'), ...message);
  };
  switch (form) {
    case 'confluent':
    case 'confluent-guid':
      return [Buffer.concat([confluentPrefix(), payload])];
    case 'confluent-header':
    case 'confluent-header-guid':
      return [payload, [{ key: names.confluent, value: confluentPrefix() }]];
    case 'apicurio':
      return [Buffer.concat([Buffer.of(0, ...int64(id), ...message), payload])];
    case 'apicurio-header':
    case 'apicurio-header-content': {
      const headers = [
        { key: form === 'apicurio-header' ? names.globalId : names.contentId, value: int64(id) },
      ];
      if (type === 'AVRO') headers.push({ key: names.encoding, value: Buffer.from('BINARY') });
      if (type === 'PROTOBUF') headers.push({ key: names.messageName, value: Buffer.from(name) });
      return [Buffer.concat([Buffer.from(message), payload]), headers];
    }
    case 'apicurio-json':
      if (type !== 'JSON') fail(`holds only JSON, and schema ${id} has the type ${type}`);
      return [Buffer.concat([Buffer.from(`{"schemaId":${id},"payload":`), payload, Buffer.from('}')])];
  }
}

function int64(id: number): Buffer {
  const bytes = Buffer.alloc(8);
  bytes.writeInt32BE(id, 4);
  return bytes;
}
