/** The dialog that writes records to a topic. */
import { signal } from '@preact/signals';
import { useMemo, useState } from 'preact/hooks';
import type { PayloadInput, RecordDetail, Rest } from '../../server/api';
import { ApiError } from '../core/api';
import { Segments } from '../ui/controls';
import { Field, type Fields, FormDialog, reportChange } from '../ui/dialog';
import { Notice } from '../ui/states';
import { type Draft, DraftError, inputOf, isUnchanged, NULL_DRAFT, type Original, originalOf } from './draft';
import { AUTOMATIC, DraftField, type HeaderDraft, HeaderFields } from './draft-field';
import { useTopicEncodings } from './topic-encodings';
import { useUpload } from './upload';
import { write } from './write';

const OTHER_SUBJECTS_MAX = 500;

type Side = 'key' | 'value';

interface RecordDraft {
  readonly key: Draft;
  readonly value: Draft;
  readonly headers: readonly HeaderDraft[];
}

const NEW_RECORD: RecordDraft = { key: NULL_DRAFT, value: { encoding: AUTOMATIC, text: '' }, headers: [] };

/** The last new record that was sent, with which the next one for its topic starts. */
const lastSent = signal<{ topic: string; record: RecordDraft } | null>(null);

/** null if the page has only a part of the record. */
function originalsOf(record: RecordDetail): (Record<Side, Original> & { record: RecordDraft }) | null {
  const [key, value] = [originalOf(record.key), originalOf(record.value)];
  const headers = record.headers.flatMap((header) => {
    const original = originalOf(header.value);
    return original === null ? [] : [{ name: header.name, value: original.draft, original }];
  });
  if (key === null || value === null || headers.length < record.headerCount) return null;
  return { key, value, record: { key: key.draft, value: value.draft, headers } };
}

function checkedInput(name: string, draft: Draft, original: Original | undefined): PayloadInput {
  try {
    return inputOf(draft, original);
  } catch (error) {
    throw error instanceof DraftError ? new ApiError('invalid', `${name}: ${error.message}`) : error;
  }
}

/** Leaves out the rows that were added and not filled in. */
const headerInputs = (headers: readonly HeaderDraft[]) =>
  headers.flatMap(({ name, original, value }, at) => {
    if (name !== '' || original !== undefined)
      return [{ name, value: checkedInput(`Header ${at + 1}`, value, original) }];
    if (value.text === '') return [];
    throw new ApiError('invalid', `Header ${at + 1} needs a name.`);
  });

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

