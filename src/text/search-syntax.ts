/** Splits a search of the console into its terms. The page finds the times in it, and the broker interprets the rest. */

export interface WrittenTerm {
  /** `AND`, `OR` or `NOT` before the term, or empty. */
  readonly conjunction: string;
  readonly hasMinus: boolean;
  /** In lower case. `any` if the term names no field. */
  readonly field: 'any' | 'key' | 'value' | 'header' | 'offset' | 'partition' | 'time';
  /** Such as `.items` or `[0]`. */
  readonly segments: readonly string[];
  readonly sign: string;
  /** The field, its path and the sign, as they were written. */
  readonly prefix: string;
  /** With its quotes or slashes. */
  readonly operand: string;
  readonly operandAt: number;
  readonly isQuoted: boolean;
  readonly regex: { readonly expression: string; readonly flags: string } | null;
}

const STRING = String.raw`"(?:[^"\\]|\\.)*"`;
const SEGMENT = String.raw`\.(?:${STRING}|[^\s".:~<>=![]+)|\[(?:\d+|\*)\]`;
/** A comparison may have spaces around its sign. */
const FIELD = new RegExp(
  String.raw`^(key|value|headers?|offset|partition|time)((?:${SEGMENT})*)(:|~|\s+(?:[<>!=]=|[<>=])\s*|[<>!=]=|[<>=])`,
  'is',
);
const OPERAND = new RegExp(
  String.raw`^(?:(${STRING}|'[^']*'(?=\s|$))|/((?:[^/\\]|\\.)+)/(i?)(?=\s|$)|\S*)`,
  's',
);
/** A time of day belongs to the date before it, as the console shows them, and so do `pm` and a time zone. */
const SPACED_TIME =
  /^@?(?:[\d./-]+(?:T|,?\s+))?\d\d?:\d\d\S*(?:\s+[ap]m(?=\s|$))?(?:\s+(?:(?:utc|gmt|z|(?:ce|ee|we|[ecmp])[sd]?t|[bijk]st)(?:[+-][\d:]+)?|[+-]\d\d(?::?\d\d)?)(?=\s|$))?/i;

export function* termsIn(query: string): Generator<WrittenTerm> {
  for (let rest = query.trimStart(); rest !== ''; rest = rest.trimStart()) {
    const [joint = '', conjunction = ''] = /^(AND|&&|OR|\|\||NOT)\s+(?=\S)/.exec(rest) ?? [];
    const hasMinus = /^-[^\s\d]/.test(rest.slice(joint.length));
    rest = rest.slice(joint.length + Number(hasMinus));
    const [prefix = '', name = 'any', path = '', sign = '~'] = FIELD.exec(rest) ?? [];
    const field = name.toLowerCase().replace(/s$/, '') as WrittenTerm['field'];
    rest = rest.slice(prefix.length);
    const [operand, quoted, expression, flags] =
      (field === 'time' && SPACED_TIME.exec(rest)) || OPERAND.exec(rest)!;
    yield {
      conjunction,
      hasMinus,
      field,
      segments: path.match(new RegExp(SEGMENT, 'gs')) ?? [],
      sign: sign.trim(),
      prefix,
      operand,
      operandAt: query.length - rest.length,
      isQuoted: quoted !== undefined,
      regex: expression === undefined ? null : { expression, flags: flags! },
    };
    rest = rest.slice(operand.length);
  }
}
