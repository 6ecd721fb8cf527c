/** The part of the Produce dialog that writes the records of a file. */
import { useState } from 'preact/hooks';
import type { ExpiredRecords, Questions, Rest, Undecidable } from '../../server/api';
import { ApiError } from '../core/api';
import { counted, duration, integer } from '../core/format';
import { commandFor, refresh } from '../core/session';
import { Choice, type Fields, reportChange } from '../ui/dialog';
import { write } from './write';

const FILE_BYTES_MAX = 8 * 1024 * 1024;
const GZIP_START = '31,139';
/** Windows PowerShell saves the output of a command as UTF-16. */
const BYTE_ORDER_MARKS: Readonly<Record<string, string>> = { '255,254': 'utf-16le', '254,255': 'utf-16be' };

/** The last attempt that has failed. */
interface Attempt {
  readonly topic: string;
  readonly file: File | undefined;
  readonly rest: Rest;
  /** Each failure starts again with the choice that loses nothing and repeats least. */
  readonly count: number;
  readonly undecidable?: Undecidable;
  /** The records that the user has chosen to leave out so far. */
  readonly skippedCount: number;
}

const RETRIES: Readonly<Record<string, string>> = {
  rest: 'Only the records that the topic lacks',
  excluding: 'The rest without the unknown records, which can lose them',
  including: 'The rest with the unknown records, which can duplicate them',
  all: 'The whole file, which can duplicate records',
};

const retriesAfter = ({ undecidable }: Attempt): string[] =>
  undecidable ? ['including', ...(undecidable.excluding ? ['excluding'] : []), 'all'] : ['rest', 'all'];

/** What a choice among `RETRIES` sends. */
function retryOf(attempt: Attempt | undefined, choice: string): { rest?: Rest; skippedCount: number } {
  if (attempt === undefined || choice === 'all') return { skippedCount: 0 };
  const { rest, skippedCount, undecidable } = attempt;
  return choice === 'excluding'
    ? { rest: undecidable!.excluding!, skippedCount: skippedCount + undecidable!.count }
    : { rest, skippedCount };
}

const REASONS: Readonly<Record<keyof Questions, string>> = {
  expired: 'Retention may delete old records within minutes.',
  misplaced: 'The records of a key could end up in several partitions.',
  losesSchema: 'The file is a decoded download.',
};
const PLACEMENTS: Readonly<Record<string, string>> = {
  key: 'By key, as Java clients and this console place new records',
  input: 'As in the file',
};
const EXPIRY_CHOICES: Readonly<Record<string, string>> = {
  keep: "Keep all of the topic's records for ever (retention.ms=-1)",
  expire: 'Write them, and let retention delete them',
};

async function textOf(file: File | undefined, topic: string): Promise<string> {
  if (file === undefined) throw new ApiError('invalid', 'Choose a file.');
  if (file.size > FILE_BYTES_MAX)
    throw new ApiError(
      'invalid',
      `The file is larger than 8 MiB. Use: ${commandFor('produce', [topic], ['--json'])} < FILE`,
    );
  const content = await file.arrayBuffer().catch(() => null);
  if (content === null)
    throw new ApiError('invalid', 'The file has changed or cannot be read. Choose it again.');
  const start = new Uint8Array(content.slice(0, 2)).join();
  if (start === GZIP_START) throw new ApiError('invalid', 'The file is compressed. Decompress it first.');
  try {
    return new TextDecoder(BYTE_ORDER_MARKS[start] ?? 'utf-8', { fatal: true }).decode(content);
  } catch {
    throw new ApiError('invalid', 'The file is not UTF-8. Save it as UTF-8.');
  }
}

/** The browser makes a new object each time that a file is chosen. */
const isSameFile = (left: File | undefined, right: File): boolean =>
  left?.name === right.name && left.size === right.size && left.lastModified === right.lastModified;

function PlacementFields({ misplaced }: { misplaced: NonNullable<Questions['misplaced']> }) {
  return (
    <>
      <Choice
        label="Partitions"
        name="partitionBy"
        options={Object.keys(PLACEMENTS)}
        initial={misplaced.advice}
        textOf={(choice) => PLACEMENTS[choice]!}
      />
      <small>
        Line {misplaced.line} names partition {misplaced.partition}, but Java clients put its key in partition{' '}
        {misplaced.partitionOfKey}. The records of a key stay in order only within one partition.
      </small>
    </>
  );
}

