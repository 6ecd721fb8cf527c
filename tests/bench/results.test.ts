import { renderChart } from './chart';
import { figure } from './figure';
import {
  CACHING,
  DISK,
  keptFigures,
  OURS,
  type Results,
  renderHeadlines,
  renderMeasured,
  renderNotes,
  renderTable,
} from './results';
import { scenarios } from './scenarios';

const scenarioOf = (name: string) => scenarios.find((scenario) => scenario.name === name)!;

const common = { at: '2026-01-31T10:00:00.000Z', rounds: 2, seconds: 1 };
const results: Results = {
  machine: 'a machine',
  rival: 'Kafka',
  measured: {
    'latency-1000': {
      ...common,
      sides: {
        [OURS]: [
          { p50_ms: 0.4, p99_ms: 1.5 },
          { p50_ms: 0.6, p99_ms: 2.5 },
        ],
        Kafka: [
          { p50_ms: 0.3, p99_ms: 1 },
          { p50_ms: 0.3, p99_ms: 1 },
        ],
        [DISK]: [
          { p50_ms: 0.2, p99_ms: 0.9 },
          { p50_ms: 0.2, p99_ms: 1.1 },
        ],
      },
    },
    'produce-4x256k': {
      ...common,
      sides: {
        [OURS]: [{ mb_s: 300, cpu_s_per_gb: 1.42, peak_rss_mb: 201 }],
        [CACHING]: [{ mb_s: 400 }],
        [DISK]: [{ mb_s: 410 }],
        Kafka: [{ mb_s: 100, cpu_s_per_gb: 8.1, peak_rss_mb: 1004 }],
      },
    },
    'produce-4x16k': { ...common, sides: { [OURS]: [{ mb_s: 51_234 }] } },
  },
};

test('all rows with what they took, in the order of the scenarios', () => {
  expect(renderTable(results)).toBe(
    [
      '| what | Pyralog | with `write.caching` | Kafka | ratio | target |  | disk alone | p50, p99 in ms | CPU s/GB | peak MB |',
      '| --- | --- | --- | --- | --: | --- | --- | --- | --- | --- | --- |',
      '| produce, 4 partitions, 256 KiB batches | 300 MB/s | 400 MB/s, 4.00 × | 100 MB/s | 3.00 × | ≥ 1 × | met | 410 MB/s, 0.73 × |  | 1.42 / 8.1 | 201 / 1,000 |',
      '| produce, 4 partitions, 16 KiB batches | 51,200 MB/s | – | – | – | ≥ 1 × |  | – |  |  |  |',
      '| acknowledgement p99 at 1,000 records/s | 2 ms | – | 1 ms | 2.00 × | ≤ 1 × | missed | 1 ms, 1.97 × | 0.5, 2 / 0.3, 1 |  |  |',
    ].join('\n'),
  );
});

test('the headlines: the two figures and their ratio', () => {
  expect(renderHeadlines(results)).toBe(
    [
      '| what | Pyralog | Kafka | ratio |',
      '| --- | --: | --: | --: |',
      '| produce, 4 partitions, 256 KiB batches | 300 MB/s | 100 MB/s | 3.00 × |',
    ].join('\n'),
  );
});

test('without a rival there is nothing to compare with', () => {
  expect(renderHeadlines({ ...results, rival: null })).toBe(
    ['| what | Pyralog |', '| --- | --: |', '| produce, 4 partitions, 256 KiB batches | 300 MB/s |'].join(
      '\n',
    ),
  );
});

test('the notes describe the machine', () => {
  expect(renderNotes(results)).toBe('Measured on 2026-01-31: a machine; medians of 2 × 1 s.');
});

test('a scenario on the terminal', () => {
  const name = 'latency-1000';
  expect(renderMeasured(scenarioOf(name), results.measured[name]!, 'Kafka')).toBe(
    [
      'latency-1000',
      '  Pyralog             0.5 ms p50  2 ms p99',
      '  Kafka               0.3 ms p50  1 ms p99',
      '  bare disk           0.2 ms p50  1 ms p99',
      '  ratio               2.00 ×',
    ].join('\n'),
  );
});

test('bars go to the right where we are better, whichever way the figure points', () => {
  const chart = renderChart(results);
  expect([...chart.matchAll(/class="(better|worse)"/g)].map((match) => match[1])).toEqual([
    'better',
    'worse',
  ]);
  expect(chart).toContain('>3.00 ×<');
  expect(chart).toContain('>0.50 ×<');
});

test('only figures that a table shows are kept', () => {
  const kept = keptFigures(scenarioOf('produce-4x16k'), { mb_s: 123.456789, seconds: 2, errors: 0 });
  expect(kept).toEqual({ mb_s: 123.5 });
});

test('names are unique, and whatever is compared has a row', () => {
  expect(new Set(scenarios.map(({ name }) => name)).size).toBe(scenarios.length);
  expect(scenarios.filter(({ rows }) => rows.length === 0)).toEqual([]);
});

test('three digits, thousands apart', () => {
  const texts = [0.0341, 1.006, 29.44, 16_900, 51_234].map(figure);
  expect(texts).toEqual(['0.034', '1.01', '29.4', '16,900', '51,200']);
});

test('the notes name scenarios in which the host withheld processor time, and no others', () => {
  const stolen = (ours: number, theirs: number) => ({
    ...common,
    sides: { [OURS]: [{ stolen_percent: ours }], Kafka: [{ stolen_percent: theirs }] },
  });
  const measured = { 'latency-1000': stolen(0.4, 1), 'latency-20000': stolen(8.2, 0.9) };
  expect(renderNotes({ ...results, measured })).toBe(
    'Measured on 2026-01-31: a machine; medians of 2 × 1 s. ' +
      'Processor time that the host withheld (Pyralog / Kafka): `latency-20000` 8 / 1 %.',
  );
});
