/** Lays schemas out in lines, and compares them. */
import type { SchemaType } from '../../schema/format';
import {
  isJsonArray,
  isJsonObject,
  type JsonValue,
  parseJson,
  printJson,
  quoteJson,
} from '../../schema/json';
import { commandBudget } from './registry-options';

const LINE_LENGTH_MAX = 100;
const CONTEXT_LINES = 3;
/** The size of the table for the longest common subsequence. Beyond it, the changed part is shown as replaced. */
const CELLS_MAX = 25_000_000;

/** Indents JSON, with short values on one line. Protobuf is laid out already. */
export function layOut(type: SchemaType, text: string): string {
  if (type === 'PROTOBUF') return text.trimEnd();
  const budget = commandBudget('printing the schema');
  const indented = (value: JsonValue, indent: string): string => {
    const line = printJson(value, budget);
    const inner = `${indent}  `;
    if (indent !== '' && line.length <= LINE_LENGTH_MAX && !line.includes('},')) return line;
    if (isJsonArray(value))
      return `[\n${value.map((item) => inner + indented(item, inner)).join(',\n')}\n${indent}]`;
    if (!isJsonObject(value) || value.size === 0) return line;
    const members = [...value].map(
      ([key, member]) => `${inner}${quoteJson(key)}: ${indented(member, inner)}`,
    );
    return `{\n${members.join(',\n')}\n${indent}}`;
  };
  return indented(parseJson(text, budget, { allowsComments: true, depthMax: 999 }), '');
}

/** The changed lines after `-` or `+`, with some others around them after a space. `...` stands for the rest. */
export function diffLines(before: string, after: string): readonly string[] {
  const lines = editScript(before.split('\n'), after.split('\n'));
  const isShown = lines.map((_, at) =>
    lines.slice(Math.max(0, at - CONTEXT_LINES), at + CONTEXT_LINES + 1).some((line) => line[0] !== ' '),
  );
  if (!isShown.includes(true)) return [];
  return lines.flatMap((line, at) => (isShown[at] ? [line] : at === 0 || isShown[at - 1] ? ['...'] : []));
}

function editScript(old: readonly string[], now: readonly string[]): readonly string[] {
  // The comma that a line gains when another is added after it is not a change.
  const [left, right] = [old, now].map((lines) => lines.map((line) => line.replace(/,$/, ''))) as [
    string[],
    string[],
  ];
  let start = 0;
  while (start < left.length && left[start] === right[start]) start++;
  let [leftEnd, rightEnd] = [left.length, right.length];
  while (Math.min(leftEnd, rightEnd) > start && left[leftEnd - 1] === right[rightEnd - 1]) {
    leftEnd--;
    rightEnd--;
  }
  const width = rightEnd - start + 1;
  const cells = width * (leftEnd - start + 1);
  const common = new Uint16Array(cells <= CELLS_MAX ? cells : 0);
  const cell = (row: number, column: number): number => (row - start) * width + column - start;
  const length = (row: number, column: number): number => common[cell(row, column)] ?? 0;
  for (let row = leftEnd - 1; common.length > 0 && row >= start; row--) {
    for (let column = rightEnd - 1; column >= start; column--) {
      common[cell(row, column)] =
        left[row] === right[column]
          ? length(row + 1, column + 1) + 1
          : Math.max(length(row + 1, column), length(row, column + 1));
    }
  }
  const lines = now.slice(0, start).map((line) => ` ${line}`);
  for (let [row, column] = [start, start]; row < leftEnd || column < rightEnd; ) {
    if (row < leftEnd && column < rightEnd && left[row] === right[column]) {
      lines.push(` ${now[column++]}`);
      row++;
    } else if (column === rightEnd || (row < leftEnd && length(row + 1, column) >= length(row, column + 1))) {
      lines.push(`-${old[row++]}`);
    } else lines.push(`+${now[column++]}`);
  }
  return lines.concat(now.slice(rightEnd).map((line) => ` ${line}`));
}