export function ProduceDialog({ topic: opened, from, mayRead = from !== undefined }: ProduceDialogProps) {
  const originals = useMemo(() => from && originalsOf(from), [from]);
  const last = lastSent.peek();
  const [initial] = useState(
    originals?.record ?? (!from && last?.topic === opened ? last.record : NEW_RECORD),
  );
  const [record, setRecord] = useState(initial);
  const [topic, setTopic] = useState(opened);
  const [source, setSource] = useState<'form' | 'file'>('form');
  const encodings = useTopicEncodings(topic, mayRead ? null : opened);
  const upload = useUpload(topic);
  /** The last request, as JSON, if it may have been written. */
  const [doubted, setDoubted] = useState<{ json: string; rest: Rest }>();

  const automatic = (side: Side): string | null => encodings[side] && (encodings[side][0] ?? 'text');
  const [key, value] = (['key', 'value'] as const).map((side) =>
    record[side].encoding === AUTOMATIC ? { ...record[side], encoding: automatic(side) ?? '' } : record[side],
  ) as [Draft, Draft];
  const isWaiting = source === 'form' && (key.encoding === '' || value.encoding === '');
  const isProtobuf = value.encoding.startsWith('id:')
    ? from?.value?.format === 'protobuf'
    : encodings.subjects.some(
        ({ subject, type }) => value.encoding === `subject:${subject}` && type === 'PROTOBUF',
      );
  // Clients partition differently, so a record with its original key returns to its original partition.
  const samePartition = topic === opened && isUnchanged(key, originals?.key) ? from?.partition : undefined;

  const send = async (field: Fields, abort: AbortSignal): Promise<void> => {
    const partition = field('partition') === '' ? samePartition : Number(field('partition'));
    const request = {
      topic,
      ...(partition === undefined ? {} : { partition }),
      key: checkedInput('Key', key, originals?.key),
      value: checkedInput('Value', { ...value, message: field('message').trim() }, originals?.value),
      headers: headerInputs(record.headers),
    };
    const json = JSON.stringify(request);
    const earlier = doubted?.json === json && { rest: doubted.rest };
    const result = await write({ ...request, ...earlier }, abort, (rest) => setDoubted({ json, rest }));
    if (result.undecidable) {
      setDoubted({ json, rest: result.undecidable.including });
      throw new ApiError(
        'invalid',
        `${result.undecidable.reason}, so it is not known whether the record was written. Send writes it, at the risk of a duplicate.`,
      );
    }
    if (from === undefined) lastSent.value = { topic, record };
    const [written] = result.records;
    reportChange(`Wrote offset ${written?.offset} to partition ${written?.partition} of ${topic}`, result);
  };
  const draftField = (side: Side, name: string, rows: number) => (
    <DraftField
      name={name}
      rows={rows}
      draft={record[side]}
      original={originals?.[side]}
      automatic={automatic(side)}
      schemas={[
        ...(originals ? [originals[side].draft.encoding] : []),
        ...(encodings[side] ?? []),
        ...encodings.subjects.slice(0, OTHER_SUBJECTS_MAX).map(({ subject }) => `subject:${subject}`),
      ]}
      onChange={(draft) => setRecord((current) => ({ ...current, [side]: draft }))}
    />
  );
  return (
    <FormDialog
      kind="wide"
      title={from ? 'Edit and resend' : 'Produce'}
      action="Send"
      doubt={source === 'form' ? 'The record may have been written.' : upload.doubt}
      advice="If you send it again unchanged, nothing is written twice."
      isBlocked={originals === null || isWaiting}
      submit={source === 'form' ? send : upload.submit}
      risk={(field) => (source === 'form' ? null : upload.risk(field))}
    >
      {!from && (
        <Segments
          label="Source"
          value={source}
          options={[
            ['form', 'One record'],
            ['file', 'From a file'],
          ]}
          onChange={(chosen) => {
            if (chosen !== source) upload.forgetFile();
            setSource(chosen);
          }}
        />
      )}
      {originals === null && (
        <Notice>
          This record is too large to edit here. Use pyralog consume --json and pyralog produce --json.
        </Notice>
      )}
      <div class="columns">
        <Field
          isRequired
          label="Topic"
          name="topic"
          initial={opened}
          onInput={(text) => setTopic(text.trim())}
        />
        {source === 'form' && (
          <Field
            label="Partition"
            name="partition"
            min={0}
            placeholder={samePartition === undefined ? 'by key' : `${samePartition}, as before`}
          />
        )}
      </div>
      {source === 'file' && upload.fields}
      {source === 'form' && originals !== null && (
        <>
          <div class="field">
            <span>Key</span>
            {draftField('key', 'Key', 1)}
          </div>
          <div class="field">
            <span>Value</span>
            {draftField('value', 'Value', 9)}
            {looksLikeBrokenJson(value) && (
              <small class="caution">This is not valid JSON. It is sent as it is.</small>
            )}
            {isWaiting && <small>The topic's encoding is not known yet. Wait for it, or choose one.</small>}
          </div>
          {isProtobuf && (
            <Field
              label="Message"
              name="message"
              initial={from?.value?.message ?? ''}
              placeholder="the first of the schema"
            />
          )}
          <HeaderFields
            headers={record.headers}
            onChange={(headers) => setRecord((current) => ({ ...current, headers }))}
          />
        </>
      )}
    </FormDialog>
  );
}
