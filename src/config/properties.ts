/** Parses the Java properties format: comments, `=`, `:` or blank as separators, escapes, continued lines. */
import { decodeText } from '../text/encoding';

export interface Properties {
  readonly values: ReadonlyMap<string, string>;
  /** Values that are probably not what was meant. */
  readonly warnings: readonly string[];
}

/** Messages quote no part of these keys' values. */
const SECRET_KEY = /password|passphrase|secret|token$|jaas\.config$|\.key$|scram\.users$/;

/** The file is not in the properties format. */
export class PropertiesError extends Error {
  override readonly name = 'PropertiesError';
  readonly code = 'PROPERTIES';
}

/**
 * Reads a file as it was saved: UTF-8 or UTF-16, or else Latin-1, the encoding of `java.util.Properties`.
 *
 * @param literalKeys  Keys whose values have no escapes.
 * @throws PropertiesError for other encodings, and for an escape that Java refuses.
 */
export function readProperties(file: Uint8Array, literalKeys?: RegExp): Properties {
  const text = decode(file);
  const warnings: string[] = [];
  const onLost: OnLost = (key, escaped, meaning) => {
    const what = SECRET_KEY.test(key) ? 'a backslash starts an escape' : `${escaped} means ${meaning}`;
    warnings.push(`${key}: ${what} in a properties file: write / or \\\\ for a backslash`);
  };
  const values = parse(text, onLost, literalKeys);
  if (values.size === 0) warnings.push('The properties file sets nothing: the defaults of Kafka apply');
  return { values, warnings };
}

export function parseProperties(text: string): Map<string, string> {
  return parse(text, () => {});
}

function decode(file: Uint8Array): string {
  let text: string;
  try {
    text = decodeText(file, 'latin1');
  } catch (error) {
    throw new PropertiesError((error as Error).message);
  }
  if (text.includes('\0')) throw new PropertiesError('the file has zero bytes: save it as UTF-8 text');
  return text;
}

type OnLost = (key: string, escaped: string, meaning: string) => void;

/** Backslash escape sequences. */
const escapes: Readonly<Record<string, readonly [character: string, name: string]>> = {
  t: ['\t', 'a tab'],
  n: ['\n', 'a new line'],
  r: ['\r', 'a carriage return'],
  f: ['\f', 'a form feed'],
};

/** `onLost` is called for a backslash that was probably meant literally, as in `C:\kafka`. */
function parse(text: string, onLost: OnLost, literalKeys?: RegExp): Map<string, string> {
  const properties = new Map<string, string>();
  const lines = text.split(/\r\n|\r|\n/);
  for (let at = 0; at < lines.length; at++) {
    let line = lines[at]!.trimStart();
    if (line === '' || line.startsWith('#') || line.startsWith('!')) continue;
    while (/(^|[^\\])(\\\\)*\\$/.test(line) && at + 1 < lines.length) {
      line = line.slice(0, -1) + lines[++at]!.trimStart();
    }
    const [key, value] = splitLine(line);
    const name = unescapeText(key, 'A key', () => {});
    const onEscape = (escaped: string, meaning: string): void => onLost(name, escaped, meaning);
    properties.set(name, (literalKeys?.test(name) ? value : unescapeText(value, name, onEscape)).trimEnd());
  }
  return properties;
}

function splitLine(line: string): [key: string, value: string] {
  let end = 0;
  while (end < line.length && !/[=:\s]/.test(line[end]!)) end += line[end] === '\\' ? 2 : 1;
  const rest = line.slice(end).replace(/^\s*[=:]?\s*/, '');
  return [line.slice(0, end), rest];
}

/** @param subject  For errors, which must not quote the text. */
function unescapeText(
  text: string,
  subject: string,
  onLost: (escaped: string, meaning: string) => void,
): string {
  if (!text.includes('\\')) return text;
  const isWindowsPath = /(^|[^A-Za-z])[A-Za-z]:\\(?!\\)/.test(text);
  return text.replace(/\\(u([0-9a-fA-F]{4})|.?)/g, (match, escaped: string, hex: string | undefined) => {
    if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
    if (escaped === 'u') {
      throw new PropertiesError(
        `${subject}: \\u needs four hexadecimal digits: write / or \\\\ for a backslash`,
      );
    }
    const [character, meaning] = escapes[escaped] ?? [escaped, escaped];
    if (/[A-Za-z0-9]/.test(escaped) && (character === escaped || isWindowsPath)) onLost(match, meaning);
    return character;
  });
}
