import { appendFileSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileSource } from '../../../../src/launch/seed/sources';

test('a small file is read once, and a large one every time, as long as it has not changed', () => {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-sources-'));
  const linesAfterChange = (count: number): number => {
    const path = join(folder, `${count}.jsonl`);
    writeFileSync(path, `/*${' '.repeat(60_000)}*/{}\n`.repeat(count));
    const source = fileSource(path);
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
