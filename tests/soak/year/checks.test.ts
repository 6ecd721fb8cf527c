import { type Measure, problemsOf, type Sample } from './checks';

const steady: Record<Measure, number> = {
  heapBytes: 2e7,
  externalBytes: 4e7,
  rssBytes: 12e7,
  descriptors: 300,
  files: 900,
  diskBytes: 3e7,
  restartReadBytes: 1e7,
  restartCpuMs: 900,
  recoveryCpuMs: 1500,
  peakRssBytes: 15e7,
  stallMs: 30,
};
const options = { days: 100, memoryMib: 256, checksCpuTime: true, controlMs: 1 / 3 };
const run = (change: (day: number) => Partial<Sample>): Sample[] =>
  [25, 50, 57, 75, 100].map((day) => ({ day, ...steady, ...change(day) }));

test('the busy period may take more memory and files, but must not stall', () => {
  const problems = (busy: Partial<Sample>) =>
    problemsOf(
      run((day) => (day === 57 ? busy : {})),
      options,
    );
  expect(problems({ heapBytes: 9e7, files: 5000 })).toEqual([]);
  expect(problems({ stallMs: 51 })).toHaveLength(1);
});

test('a slower machine may have longer turns', () => {
  const samples = run(() => ({ stallMs: 99 }));
  expect(problemsOf(samples, { ...options, controlMs: 2 * options.controlMs })).toEqual([]);
});

test('what the busy period leaves behind fails, with the days on which it was seen', () => {
  const samples = run((day) => (day > 50 ? { diskBytes: 9e7 } : {}));
  expect(problemsOf(samples, options)).toEqual([
    'diskMiB 85.8 is above the limit of diskMiB 36.8 (days: 75, 100).',
  ]);
});

test.each(Object.entries(steady))('steady growth of %s fails', (name, value) => {
  const samples = run((day) => ({ [name]: (value * day) / 50 }));
  expect(problemsOf(samples, options)).toEqual([expect.stringContaining(name.replace('Bytes', ''))]);
  expect(problemsOf(samples, { ...options, checksCpuTime: false })).toHaveLength(name.endsWith('Ms') ? 0 : 1);
});

test('a run without samples fails every check', () => {
  expect(problemsOf([], options)).toHaveLength(Object.keys(steady).length);
});
