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
import { editScript } from '../../text/line-diff';
import { commandBudget } from './registry-options';

const LINE_LENGTH_MAX = 100;
const CONTEXT_LINES = 3;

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
