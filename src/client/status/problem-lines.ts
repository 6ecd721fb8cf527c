/** Problems as plain text, for `explain` and for the messages of test waits. */

import { isNote, type Problem, problemHeading, withoutRepeats } from '../../telemetry/problem';
import { type Command, withOptions } from '../../text/command-line';
import { counted } from '../../text/counted';
import { visible } from '../../text/printable';

export type { Problem };

/** The commands that remedies suggest whatever their subject. */
const GENERAL_COMMANDS: readonly Command[] = [
  ['cluster status', []],
  ['explain', [], ['--disk']],
  ['health', []],
  ['quota list', []],
  ['transaction list', [], ['--state', 'Ongoing']],
];

/** Makes the commands of a remedy reach the cluster that has the problem. */
export const withConnection = (problem: Problem, options: readonly string[]): Problem => ({
  ...problem,
  remedy: withOptions(problem.remedy, [...(problem.commands ?? []), ...GENERAL_COMMANDS], options),
});

const timeText = (ms: number): string => new Date(ms).toISOString();

function occurrenceText({ count, error, firstAtMs, lastAtMs, request }: Problem): string {
  const response = error === null ? '' : ` (${error}${request === null ? '' : ` in ${request}`})`;
  return count === 1
    ? `Seen at ${timeText(lastAtMs)}${response}.`
    : `Seen ${count} times from ${timeText(firstAtMs)} to ${timeText(lastAtMs)}${response}.`;
}

/** One list of lines for each of the first `countMax` problems, and one more that counts the rest. */
export function problemParagraphs(all: readonly Problem[], countMax: number): string[][] {
  const problems = withoutRepeats(all);
  const paragraphs = problems.slice(0, countMax).map((problem) =>
    [
      `${problem.severity}: ${problemHeading(problem)}`,
      `  ${problem.cause}`,
      `  ${isNote(problem) ? 'If that is not intended' : 'Fix'}: ${problem.remedy}`,
      `  ${occurrenceText(problem)}`,
      // A line feed in a name would otherwise forge a line.
    ].map(visible),
  );
  const restCount = problems.length - countMax;
  return restCount > 0
    ? [
        ...paragraphs,
        [`and ${counted(restCount, isNote(problems[countMax]!) ? 'more note' : 'more problem')}`],
      ]
    : paragraphs;
}

/** For a text in which the problems are one part among others. */
export const problemLines = (problems: readonly Problem[]): string[] =>
  problemParagraphs(problems, 20).flat();
