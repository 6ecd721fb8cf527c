/** Dialogs that register, configure and delete schemas. */
import type { SchemaInput } from '../../server/admin-api';
import type { SubjectDetail } from '../../server/api';
import { ApiError, call } from '../core/api';
import { go, link } from '../core/router';
import { LongText } from '../ui/code';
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
  const inputOf = (field: Fields): SchemaInput => ({
    subject: subject ?? field('subject').trim(),
    type: field('type') as SchemaInput['type'],
    schema: field('schema'),
    references: referencesIn(field('references')),
  });
  const submit = async (field: Fields): Promise<void> => {
    const input = inputOf(field);
    const result = await call('subject/register', input);
    go(link(['schemas', input.subject], { version: result.version }));
    reportChange(`The schema is version ${result.version} of ${input.subject}, with id ${result.id}`, result);
  };
  const check = async (field: Fields) => {
    const { isCompatible, messages } = await call('compatibility', inputOf(field));
    return (
      <Notice tone={isCompatible ? 'good' : 'bad'}>
        {[isCompatible ? 'It is compatible.' : 'It is not compatible.', ...messages].map((line, at) => (
          <p key={at}>
            <LongText text={line} limit={400} />
          </p>
        ))}
      </Notice>
    );
  };
  const references = from?.references.map((one) => `${one.name}=${one.subject}:${one.version}`).join('\n');
  return (
    <FormDialog
      kind="wide"
      title={subject === undefined ? 'Register a schema' : `New version of ${subject}`}
      action="Register"
      submit={submit}
      other={{ action: 'Check compatibility', submit: check }}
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
          <textarea required name="schema" rows={10} spellcheck={false} defaultValue={from?.schema ?? ''} />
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
    </FormDialog>
  );
}

export function CompatibilityDialog({
  subject,
  compatibility,
  isInherited,
}: Pick<SubjectDetail, 'compatibility' | 'isInherited' | 'subject'>) {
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
        initial={isInherited ? DEFAULT_LEVEL : compatibility}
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
