/** Output of commands: tables, JSON, and error messages that name their subject. */

import { isBug } from '../../base/is-bug';
import { printable, printableJson, printableWord } from '../../text/printable';
import { bugNotice } from '../parse/bug-report';

/**
 * Resolves when `text` is written to standard output. false: the reader closed the pipe, which is not an
 * error: a command that only prints exits, and others continue without output. @throws  other system errors
 */
export function write(text: string | Uint8Array): Promise<boolean> {
  return writeTo(process.stdout, text);
}

/** Writes a message to standard error; failures to write are ignored. */
export function tell(text: string): void {
  writeTo(process.stderr, text).catch(() => {});
}

function writeTo(stream: NodeJS.WriteStream, text: string | Uint8Array): Promise<boolean> {
  // The write callback reports errors; without a listener the event would end the process.
  if (stream.listenerCount('error') === 0) stream.on('error', () => {});
  return new Promise((resolve, reject) => {
    stream.write(text, (error?: NodeJS.ErrnoException | null) => {
      if (error === undefined || error === null) resolve(true);
      else if (error.code === 'EPIPE') resolve(false);
      else reject(error);
    });
  });
}

export type Cell = string | number | null;

/** Numbers are right-aligned, text left-aligned; two blanks between columns, no trailing ones. */
export function tableText(columns: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const text = (cell: Cell | undefined): string =>
    cell === null || cell === undefined ? '-' : printableWord(String(cell));
  const widths = columns.map((column, at) =>
    Math.max(column.length, ...rows.map((row) => text(row[at]).length)),
  );
  const isNumeric = columns.map(
    (_, at) =>
      rows.length > 0 && rows.every((row) => typeof row[at] === 'number' || (row[at] ?? null) === null),
  );
  const line = (cells: readonly string[]): string =>
    cells
      .map((cell, at) => (isNumeric[at] === true ? cell.padStart(widths[at]!) : cell.padEnd(widths[at]!)))
      .join('  ')
      .trimEnd();
  return `${[columns.map(String), ...rows.map((row) => columns.map((_, at) => text(row[at])))].map(line).join('\n')}\n`;
}

export function jsonText(value: unknown): string {
  const json = JSON.stringify(value, (_, part) => (typeof part === 'bigint' ? String(part) : part), 2);
  return `${printableJson(json)}\n`;
}

/** One line for errors with a code, the stack for others, which are bugs. */
export function errorText(error: unknown): string {
  if (!(error instanceof Error)) return `pyralog: ${String(error)}\n`;
  if (!isBug(error)) return `pyralog: ${printable(error.message)}\n`;
  return `pyralog: ${printable(String(error.stack))}\n${bugNotice()}\n`;
}

/** An invalid argument. */
export class ArgumentError extends Error {
  override readonly name = 'ArgumentError';
  readonly code = 'ARGUMENT';
}
