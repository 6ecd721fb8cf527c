// The tables of measured figures are what `npm run bench -- --render` makes of docs/reference/performance.json.
import { readFileSync } from 'node:fs';
import { renderChart } from '../bench/chart';
import { type Results, renderFootprint, renderHeadlines, renderPublished } from '../bench/results';
import { HEADLINE_SCENARIOS } from '../bench/scenarios';

const results = JSON.parse(readFileSync('docs/reference/performance.json', 'utf8')) as Results;

test('README.md has the footprint and the headlines', () => {
  const page = readFileSync('README.md', 'utf8');
  expect(page).toContain(`<!-- footprint -->\n${renderFootprint(results)}\n<!-- /footprint -->`);
  expect(page).toContain(`<!-- figures -->\n${renderHeadlines(results)}\n<!-- /figures -->`);
});

const number = (text: string): number => Number.parseFloat(text.replaceAll(',', ''));

/** The rows of the performance page about throughput, with their ratios to Kafka's defaults and to Kafka with fsync. */
const throughputs = [
  ...readFileSync('docs/reference/performance.md', 'utf8').matchAll(
    /^\| ([^|]+) \| higher \| [^|]+ \| [^|]+ \| ([^|]+) \| ([^|]+) \|/gm,
  ),
].map(([, what, ratio, synced]) => ({ what: what!, ratio: number(ratio!), synced: number(synced!) }));

test('README.md names the worst throughputs of the performance page, with and without fsync in Kafka', () => {
  const page = readFileSync('README.md', 'utf8');
  const worst = (key: 'ratio' | 'synced') =>
    throughputs.filter((row) => row[key] > 0).sort((one, other) => one[key] - other[key])[0]!;
  expect(page).toContain(`| ${worst('synced').what} |`);
  expect(page).toContain(`throughput (${worst('ratio').what})`);
});

test('each row of README.md names the broker whose figure is better', () => {
  const rows = [
    ...readFileSync('README.md', 'utf8').matchAll(/^\| ([^|]+) \|(?:[^|\n]+\|){2} (\w+), by (\S+) ×/gm),
  ];
  expect(rows.length).toBeGreaterThan(0);
  for (const [, name, faster, factor] of rows) {
    const { synced } = throughputs.find(({ what }) => what === name)!;
    expect(Math.abs((faster === 'Pyralog' ? synced : 1 / synced) - Number(factor))).toBeLessThan(0.056);
  }
});

test('README.md has the range of the ratios to Kafka on rented volumes', () => {
  const page = readFileSync('docs/reference/performance.md', 'utf8');
  const [row] = /^\| that rate ÷ the rate of Kafka with its defaults .*/m.exec(page)!;
  const ratios = row.match(/[\d.]+(?= ×)/g)!.map(Number);
  expect(readFileSync('README.md', 'utf8')).toContain(`${Math.min(...ratios)} to ${Math.max(...ratios)} of`);
});

test("README.md has the range of the public suites' ratios to Kafka", () => {
  const page = readFileSync('docs/reference/performance.md', 'utf8');
  const rows = page.matchAll(/^\| [^|]+ \| [^|]+ \| \d+ \| \S+ \+ (\S+) s \| \S+ \+ (\S+) s \|/gm);
  const ratios = [...rows].map(([, ours, theirs]) => number(ours!) / number(theirs!));
  const [least, most] = [Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(2));
  expect(readFileSync('README.md', 'utf8')).toContain(`${least} to ${most} of their time on Kafka`);
});

test('the published results have the scenarios of a headline run', () => {
  expect(Object.keys(results.measured)).toEqual(HEADLINE_SCENARIOS);
});

test('docs/reference/performance.md has the notes, the chart and the table', () => {
  const page = readFileSync('docs/reference/performance.md', 'utf8');
  expect(page).toContain(`<!-- figures -->\n${renderPublished(results)}\n<!-- /figures -->`);
  expect(readFileSync('docs/reference/performance.svg', 'utf8')).toBe(renderChart(results));
});

test('each ratio of the performance page is that of the figures before it', () => {
  const rows = [
    ...readFileSync('docs/reference/performance.md', 'utf8').matchAll(
      /(?:higher|lower) \| ([\d,.]+) [^|]+\| ([\d,.]+) [^|]+\| (\S+) ×/g,
    ),
  ];
  const wrong = rows.filter(
    ([, ours, theirs, ratio]) => (number(ours!) / number(theirs!)).toFixed(2) !== ratio,
  );
  expect(rows.length).toBeGreaterThan(0);
  expect(wrong.map(([row]) => row)).toEqual([]);
});
