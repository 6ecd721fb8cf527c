/** The standard streams of a tool. */
import { TextLines } from '../../commands/lines';
import { tell, write } from '../../commands/output';

export interface Terminal {
  /** Writes to standard output. false: its reader has closed the pipe. */
  print(text: string | Uint8Array): Promise<boolean>;
  /** Writes to standard error. */
  tell(text: string): void;
  readonly input: AsyncIterable<Uint8Array>;
  /** Whether standard input is a terminal. */
  readonly isTyped: boolean;
}

export const ownTerminal: Terminal = {
  print: write,
  tell,
  get input() {
    return process.stdin;
  },
  get isTyped() {
    return process.stdin.isTTY === true && process.stdout.isTTY === true;
  },
};

/** A line in the form of Kafka's log, which its tools write to standard error. */
export function logLine(level: 'WARN' | 'ERROR', text: string, source: string): string {
  const now = new Date();
  const two = (value: number): string => String(value).padStart(2, '0');
  const date = `${now.getFullYear()}-${two(now.getMonth() + 1)}-${two(now.getDate())}`;
  const time = `${two(now.getHours())}:${two(now.getMinutes())}:${two(now.getSeconds())}`;
  const milliseconds = String(now.getMilliseconds()).padStart(3, '0');
  return `[${date} ${time},${milliseconds}] ${level} ${text} (${source})\n`;
}

/**
 * Pads cells like `%-10s` and joins them with one space. The last cell is padded only if `widths` has an
 * entry for it.
 */
export function padded(cells: readonly (string | number)[], widths: readonly number[]): string {
  return cells.map((cell, at) => String(cell).padEnd(widths[at] ?? 0)).join(' ');
}

/** The lines of standard input, read on demand. */
export async function* inputLines(terminal: Terminal): AsyncGenerator<string, void> {
  const splitter = new TextLines();
  const texts = (lines: readonly Uint8Array[]): string[] => lines.map((line) => Buffer.from(line).toString());
  for await (const chunk of terminal.input) yield* texts(splitter.add(Buffer.from(chunk)));
  yield* texts(splitter.end());
}

/** A table in which every cell is padded to the width of its column and followed by a tab. */
export function tabbedTable(
  headers: readonly string[],
  rows: readonly (readonly (string | number)[])[],
): string {
  const widths = headers.map((header, at) =>
    rows.reduce((width, row) => Math.max(width, String(row[at]).length), header.length),
  );
  return [headers, ...rows]
    .map((row) => `${row.map((cell, at) => `${String(cell).padEnd(widths[at]!)}\t`).join('')}\n`)
    .join('');
}
