/** The dialog that writes records to a topic. */
import { signal } from '@preact/signals';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { commandLine } from '../../../../text/command-line';
import { type Framing, ID_FORMS } from '../../../../text/framing-names';
import type { Payload, PayloadInput, RecordDetail } from '../../server/api';
import { ApiError, asApiError, call } from '../core/api';
import { counted } from '../core/format';
import { indented } from '../core/json';
import { hasSchemas } from '../core/session';
import { useCall } from '../core/use-call';
import { Button, IconButton, Segments, Select } from '../ui/controls';
import { Field, type Fields, FormDialog, reportChange } from '../ui/dialog';
import { Notice } from '../ui/states';
import { bytesOf, isJson } from './payload';

const IMPORT_BYTES_MAX = 8 * 1024 * 1024;
const OTHER_SUBJECTS_MAX = 500;
const GROWN_ROWS_MAX = 5;
const PLACEHOLDERS: Readonly<Record<string, string>> = {
  null: 'null',
  'connect-json': 'JSON',
};

/** A key or value in the form. */
interface Draft {
  /** `text`, `base64`, `int`, `long`, `null`, `connect-json`, `subject:NAME` or `id:NUMBER`. */
  readonly encoding: string;
  readonly text: string;
  /** Only counts with a schema. Without it, the server chooses. */
  readonly framing?: Framing | undefined;
  /** The stored bytes, which are sent unless the user edits the draft. */
  readonly base64?: string | undefined;
}

function draftOf(payload: Payload | null): Draft {
  if (payload === null) return { encoding: 'null', text: '' };
  const { format, base64, schemaId, isTruncated, editable, framing } = payload;
  // The shown text lacks the envelope's schema.
  const text =
    format === 'connect-json' ? new TextDecoder().decode(bytesOf(payload)) : (editable ?? payload.text);
  const isText = !['binary', 'number', 'internal'].includes(format);
  // A text field would turn carriage returns into line feeds.
  if (base64 !== undefined && (!isText || isTruncated || text.includes('\r')))
    return { encoding: 'base64', text: base64 };
  if (schemaId !== undefined && isJson(payload))
    return { encoding: `id:${schemaId}`, text: indented(text), framing, base64 };
  return { encoding: format === 'connect-json' ? format : 'text', text, base64 };
}

/** Big-endian, as Kafka's serializers write numbers. */
function base64OfInteger(text: string, bits: 32 | 64): string {
  const number = /^-?\d+$/.test(text) ? BigInt(text) : null;
  if (number === null || BigInt.asIntN(bits, number) !== number)
    throw new ApiError('invalid', `"${text}" is not a whole number of ${bits} bits.`);
  const view = new DataView(new ArrayBuffer(8));
  view.setBigInt64(0, number);
  return btoa(String.fromCharCode(...new Uint8Array(view.buffer, 8 - bits / 8)));
}

/** @param message  The name of a Protobuf message, or empty. */
function inputOf({ encoding, text, framing, base64 }: Draft, message = ''): PayloadInput {
  if (base64 !== undefined) return { base64 };
  if (encoding === 'null') return null;
  if (encoding === 'base64') return { base64: text.replace(/\s/g, '') };
  if (encoding === 'text') return { text };
  if (encoding === 'connect-json') return { text, isConnectJson: true };
  if (encoding === 'int' || encoding === 'long')
    return { base64: base64OfInteger(text.trim(), encoding === 'int' ? 32 : 64) };
  const schema = encoding.startsWith('id:')
    ? { id: Number(encoding.slice(3)) }
    : { subject: encoding.slice('subject:'.length) };
  return { text, schema: { ...schema, ...(message === '' ? {} : { message }), ...(framing && { framing }) } };
}

interface FramingFieldProps {
  name: string;
  framing: Framing | undefined;
  onChange: (framing: Framing | undefined) => void;
}

function FramingField({ name, framing, onChange }: FramingFieldProps) {
  // A Protobuf record may have a variant that the list lacks.
  const [original] = useState(framing);
  const labels = {
    '': "As the headers or the topic's records have it",
    ...(original && { [original]: original }),
    ...ID_FORMS,
  };
  return (
    <div class="framing">
      <small>Framing</small>
      <Select
        label={`Framing of ${name.toLowerCase()}`}
        value={framing ?? ''}
        options={Object.entries(labels)}
        onChange={(chosen) => onChange(chosen === '' ? undefined : (chosen as Framing))}
      />
    </div>
  );
}

interface DraftFieldProps {
  name: string;
  draft: Draft;
  onChange: (draft: Draft) => void;
  /** Encodings with a schema: those of this topic, and the others. */
  schemas?: readonly string[];
  otherSchemas?: readonly string[];
  rows?: number;
}

