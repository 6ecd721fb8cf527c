/** Dialogs that register, configure and delete schemas. */
import { useState } from 'preact/hooks';
import type { SchemaInput } from '../../server/admin-api';
import type { SubjectDetail } from '../../server/api';
import { ApiError, asApiError, call } from '../core/api';
import { go, link } from '../core/router';
import { LongText } from '../ui/code';
import { Button, type Tone } from '../ui/controls';
import { Choice, Confirm, Field, type Fields, FormDialog, reportChange } from '../ui/dialog';
import { Notice } from '../ui/states';

export const TYPE_NAMES = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'JSON Schema' } as const;

const DEFAULT_LEVEL = "the registry's default";
const LEVELS: readonly string[] = ['BACKWARD', 'FORWARD', 'FULL'].flatMap((level) => [
  level,
  `${level}_TRANSITIVE`,
]);

function referencesIn(text: string): NonNullable<SchemaInput['references']> {
  const lines = text.split('\n').map((line) => line.trim());
  return lines.filter(Boolean).map((line) => {
    const [, name, subject, version] = /^([^=]+)=(.+):(\d+)$/.exec(line) ?? [];
    if (name === undefined)
      throw new ApiError('invalid', `Write each reference as name=subject:version, not "${line}".`);
    return { name, subject: subject!, version: Number(version) };
  });
}

/** @param from  The version that the new one starts as. */
export function RegisterDialog({
  subject,
  from,
}: {
  subject?: string;
  from?: SubjectDetail['versions'][number] | undefined;
}) {
  const [verdict, setVerdict] = useState<{ tone: Tone; lines: readonly string[] } | null>(null);
  const inputOf = (field: Fields): SchemaInput => ({
    subject: subject ?? field('subject').trim(),
    type: field('type') as SchemaInput['type'],
    schema: field('schema'),
    references: referencesIn(field('references')),
  });
  const submit = async (field: Fields): Promise<void> => {
    setVerdict(null);
    const input = inputOf(field);
    const result = await call('subject/register', input);
    go(link(['schemas', input.subject], { version: result.version }));
    reportChange(`The schema is version ${result.version} of ${input.subject}, with id ${result.id}`, result);
  };
  const check = async (): Promise<void> => {
    const data = new FormData(document.querySelector<HTMLFormElement>('dialog form')!);
    try {
      const { isCompatible, messages } = await call(
        'compatibility',
        inputOf((name) => String(data.get(name) ?? '')),
      );
      setVerdict(
        isCompatible
          ? { tone: 'good', lines: ['It is compatible.'] }
          : { tone: 'bad', lines: ['It is not compatible.', ...messages] },
      );
    } catch (error) {
      setVerdict({ tone: 'bad', lines: [asApiError(error).message] });
    }
  };
  const references = from?.references.map((one) => `${one.name}=${one.subject}:${one.version}`).join('\n');
  return (
    <FormDialog
      kind="wide"
      title={subject === undefined ? 'Register a schema' : `New version of ${subject}`}
      action="Register"
      submit={submit}
    >
      <div class="columns">
        {subject === undefined && (
          <Field isRequired label="Subject" name="subject" placeholder="orders-value" />
        )}
        <Choice
          label="Type"
          name="type"
          options={Object.keys(TYPE_NAMES)}
          initial={from?.type ?? ''}
          textOf={(type) => TYPE_NAMES[type as SchemaInput['type']]}
        />
      </div>
      <div class="field">
        <label>
          Schema
          <textarea
            required
            name="schema"
            rows={10}
            spellcheck={false}
            defaultValue={from?.schema ?? ''}
            onInput={() => setVerdict(null)}
          />
        </label>
      </div>
      <div class="field">
        <label>
          References
          <textarea
            name="references"
            rows={1}
            spellcheck={false}
            placeholder="name=subject:version, one on each line"
            defaultValue={references ?? ''}
          />
        </label>
      </div>
      <div>
        <Button onClick={() => void check()}>Check compatibility</Button>
      </div>
      {verdict && (
        <Notice tone={verdict.tone}>
          {verdict.lines.map((line, at) => (
            <p key={at}>
              <LongText text={line} limit={400} />
            </p>
          ))}
        </Notice>
      )}
    </FormDialog>
  );
}

export function CompatibilityDialog({
  subject,
  compatibility,
}: Pick<SubjectDetail, 'compatibility' | 'subject'>) {
  const submit = async (field: Fields): Promise<void> => {
    const level = field('level');
    const change = await call('subject/configure', {
      subject,
      compatibility: level === DEFAULT_LEVEL ? null : level,
    });
    reportChange(`The compatibility of ${subject} is now ${level}`, change);
  };
  return (
    <FormDialog title={`Compatibility of ${subject}`} action="Save" submit={submit}>
      <Choice
        label="Level"
        name="level"
        options={[...LEVELS, 'NONE', DEFAULT_LEVEL]}
        initial={compatibility}
      />
    </FormDialog>
  );
}

/** @param version  undefined deletes all. */
export function DeleteDialog({
  subject,
  version,
  isLast,
}: {
  subject: string;
  version?: number;
  isLast: boolean;
}) {
  const what = version === undefined ? subject : `version ${version} of ${subject}`;
  const run = async (): Promise<void> => {
    const change = await call('subject/delete', { subject, ...(version !== undefined && { version }) });
    go(link(isLast ? ['schemas'] : ['schemas', subject]));
    reportChange(`Deleted ${what}`, change);
  };
  return (
    <Confirm title={`Delete ${what}`} action="Delete" name={version === undefined ? subject : ''} run={run}>
      This is a soft deletion: existing records can still be decoded by the id of their schema.
    </Confirm>
  );
}
