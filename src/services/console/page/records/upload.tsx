/** The part of the Produce dialog that writes the records of a file. */
import { useState } from 'preact/hooks';
import { commandLine } from '../../../../text/command-line';
import { Ranges } from '../../../../text/ranges';
import type { ExpiredRecords } from '../../server/api';
import { ApiError, asApiError, call } from '../core/api';
import { failureText, sentence } from '../core/failure';
import { counted, duration, integer } from '../core/format';
import { refresh } from '../core/session';
import { Choice, type Fields, reportChange } from '../ui/dialog';
import { Notice } from '../ui/states';

const FILE_BYTES_MAX = 8 * 1024 * 1024;
const ALL = Ranges.between(1, Number.POSITIVE_INFINITY);
const { NONE } = Ranges;

/** After a failed upload, the numbers of the records in the file. All others are written. */
interface Rest {
  readonly topic: string;
  /** The one that was sent. */
  readonly file: File | undefined;
  readonly notWritten: Ranges;
  readonly unknown: Ranges;
  /** Unknown until the broker has responded. */
  readonly total: number | undefined;
  /** Each failure starts again with the choice that writes nothing twice. */
  readonly attempt: number;
}

const RETRIES: Readonly<Record<string, string>> = {
  rest: 'Only the records that were not written',
  unknown: 'Also the records that may have been written, which can duplicate them',
  all: 'The whole file, which can duplicate records',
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
      `The file is larger than 8 MiB. Use: ${commandLine('produce', [topic], ['--json'])} < FILE`,
    );
  const content = await file.arrayBuffer().catch(() => null);
  if (content === null)
    throw new ApiError('invalid', 'The file has changed or cannot be read. Choose it again.');
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(content);
  } catch {
    throw new ApiError('invalid', 'The file is not UTF-8. Save it as UTF-8.');
  }
}

/** For a failed change of the retention. The dialog's own sentence about a doubt would be about the records. */
function failBeforeWriting(error: unknown): never {
  throw new ApiError(
    'invalid',
    `${sentence(failureText(error, 'The retention may have been changed.'))} No record was written.`,
  );
}

function numbersOf(ranges: Ranges): string {
  const text = `${ranges}`.replaceAll(',', ', ');
  return `${counted(ranges.count, 'record')} (${text.length > 120 ? `${text.slice(0, text.lastIndexOf(',', 120))}, …` : text})`;
}

function RestFields({ rest: { attempt, notWritten, unknown } }: { rest: Rest }) {
  return (
    <>
      <Notice>
        {!notWritten.isEmpty && `Not written: ${numbersOf(notWritten)}. `}
        {unknown.has(Number.MAX_SAFE_INTEGER)
          ? 'Any record of the file may have been written.'
          : !unknown.isEmpty && `Perhaps written: ${numbersOf(unknown)}.`}
      </Notice>
      <Choice
        key={attempt}
        label="Send next"
        name="retry"
        options={Object.keys(RETRIES).filter((retry) => retry !== 'unknown' || !unknown.isEmpty)}
        textOf={(retry) => RETRIES[retry]!}
      />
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

export function useUpload(topic: string) {
  const [file, setFile] = useState<File>();
  // It outlasts the choice of another file, which may be the corrected one.
  const [lastRest, setRest] = useState<Rest>();
  const [question, setQuestion] = useState<{ topic: string; expired: ExpiredRecords }>();
  const rest = lastRest?.topic === topic ? lastRest : undefined;
  const expired = question?.topic === topic ? question.expired : undefined;

  const submit = async (field: Fields, abort: AbortSignal): Promise<void> => {
    const lines = await textOf(file, topic);
    const before = field('retry') === 'all' ? undefined : rest;
    const left = field('retry') === 'rest' ? before!.unknown : NONE;
    const sent = before?.notWritten.union(before.unknown).without(left) ?? ALL;
    if (sent.isEmpty)
      throw new ApiError(
        'invalid',
        'No record is known to be missing. Look at the topic, and choose what to send.',
      );
    const remember = (notWritten: Ranges, unknown: Ranges, total = before?.total): void =>
      setRest({
        topic,
        file,
        notWritten,
        unknown: unknown.union(left),
        total,
        attempt: (lastRest?.attempt ?? 0) + 1,
      });
    const kept =
      field('expiry') === 'keep' &&
      (await call('topic/alter', { topic, configs: { 'retention.ms': '-1' } }, abort).catch(
        failBeforeWriting,
      ));
    const request = {
      topic,
      lines,
      mayExpire: expired !== undefined,
      ...(before && { only: `${sent}` }),
      ...(before?.total && { total: before.total }),
    };
    const result = await call('produce', request, abort).catch((error: unknown) => {
      if (asApiError(error).isUncertain) remember(NONE, sent);
      throw error;
    });
    if (result.expired) {
      setQuestion({ topic, expired: result.expired });
      throw new ApiError(
        'invalid',
        'Nothing is written yet, because retention may delete old records within minutes. Choose what happens to them, and send again.',
      );
    }
    if (result.failure) {
      const [notWritten, unknown] = [result.failure.notWritten, result.failure.unknown].map(
        (text) => Ranges.parse(text) ?? NONE,
      ) as [Ranges, Ranges];
      // What was in doubt before stays in doubt until it is written.
      const doubted = notWritten.without(notWritten.without(before?.unknown ?? NONE));
      remember(notWritten.without(doubted), unknown.union(doubted), result.failure.total);
      refresh();
      const total = result.count + notWritten.count + unknown.count;
      throw new ApiError(
        'invalid',
        `Wrote ${integer(result.count)} of ${counted(total, 'record')}. ${result.failure.message}`,
      );
    }
    const doubt = left.isEmpty ? '' : `, but not again the ${numbersOf(left)} that may have been written`;
    reportChange(`Wrote ${counted(result.count, 'record')} to ${topic}${doubt}`, {
      command: kept ? `${kept.command} && ${result.command}` : result.command,
    });
  };
  const risk = (field: Fields): string | null =>
    rest === undefined || rest.file === file || field('retry') === 'all'
      ? null
      : 'You have chosen another file, and only a part of it will be sent. Continue only if it is a corrected copy of the last one.';
  const fields = (
    <>
      <div class="field">
        <label>
          File
          <input
            type="file"
            onChange={(event) => {
              setFile(event.currentTarget.files?.[0]);
              setQuestion(undefined);
            }}
          />
        </label>
        <small>
          A download as stored, or the output of pyralog consume --json or kcat -J. At most 8 MiB.
        </small>
      </div>
      {expired && <ExpiryFields expired={expired} />}
      {rest && <RestFields rest={rest} />}
    </>
  );
  return { fields, risk, submit };
}
