import { TestControls } from '../../../src/test-controls/controls';
import { injectFaults } from '../../../src/test-controls/fault-file';

function rulesOf(text: string, encoding: BufferEncoding = 'utf8'): readonly unknown[] {
  const controls = new TestControls();
  injectFaults(controls, 'faults', Buffer.from(text, encoding));
  return controls.faults().map(({ rule }) => rule);
}

test('YAML, a JSON array and JSON lines give the same faults, in UTF-8 and UTF-16', () => {
  const texts = [
    '- api: Fetch\r\n  topic: 2024\r\n\r\n  delay: 1h30m # Long\r\n',
    '[{ api: Fetch, topic: 2024, delay: 1h30m }]',
    '// Slow\n[{"api":"Fetch","topic":"2024","delay":"1h30m"}]',
    '# Slow\n{"api":"Fetch","topic":2024,"delay":"1h30m"}\n',
  ];
  for (const text of texts)
    for (const encoding of ['utf8', 'utf16le'] as const)
      expect(rulesOf(`\ufeff${text}`, encoding)).toEqual([{ api: 'Fetch', topic: '2024', delay: '1h30m' }]);
});

test('a file of comments has no faults, and Latin-1 is rejected only outside comments', () => {
  expect(rulesOf('# für später\n', 'latin1')).toEqual([]);
  expect(() => rulesOf('# für\n- { group: müller, close: true }', 'latin1')).toThrow(
    'faults:2: the text is neither UTF-8 nor UTF-16',
  );
  expect(() => rulesOf('{"close":true}\n{"close" true}')).toThrow('faults:2: invalid JSON: expected :');
});

test('every document of a YAML file is read, and errors name the line in the file', () => {
  expect(rulesOf('---\n- { delay: 1s }\n---\n- { delay: 2s }\n---\n')).toEqual([
    { delay: '1s' },
    { delay: '2s' },
  ]);
  expect(() => rulesOf('- { delay: 1s }\n---\n- { dely: 2s }\n')).toThrow('faults:3: dely: unknown field');
  expect(() => rulesOf('- { delay: 1s }\n---\ndelay: 2s\n')).toThrow('faults:3: expected a list of faults');
});
