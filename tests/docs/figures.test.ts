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

interface PublishedRow {
  /** The name and both figures, as README.md has them. */
  readonly cells: string;
  readonly isLatency: boolean;
  readonly isThroughput: boolean;
  /** How many times faster Pyralog is. */
  readonly lead: number;
}

const number = (text: string): number => Number.parseFloat(text.replaceAll(',', ''));

const published: readonly PublishedRow[] = [
  ...readFileSync('docs/reference/performance.md', 'utf8').matchAll(
    /^\| ([^|]+) \| (higher|lower) \| ([^|]+) \| ([^|]+) \|/gm,
  ),
].map(([, what, better, ours, theirs]) => ({
  cells: `| ${what} | ${ours} | ${theirs} |`,
  isLatency: ours!.endsWith(' ms') && !/startup|write\.caching/.test(what!),
  isThroughput: better === 'higher',
  lead: better === 'higher' ? number(ours!) / number(theirs!) : number(theirs!) / number(ours!),
}));

test('the last two figures of README.md are the worst throughput and latency of the performance page', () => {
  const [, table] = /<!-- figures -->\n(.*)\n<!-- \/figures -->/s.exec(readFileSync('README.md', 'utf8'))!;
  const shown = table!
    .split('\n')
    .slice(-2)
    .map((line) => published.find(({ cells }) => line.startsWith(cells)));
  const worst = (kind: 'isThroughput' | 'isLatency') => ({
    [kind]: true,
    lead: Math.min(...published.filter((row) => row[kind]).map(({ lead }) => lead)),
  });
  expect(shown).toMatchObject([worst('isThroughput'), worst('isLatency')]);
});

test('each row of README.md names the broker whose figure is better', () => {
  const rows = [...readFileSync('README.md', 'utf8').matchAll(/^(\|(?:[^|\n]+\|){3}) (\w+), by (\S+) ×/gm)];
  expect(rows.length).toBeGreaterThan(0);
  for (const [, start, faster, factor] of rows) {
    const { lead } = published.find(({ cells }) => cells === start)!;
    expect(Math.abs((faster === 'Pyralog' ? lead : 1 / lead) - Number(factor))).toBeLessThan(0.051);
  }
});

test('README.md has the range of the ratios to Kafka on rented volumes', () => {
  const page = readFileSync('docs/reference/performance.md', 'utf8');
  const [row] = /^\| that rate ÷ the rate of Kafka with its defaults .*/m.exec(page)!;
  const ratios = row.match(/[\d.]+(?= ×)/g)!.map(Number);
  expect(readFileSync('README.md', 'utf8')).toContain(`${Math.min(...ratios)} to ${Math.max(...ratios)} of`);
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
