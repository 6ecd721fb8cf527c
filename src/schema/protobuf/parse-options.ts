/** Option names and values, including messages in Protobuf's text format. */
import { checkDepth } from '../budget';
import type { Option, Value } from './model';
import type { Tokenizer } from './tokenizer';

/** `name = value`. */
export function parseOption(tokens: Tokenizer): Option {
  const path: Option['path'][number][] = [];
  do {
    const isExtension = tokens.maybeTake('(');
    path.push({
      name: isExtension ? tokens.typeName('an option name') : tokens.identifier('an option name'),
      isExtension,
    });
    if (isExtension) tokens.take(')');
    checkDepth(path.length, 'an option');
  } while (tokens.maybeTake('.'));
  tokens.take('=');
  if (tokens.is('<')) throw tokens.unexpected('a value');
  return { path, value: parseValue(tokens, path.length) };
}

/** The options in square brackets, if there are any. */
export function parseOptionList(tokens: Tokenizer): Option[] {
  const options: Option[] = [];
  if (!tokens.maybeTake('[')) return options;
  do options.push(parseOption(tokens));
  while (tokens.maybeTake(','));
  tokens.take(']');
  return options;
}

function parseValue(tokens: Tokenizer, depth: number): Value {
  checkDepth(depth, 'an option');
  if (tokens.kind === 'string') return { kind: 'string', bytes: tokens.string('a value') };
  if (tokens.maybeTake('{')) return parseEntries(tokens, '}', depth);
  if (tokens.maybeTake('<')) return parseEntries(tokens, '>', depth);
  if (tokens.maybeTake('[')) {
    const items: Value[] = [];
    if (tokens.maybeTake(']')) return { kind: 'list', items };
    do items.push(parseValue(tokens, depth + 1));
    while (tokens.maybeTake(','));
    tokens.take(']');
    return { kind: 'list', items };
  }
  const sign = tokens.maybeTake('-') ? '-' : '';
  if (tokens.kind === 'number') return { kind: 'word', text: sign + tokens.next() };
  const name = tokens.problems.isNew ? tokens.identifier('a value') : tokens.dottedName('a value');
  return { kind: 'word', text: sign + name };
}

function parseKey(tokens: Tokenizer): string {
  if (!tokens.maybeTake('[')) return tokens.identifier('a field name');
  let name = tokens.dottedName('an extension name');
  if (tokens.maybeTake('/')) name += `/${tokens.dottedName('a type name')}`;
  tokens.take(']');
  return `[${name}]`;
}

function parseEntries(tokens: Tokenizer, closing: string, depth: number): Value {
  const entries = new Map<string, Value>();
  while (!tokens.maybeTake(closing)) {
    const key = parseKey(tokens);
    const hasColon = tokens.maybeTake(':');
    const value = parseValue(tokens, depth + 1);
    if (!hasColon && itemsOf(value).some((item) => item.kind !== 'message'))
      throw tokens.error(`expected ":" after "${key}"`);
    const previous = entries.get(key);
    if (previous === undefined) entries.set(key, value);
    else {
      const items = itemsOf(previous);
      for (const item of itemsOf(value)) items.push(item);
      entries.set(key, { kind: 'list', items });
    }
    if (!tokens.maybeTake(',')) tokens.maybeTake(';');
  }
  return { kind: 'message', entries };
}

export const itemsOf = (value: Value): Value[] => (value.kind === 'list' ? value.items : [value]);
