import fs, { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { FileSorter } from '../../../../src/cli/commands/file-sorter';
import { SeededRandom } from '../../../sim/random';

const directory = mkdtempSync(join(tmpdir(), 'pyralog-sorter-'));
afterAll(() => rmSync(directory, { recursive: true }));

test.each([1, 20_000, 1e7])('sorts stably in %i bytes of memory, in a file without a name', (memoryBytes) => {
  const [random, sorter] = [new SeededRandom(memoryBytes), new FileSorter(directory, memoryBytes)];
  const items = Array.from({ length: 300 }, (_, at): [string, string] => [
    random.pick(['a', '\n', '\0', 'ÿ', '\u0100']).repeat(random.below(3)),
    `${at} 🦊\n`.repeat(random.pick([0, 1, 2, 200])),
  ]);
  sorter.add('cleared', 'text');
  sorter.clear();
  for (const item of items) sorter.add(...item);
  expect([...sorter.sorted()]).toEqual(
    items.toSorted(([left], [right]) => Number(left > right) - Number(left < right)),
  );
  // Windows may list a deleted file until it is closed.
  if (process.platform !== 'win32') expect(readdirSync(directory)).toEqual([]);
  sorter.clear();
});

test('names the directory that cannot be written', () => {
  const sorter = new FileSorter(join(directory, 'absent'), 1);
  expect(() => sorter.add('key', 'text')).toThrow(/at least 1 MiB in .*absent: ENOENT.* Set (TMPDIR|TEMP) /);
});

test('needs no file until the items exceed its memory', () => {
  const sorter = new FileSorter(join(directory, 'absent'), 2 * (150 + 2 * 7));
  sorter.add('one', 'text');
  sorter.add('two', 'text');
  sorter.clear();
  sorter.add('one', 'text');
  expect(() => sorter.add('four', 'text')).toThrow('Sorting needs a temporary file');
});

test('the buffers of all runs share its memory', () => {
  const sorter = new FileSorter(directory, 4_000);
  sorter.add('a', '');
  // Each of these ends a run.
  for (const key of 'bcd') sorter.add(key, 'x'.repeat(2_000));
  const allocate = jest.spyOn(Buffer, 'allocUnsafe');
  sorter.sorted().next();
  const sizeBytes = allocate.mock.calls.reduce((sum, [size]) => sum + size, 0);
  allocate.mockRestore();
  sorter.clear();
  expect(sizeBytes).toBe(4_000);
});

describe('the temporary file', () => {
  afterEach(() => jest.restoreAllMocks());

  /** Ten items fill a run. */
  function sorterWith(count: number) {
    const sorter = new FileSorter(directory, 1_500);
    const writes = jest.spyOn(fs, 'writeFileSync').mock;
    for (let at = 0; at < count; at++) sorter.add('k', 'v');
    return { sorter, writeCount: writes.calls.length, fd: writes.calls[0]![0] as number };
  }

  test('is written and read a run at a time, and closed at the end', () => {
    const { fd, sorter, writeCount } = sorterWith(25);
    const reads = jest.spyOn(fs, 'readSync').mock;
    const counts = [[...sorter.sorted()].length, writeCount, reads.calls.length];
    sorter.clear();
    expect(() => fs.fstatSync(fd)).toThrow('EBADF');
    expect(counts).toEqual([25, 2, 3]);
  });

  test('is reported if it has been cut', () => {
    const { fd, sorter } = sorterWith(10);
    fs.ftruncateSync(fd, 99);
    expect(() => [...sorter.sorted()]).toThrow('shorter than what was written');
    sorter.clear();
  });

  test.each([
    ['win32', 'TEMP'],
    ['linux', 'TMPDIR'],
  ])('is moved on %s with %s', (value, variable) => {
    const original = Object.getOwnPropertyDescriptor(process, 'platform')!;
    Object.defineProperty(process, 'platform', { value });
    try {
      expect(() => new FileSorter(join(directory, 'absent'), 1).add('k', 'v')).toThrow(`Set ${variable} to`);
    } finally {
      Object.defineProperty(process, 'platform', original);
    }
  });
});