function DraftField({
  name,
  draft: { encoding, text, framing },
  onChange,
  schemas = [],
  otherSchemas = [],
  rows = 1,
}: DraftFieldProps) {
  const [failure, setFailure] = useState('');
  const area = useRef<HTMLTextAreaElement>(null);
  // The focus would otherwise scroll a long text to its end.
  useLayoutEffect(() => area.current?.setSelectionRange(0, 0), []);
  const subject = /^subject:(.*)$/s.exec(encoding)?.[1];
  const fillExample = () =>
    call('example', { subject: subject! }).then(
      (example) => onChange({ encoding, framing, text: example.text }),
      (error) => setFailure(asApiError(error).message),
    );
  const options = [
    ['text', 'Text'],
    ['base64', 'Base64'],
    ['int', 'Int (32 bits)'],
    ['long', 'Long (64 bits)'],
    ['null', 'Null'],
    ...[...new Set([...schemas, ...otherSchemas])].map(
      (each) =>
        [
          each,
          each === 'connect-json' ? "Connect's JSON" : each.replace(/^(?:id|subject):/, 'Schema '),
        ] as const,
    ),
  ] as const;
  return (
    <>
      <div class="draft">
        <textarea
          ref={area}
          aria-label={name}
          rows={Math.max(rows, text.split('\n', GROWN_ROWS_MAX).length)}
          data-first={rows > 1 || undefined}
          spellcheck={false}
          placeholder={PLACEHOLDERS[encoding] ?? (encoding.includes(':') ? 'JSON' : 'empty')}
          value={text}
          onInput={({ currentTarget }) =>
            onChange({
              encoding: encoding === 'null' ? (schemas[0] ?? 'text') : encoding,
              framing,
              text: currentTarget.value,
            })
          }
        />
        <Select
          label={`Encoding of ${name.toLowerCase()}`}
          value={encoding}
          options={options}
          onChange={(chosen) => onChange({ encoding: chosen, framing, text: chosen === 'null' ? '' : text })}
        />
      </div>
      {encoding.includes(':') && (
        <FramingField
          name={name}
          framing={framing}
          onChange={(chosen) => onChange({ encoding, text, framing: chosen })}
        />
      )}
      {subject !== undefined && text === '' && (
        <small>
          <button type="button" class="link" onClick={() => void fillExample()}>
            Fill in an example {name.toLowerCase()}
          </button>{' '}
          {failure}
        </small>
      )}
    </>
  );
}

type HeaderDraft = { readonly name: string; readonly value: Draft };

function HeaderFields({
  headers,
  onChange,
}: {
  headers: readonly HeaderDraft[];
  onChange: (all: HeaderDraft[]) => void;
}) {
  return (
    <div class="field">
      <span>Headers</span>
      {headers.map(({ name, value }, at) => (
        <div key={at} class="header-draft">
          <input
            aria-label={`Name of header ${at + 1}`}
            placeholder="name"
            value={name}
            onInput={(event) => onChange(headers.with(at, { name: event.currentTarget.value, value }))}
          />
          <DraftField
            name={`Header ${at + 1}`}
            draft={value}
            onChange={(draft) => onChange(headers.with(at, { name, value: draft }))}
          />
          <IconButton
            icon="close"
            label={`Remove header ${at + 1}`}
            onClick={() => onChange(headers.toSpliced(at, 1))}
          />
        </div>
      ))}
      <div>
        <Button
          icon="plus"
          onClick={() => onChange([...headers, { name: '', value: { encoding: 'text', text: '' } }])}
        >
          Add header
        </Button>
      </div>
    </div>
  );
}

async function importFile(topic: string, file: File | undefined): Promise<void> {
  if (file === undefined) throw new ApiError('invalid', 'Choose a file.');
  if (file.size > IMPORT_BYTES_MAX)
    throw new ApiError(
      'invalid',
      `The file is larger than 8 MiB. Use: ${commandLine('produce', [topic], ['--json'])} < FILE`,
    );
  const lines = await file
    .arrayBuffer()
    .then((content) => new TextDecoder('utf-8', { fatal: true }).decode(content))
    .catch(() => Promise.reject(new ApiError('invalid', 'The file cannot be read as UTF-8.')));
  const result = await call('produce', { topic, lines });
  reportChange(`Wrote ${counted(result.count, 'record')} to ${topic}`, result);
}

/** The last new record, so that closing the dialog loses nothing. */
const lastDraft = signal<{
  topic: string;
  edits: { key?: Draft; value?: Draft };
  headers: HeaderDraft[];
} | null>(null);

