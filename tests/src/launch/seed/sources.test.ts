import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SeedMemory } from '../../../../src/launch/seed/memory';
import { noSeeds, readSeeds } from '../../../../src/launch/seed/seeds';
import { fileSource } from '../../../../src/launch/seed/sources';

test('a small file is read once, and a large one every time, as long as it has not changed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-sources-'));
  const linesAfterChange = (count: number): number => {
    const path = join(folder, `${count}.jsonl`);
    writeFileSync(path, `/*${' '.repeat(60_000)}*/{}\n`.repeat(count));
    const source = fileSource(path, new SeedMemory());
    for (const _ of [1, 2]) expect([...source.items()].at(-1)!.line).toBe(count);
    appendFileSync(path, '{}');
    return [...source.items()].length;
  };
  try {
    expect(linesAfterChange(2)).toBe(2);
    expect(() => linesAfterChange(300)).toThrow('300.jsonl: it has changed since the broker started');
  } finally {
    rmSync(folder, { recursive: true });
  }
});

describe('with 1 MiB of memory', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'pyralog-sources-'));
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  function read(text: string): number {
    const path = join(folder, 'a.json');
    writeFileSync(path, text);
    const memory = new SeedMemory(2 ** 20);
    return readSeeds(noSeeds(0, memory), fileSource(path, memory), () => {});
  }
  const list = (count: number, item: (at: number) => string): string =>
    Array.from({ length: count }, (_, at) => item(at)).join(',\n');

  test.each([
    [
      'wrapped records',
      `{"topic":"t","records":[${list(200, () => '{"value":1}')}]}`,
      /^\S+: [^\n]*128 values for one entry[^\n]*$/,
    ],
    ['a long value', `{"topic":"t","value":"${'x'.repeat(40_000)}"}`, /:1: .*32768 bytes for one entry/],
    [
      'many offsets',
      list(1_000, (at) => `{"group":"${at}","topic":"t","offset":0}`),
      /need more than 131072 bytes/,
    ],
    ['many topics', list(1_000, (at) => `{"topic":"${at}","value":0}`), /need more than 131072 bytes/],
  ])('a file with %s is refused', (_, text, message) => {
    expect(() => read(text)).toThrow(message);
  });

  test('any number of records is read, with any number of values in each', () => {
    expect(read(list(1_000, () => `{"topic":"t","value":[${list(200, String)}]}`))).toBe(1_000);
  });

  test('files stay in memory only while there is room', () => {
    const memory = new SeedMemory(2 ** 20);
    const [first, second] = ['a', 'b'].map((name) => {
      const path = join(folder, name);
      writeFileSync(path, '{}\n'.repeat(30_000));
      const source = fileSource(path, memory);
      expect([...source.items()]).toHaveLength(30_000);
      rmSync(path);
      return source;
    });
    expect([...first!.items()]).toHaveLength(30_000);
    expect(() => [...second!.items()]).toThrow('Cannot read');
  });
});
