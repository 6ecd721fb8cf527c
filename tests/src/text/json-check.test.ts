import { isJsonText } from '../../../src/text/json-check';

function parses(text: string): boolean {
  try {
    JSON.parse(text);
    return true;
  } catch {
    return false;
  }
}

test('it agrees with JSON.parse on every change of one character', () => {
  const json = ' {"a\\u00e9\\n" : [-10.5e+3, true, null, {}, [ ]],\n"ü":"\\"", "":false} ';
  const texts = [...json].flatMap((_, at) =>
    ['', ...'{}[]",:\\ \n\x010-.ex'].flatMap((other) =>
      [at, at + 1, json.length].map((end) => json.slice(0, at) + other + json.slice(end)),
    ),
  );
  expect(texts.filter((text) => isJsonText(text) !== parses(text))).toEqual([]);
});

test('neither long strings nor deep nesting overflow the stack', () => {
  const nested = (depth: number): string => '['.repeat(depth) + ']'.repeat(depth);
  const texts = [`"${'é'.repeat(4e6)}${'\\n'.repeat(1e5)}"`, nested(1_000), nested(1_001), nested(1e6)];
  expect(texts.map(isJsonText)).toEqual([true, true, false, false]);
});