function looksLikeBrokenJson({ encoding, text }: Draft): boolean {
  try {
    // Only as a check: the text is sent as it is.
    if (encoding === 'text' && /^\s*[{[]/.test(text)) JSON.parse(text);
    return false;
  } catch {
    return true;
  }
}

interface ProduceDialogProps {
  topic: string;
  from?: RecordDetail;
  /** If so, the newest records tell whether a new one should be Connect's JSON. */
  mayRead?: boolean;
}

export function ProduceDialog({ topic, from, mayRead }: ProduceDialogProps) {
  const subjects = useCall('subjects', hasSchemas.value ? {} : null).data?.subjects ?? [];
  const newest = useCall('records', mayRead ? { topic, limit: 15 } : null).data?.records ?? [];
  const [source, setSource] = useState<'form' | 'file'>('form');
  const [file, setFile] = useState<File>();
  const kept = from === undefined && lastDraft.peek()?.topic === topic ? lastDraft.peek() : null;
  const [edits, setEdits] = useState(kept?.edits ?? {});
  const [headers, setHeaders] = useState(
    kept?.headers ?? from?.headers.map(({ name, value }) => ({ name, value: draftOf(value) })) ?? [],
  );
  useLayoutEffect(() => {
    if (from === undefined) lastDraft.value = { topic, edits, headers };
  }, [edits, headers]);
  const original = useMemo(() => from && { key: draftOf(from.key), value: draftOf(from.value) }, [from]);

  const schemasOf = (part: 'key' | 'value'): string[] => [
    ...(original?.[part].encoding.startsWith('id:') ? [original[part].encoding] : []),
    ...([from, ...newest].some((row) => row?.[part]?.format === 'connect-json') ? ['connect-json'] : []),
    ...subjects
      .filter(({ subject }) => subject === `${topic}-${part}`)
      .map(({ subject }) => `subject:${subject}`),
  ];
  const otherSchemas = subjects.slice(0, OTHER_SUBJECTS_MAX).map(({ subject }) => `subject:${subject}`);
  const key = edits.key ?? original?.key ?? { encoding: 'null', text: '' };
  const value = edits.value ?? original?.value ?? { encoding: schemasOf('value')[0] ?? 'text', text: '' };
  const isProtobuf = value.encoding.startsWith('id:')
    ? from?.value?.format === 'protobuf'
    : subjects.some(({ subject, type }) => value.encoding === `subject:${subject}` && type === 'PROTOBUF');
  // Clients partition differently, so a record with its original key returns to its original partition.
  const samePartition = edits.key === undefined ? from?.partition : undefined;
  const isIncomplete =
    from !== undefined &&
    (from.headers.length < from.headerCount ||
      [from.key, from.value, ...from.headers.map((header) => header.value)].some(
        (payload) =>
          payload !== null &&
          payload.base64 === undefined &&
          (payload.isTruncated ||
            !['text', 'json', 'avro', 'protobuf', 'json-schema'].includes(payload.format)),
      ));

  const submit = async (field: Fields): Promise<void> => {
    if (source === 'file') return importFile(field('topic'), file);
    const partition =
      field('partition') === ''
        ? field('topic') === topic
          ? samePartition
          : undefined
        : Number(field('partition'));
    const message = isProtobuf ? field('message').trim() : '';
    const result = await call('produce', {
      topic: field('topic'),
      ...(partition === undefined ? {} : { partition }),
      key: inputOf(key, from?.key?.message),
      value: inputOf(
        message === (from?.value?.message ?? '') || !isProtobuf ? value : { ...value, base64: undefined },
        message,
      ),
      headers: headers.map((header) => ({ name: header.name, value: inputOf(header.value) })),
    });
    const [written] = result.records;
    reportChange(
      `Wrote offset ${written?.offset} to partition ${written?.partition} of ${written?.topic}`,
      result,
    );
  };
  return (
    <FormDialog
      kind="wide"
      title={from ? 'Edit and resend' : 'Produce'}
      action="Send"
      isBlocked={isIncomplete}
      submit={submit}
    >
      {!from && (
        <Segments
          label="Source"
          value={source}
          options={[
            ['form', 'One record'],
            ['file', 'From a file'],
          ]}
          onChange={setSource}
        />
      )}
      {isIncomplete && (
        <Notice>
          This record is too large to edit here. Use pyralog consume --json and pyralog produce --json.
        </Notice>
      )}
      <div class="columns">
        <Field isRequired label="Topic" name="topic" initial={topic} />
        {source === 'form' && (
          <Field
            label="Partition"
            name="partition"
            min={0}
            placeholder={samePartition === undefined ? 'by key' : `${samePartition}, as before`}
          />
        )}
      </div>
      {source === 'file' ? (
        <div class="field">
          <label>
            File
            <input type="file" onChange={(event) => setFile(event.currentTarget.files?.[0])} />
          </label>
          <small>
            A download as stored, or the output of pyralog consume --json or kcat -J. At most 8 MiB.
          </small>
        </div>
      ) : (
        <>
          <div class="field">
            <span>Key</span>
            <DraftField
              name="Key"
              draft={key}
              schemas={schemasOf('key')}
              otherSchemas={otherSchemas}
              onChange={(draft) => setEdits({ ...edits, key: draft })}
            />
          </div>
          <div class="field">
            <span>Value</span>
            <DraftField
              name="Value"
              rows={9}
              draft={value}
              schemas={schemasOf('value')}
              otherSchemas={otherSchemas}
              onChange={(draft) => setEdits({ ...edits, value: draft })}
            />
            {looksLikeBrokenJson(value) && (
              <small class="caution">This is not valid JSON. It is sent as it is.</small>
            )}
          </div>
          {isProtobuf && (
            <Field
              label="Message"
              name="message"
              initial={from?.value?.message ?? ''}
              placeholder="the first of the schema"
            />
          )}
          <HeaderFields headers={headers} onChange={setHeaders} />
        </>
      )}
    </FormDialog>
  );
}
