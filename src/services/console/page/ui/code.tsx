/** JSON, text and differences. Long values are shown in parts. */
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { editScript } from '../../../../text/line-diff';
import { integer } from '../core/format';
import { DEPTH_MAX, type JsonLine, jsonLines, tokensOf } from '../core/json';
import { Button, FOCUSABLE } from './controls';

const LINES_AT_FIRST = 300;
const CHARACTERS_AT_FIRST = 8000;
/** Longer values cannot be clicked to search for them. */
const TERM_LENGTH_MAX = 200;

/** Python and others write all letters beyond ASCII as escapes. */
const unescaped = (token: string): string =>
  token.replace(/\\(?:u(?!00[0-7])([\da-f]{4})|.)/gi, (all, code) =>
    code ? String.fromCharCode(Number.parseInt(code, 16)) : all,
  );

/** JSON on one line, as far as a table's cell can show it. */
export function InlineJson({ text }: { text: string }) {
  const parts = useMemo(() => {
    const all: ComponentChildren[] = [];
    let plain = '';
    for (const { kind, text: token } of tokensOf(text.slice(0, 320))) {
      if (kind === 'name') plain += unescaped(token.slice(1, -1));
      else if (kind === 'punctuation') plain += token === ',' || token === ':' ? `${token} ` : token;
      else {
        all.push(plain, <span class={kind}>{unescaped(token)}</span>);
        plain = '';
      }
    }
    return [...all, plain, text.length > 320 && '…'];
  }, [text]);
  return <code class="json">{parts}</code>;
}

export function LongText({ text, limit = CHARACTERS_AT_FIRST }: { text: string; limit?: number }) {
  const [length, setLength] = useState(limit);
  if (text.length <= length) return <>{text}</>;
  return (
    <>
      {text.slice(0, length)}
      <button type="button" class="more" onClick={() => setLength(4 * length)}>
        {integer(text.length - length)} more characters
      </button>
    </>
  );
}

interface JsonViewProps {
  text: string;
  /** Called with the path and the JSON of a value that the user clicks. */
  onPick: (path: readonly string[], value: string) => void;
}

export function JsonView({ text, onPick }: JsonViewProps) {
  const [count, setCount] = useState(LINES_AT_FIRST);
  const [folds, setFolds] = useState({ text, containers: [] as readonly number[] });
  const folded = folds.text === text ? folds.containers : [];
  const lines = useMemo(() => jsonLines(text, count + 1, folded), [text, count, folds]);
  const toggle = (container: number): void => {
    const others = folded.filter((each) => each !== container);
    setFolds({ text, containers: others.length < folded.length ? others : [...folded, container] });
  };
  const valueOfLine = ({ value, path }: JsonLine) =>
    path === null || value.text.length > TERM_LENGTH_MAX ? (
      <span class={value.kind}>
        <LongText text={value.text} limit={600} />
      </span>
    ) : (
      <button
        type="button"
        class={`pick ${value.kind}`}
        title="Search for this value"
        onClick={() => onPick(path, value.text)}
      >
        {value.text}
      </button>
    );
  return (
    <div class="code json">
      {lines.slice(0, count).map((line, at) => (
        <div key={at} style={{ paddingLeft: `${2 * Math.min(line.depth, DEPTH_MAX)}ch` }}>
          {line.container !== null && line.depth > 0 && (
            <button
              type="button"
              class="fold"
              aria-label={`Fold ${line.name?.slice(0, 80) ?? 'this element'}`}
              aria-expanded={!folded.includes(line.container)}
              onClick={() => toggle(line.container!)}
            />
          )}
          {line.name !== null && <LongText text={`${line.name}: `} limit={600} />}
          {valueOfLine(line)}
          {line.hasComma && ','}
        </div>
      ))}
      {lines.length > count && <Button onClick={() => setCount(4 * count)}>Show more lines</Button>}
    </div>
  );
}

/** Colours the strings and numbers of a line of JSON or Protobuf. */
const highlighted = (line: string): ComponentChildren[] =>
  line.split(/("(?:[^"\\]|\\.){0,500}"(?::)?|\b\d+\b)/).map((part, at) => {
    if (at % 2 === 0) return part;
    const kind = part.endsWith(':') ? 'name' : part.startsWith('"') ? 'string' : 'number';
    return (
      <span key={at} class={kind}>
        {part}
      </span>
    );
  });

/** `after` with line numbers, and with its differences from `before`. */
export function Diff({ before, after }: { before: string; after: string }) {
  const lines = useMemo(() => editScript(before.split('\n'), after.split('\n')), [before, after]);
  const [count, setCount] = useState(2000);
  const element = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => {
    element.current!.querySelector('ins, del')?.scrollIntoView({ block: 'center' });
  }, [lines]);
  let number = 0;
  return (
    <div class="code diff" ref={element} {...FOCUSABLE}>
      {lines.slice(0, count).map((line, at) => {
        const Tag = line[0] === '+' ? 'ins' : line[0] === '-' ? 'del' : 'div';
        return (
          <Tag key={at} data-line={line[0] === '-' ? '' : ++number} data-sign={line[0]}>
            {highlighted(line.slice(1))}
          </Tag>
        );
      })}
      {lines.length > count && <Button onClick={() => setCount(4 * count)}>Show more lines</Button>}
    </div>
  );
}
