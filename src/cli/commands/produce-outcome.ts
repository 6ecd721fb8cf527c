/** Tells what a failed `produce` has written, and reads the `--only` and `--settle` that send the rest. */
import { mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  type Doubt,
  doubtText,
  parseDoubt,
  positionsOf,
  UndecidableError,
  WrongTopicError,
} from '../../client/produce/doubts';
import type { UploadOutcome } from '../../client/produce/upload';
import { shellWords } from '../../text/command-line';
import { counted } from '../../text/counted';
import { decodeText } from '../../text/encoding';
import { Ranges } from '../../text/ranges';
import { ArgumentError } from './output';

/** A longer list is saved in a file. Keys spread neighbouring lines over partitions, so it may exceed any command line. */
const LIST_LENGTH_MAX = 200;
const ALL = Ranges.between(1, Number.POSITIVE_INFINITY);

/** undefined: all of the input. @throws ArgumentError */
export function selectionOf(
  args: readonly string[] | undefined,
  doubts: readonly Doubt[],
): Ranges | undefined {
  if (args === undefined && doubts.length === 0) return undefined;
  return (args ?? []).reduce((all, arg) => {
    const ranges = Ranges.parse(textOf('--only', arg));
    if (ranges === null || ranges.has(0))
      throw new ArgumentError(`--only ${arg}: expected numbers from 1 on, such as 18,21-23,31-`);
    return all.union(ranges);
  }, positionsOf(doubts));
}

/** @throws ArgumentError */
export function doubtsOf(args: readonly string[] = []): Doubt[] {
  const texts = new Set(args.flatMap((arg) => textOf('--settle', arg).trim().split('/')));
  return [...texts].map((text) => {
    const doubt = parseDoubt(text);
    if (doubt === null) throw new ArgumentError('--settle: expected the value that a failed run has printed');
    return doubt;
  });
}

function textOf(option: string, arg: string): string {
  try {
    return arg.startsWith('@') ? decodeText(readFileSync(arg.slice(1))) : arg;
  } catch (error) {
    throw new ArgumentError(`${option} ${arg}: ${(error as Error).message}`);
  }
}

export interface Progress {
  readonly outcome: UploadOutcome;
  readonly only: Ranges | undefined;
  /** What `--settle` names. */
  readonly resumed: Ranges;
  /** Of the last record that the upload has got; 0 if there is none. */
  readonly lastPosition: number;
  /** Whether that was the last record of the input. */
  readonly isComplete: boolean;
  readonly noun: 'line' | 'record';
  /** False with acks 0, where a record that was sent may be lost. */
  readonly isAcknowledged: boolean;
}

export function outcomeText(progress: Progress): string {
  const { isAcknowledged, isComplete, lastPosition, noun, only = ALL, outcome } = progress;
  if (outcome.writtenCount === 0 && outcome.unknown.isEmpty)
    return lastPosition > 1 ? 'Nothing was written\n' : '';
  // A doubt stays one, or is confirmed by the log, also if its lines have not been read.
  const unread = only.without(Ranges.between(1, lastPosition)).without(progress.resumed);
  const rest = isComplete ? outcome.notWritten : outcome.notWritten.union(unread);
  const sent = only.without(unread).without(rest);
  const unknown = isAcknowledged ? outcome.unknown : sent;
  const written = isAcknowledged && outcome.writtenCount > 0 ? sent.without(unknown) : Ranges.NONE;
  const save = listSaver();
  const lines: string[] = [];
  const describe = (title: string, ranges: Ranges, note = ''): string | null => {
    if (ranges.isEmpty) return null;
    const path = save(title.toLowerCase().replace(' ', '-'), `${ranges}`);
    const what = ranges.count === 1 ? noun : `${noun}s`;
    lines.push(`${title}: ${path === null ? `${what} ${ranges}` : `the ${what} listed in ${path}`}${note}`);
    return shellWords('--only', path === null ? `${ranges}` : `@${path}`);
  };
  describe('Written', written, ` (${counted(outcome.writtenCount, 'record')})`);
  const ofUnknown = describe('Unknown', unknown);
  const ofRest = describe('Not written', rest);
  // Several such options add up, so the earlier one would send its lines twice.
  const earlier = progress.resumed.isEmpty ? '--only' : '--only and --settle';
  const instead = progress.only === undefined ? '' : ` instead of the earlier ${earlier}`;
  if (outcome.doubts.length > 0) {
    const options = [ofRest ?? [], settleOption(outcome.doubts, save)].flat().join(' ');
    lines.push(`To send what the topic lacks, pass the same input again with ${options}${instead}`);
  } else {
    if (ofRest !== null)
      lines.push(`To send what was not written, pass the same input again with ${ofRest}${instead}`);
    if (ofUnknown !== null)
      lines.push(`To send what is unknown, at the risk of duplicates, add ${ofUnknown}${instead}`);
  }
  return lines.map((line) => `${line}\n`).join('');
}

type Save = ReturnType<typeof listSaver>;

function listOption(option: string, name: string, list: string, save: Save): string {
  const path = save(name, list);
  return shellWords(option, path === null ? list : `@${path}`);
}

const settleOption = (doubts: readonly Doubt[], save: Save): string =>
  listOption('--settle', 'settle', doubts.map(doubtText).join('/'), save);

/** Says what the user can do after `Upload.resume` has failed. @param only  From `selectionOf`. */
export function unsettledError(
  error: Error,
  doubts: readonly Doubt[],
  only: Ranges,
  noun: Progress['noun'],
): ArgumentError {
  if (error instanceof WrongTopicError)
    return new ArgumentError(`--settle: ${error.message}. Nothing was written`);
  const isFinal = error instanceof UndecidableError;
  const { others, positions } = isFinal ? error : { others: [], positions: positionsOf(doubts) };
  const save = listSaver();
  const optionsFor = (name: string, fresh: Ranges): string =>
    [
      fresh.isEmpty ? [] : listOption('--only', name, `${fresh}`, save),
      others.length === 0 ? [] : settleOption(others, save),
    ]
      .flat()
      .join(' ');
  const fresh = only.without(positionsOf(doubts));
  const [sending, skipping] = [optionsFor('with-unknown', fresh.union(positions)), optionsFor('rest', fresh)];
  const [what, them] = [counted(positions.count, `unknown ${noun}`), positions.count === 1 ? 'it' : 'them'];
  const instead = 'instead of the earlier --only and --settle';
  const lines = [
    error.message,
    isFinal
      ? `Nothing was written, because the broker cannot tell whether it has ever stored ${what}`
      : `Nothing was written, because --settle could not look for ${what}. You can repeat this command`,
    `To send ${them} anyway, at the risk of duplicates, pass the same input again with ${sending} ${instead}`,
    skipping === ''
      ? 'Nothing else is left to send'
      : `To leave ${them} out, at the risk of loss, pass the same input again with ${skipping} ${instead}`,
  ];
  return new ArgumentError(lines.join('\n'));
}

/** The returned function gives the path of the saved list, or null if the list is to be printed. */
function listSaver(): (name: string, list: string) => string | null {
  let folder: string | undefined;
  return (name, list) => {
    if (list.length <= LIST_LENGTH_MAX) return null;
    try {
      folder ??= mkdtempSync(join(tmpdir(), 'pyralog-produce-'));
      writeFileSync(join(folder, name), `${list}\n`);
      return join(folder, name);
    } catch {
      // A container may have no writable folder.
      return null;
    }
  };
}