function ExpiryFields({ expired: { count, keepDenial, line, retentionMs } }: { expired: ExpiredRecords }) {
  return (
    <>
      <Choice
        label="Old records"
        name="expiry"
        options={keepDenial === null ? Object.keys(EXPIRY_CHOICES) : ['expire']}
        textOf={(choice) => EXPIRY_CHOICES[choice]!}
      />
      <small>
        The file has {counted(count, 'record')} older than{' '}
        {retentionMs === null ? 'the default retention' : `the topic's retention of ${duration(retentionMs)}`}
        , the first in line {line}. {keepDenial}
      </small>
    </>
  );
}

/** The file and its questions are forgotten when their fields leave the form, so that nothing unseen is sent. */
export function useUpload(topic: string) {
  const [file, setFile] = useState<File>();
  // It outlasts the choice of another file, which may be the corrected one.
  const [lastAttempt, setAttempt] = useState<Attempt>();
  const [asked, setAsked] = useState<Questions & { topic: string }>();
  const attempt = lastAttempt?.topic === topic ? lastAttempt : undefined;
  const questions = asked?.topic === topic ? asked : undefined;
  const choose = (chosen: File | undefined): void => {
    setFile(chosen);
    setAsked(undefined);
  };

  const submit = async (field: Fields, abort: AbortSignal): Promise<void> => {
    const { rest, skippedCount } = retryOf(attempt, field('retry'));
    const next = { topic, file, skippedCount, count: (lastAttempt?.count ?? 0) + 1 };
    const request = {
      topic,
      lines: await textOf(file, topic),
      ...(rest && { rest }),
      ...(questions?.expired && { oldRecords: field('expiry') as 'keep' | 'expire' }),
      ...(questions?.losesSchema && { mayLoseSchema: true }),
      ...(questions?.misplaced && { partitionBy: field('partitionBy') as 'key' | 'input' }),
    };
    const result = await write(request, abort, (left) => setAttempt({ ...next, rest: left }));
    const { undecidable } = result;
    if (undecidable) {
      setAttempt({ ...next, rest: undecidable.including, undecidable });
      throw new ApiError(
        'invalid',
        `${undecidable.reason}, so the outcome of ${counted(undecidable.count, 'record')} is unknown. Choose what to send next${undecidable.excluding ? '' : ', or cancel, since nothing else is left'}.`,
      );
    }
    if (result.questions) {
      setAsked({ ...questions, ...result.questions, topic });
      const reasons = Object.keys(result.questions).map((question) => REASONS[question as keyof Questions]);
      throw new ApiError(
        'invalid',
        `Nothing is written yet. ${reasons.join(' ')} Check the form, and send again.`,
      );
    }
    if (result.failure) {
      const { message, rest: left, restCount } = result.failure;
      if (restCount === left.total && left.doubts.length === 0) setAttempt(undefined);
      refresh();
      const share = `${integer(left.total - restCount - skippedCount)} of ${counted(left.total, 'record')}`;
      throw new ApiError(
        'invalid',
        `${left.doubts.length > 0 ? 'The broker has confirmed' : 'Wrote'} ${share}. ${message}`,
      );
    }
    const skipped =
      skippedCount === 0 ? '' : `, and left out ${integer(skippedCount)} whose outcome is unknown`;
    reportChange(
      `Wrote ${counted(rest ? rest.total - skippedCount : result.count, 'record')} to ${topic}${rest ? ' in all' : ''}${skipped}`,
      result,
    );
  };
  const risk = (field: Fields): string | null =>
    attempt === undefined || file === undefined || isSameFile(attempt.file, file) || field('retry') === 'all'
      ? null
      : 'You have chosen another file, and only a part of it will be sent. Continue only if it is a corrected copy of the last one.';
  const doubt = `The records may have been written${questions?.expired ? ', and the retention changed as you chose' : ''}.`;
  const fields = (
    <>
      <div class="field">
        <label>
          File
          <input type="file" onChange={(event) => choose(event.currentTarget.files?.[0])} />
        </label>
        <small>
          A download as stored, or the output of pyralog consume --json or kcat -J. At most 8 MiB.
        </small>
      </div>
      {questions?.expired && <ExpiryFields expired={questions.expired} />}
      {questions?.misplaced && <PlacementFields misplaced={questions.misplaced} />}
      {questions?.losesSchema && (
        <small class="caution">
          Its records will be written as plain JSON, which a consumer that expects their schema cannot read.
          To keep the schema, download them as stored.
        </small>
      )}
      {attempt && (
        <Choice
          key={attempt.count}
          label="Send next"
          name="retry"
          options={retriesAfter(attempt)}
          textOf={(retry) => RETRIES[retry]!}
        />
      )}
    </>
  );
  return { doubt, fields, forgetFile: () => choose(undefined), risk, submit };
}
