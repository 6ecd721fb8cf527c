// The tables of measured figures are what `npm run bench -- --render` makes of docs/reference/performance.json.
import { readFileSync } from 'node:fs';
import { renderChart } from '../bench/chart';
import { type Results, renderHeadlines, renderNotes, renderPublished } from '../bench/results';
import { HEADLINE_SCENARIOS } from '../bench/scenarios';

const results = JSON.parse(readFileSync('docs/reference/performance.json', 'utf8')) as Results;

test('README.md has six headlines', () => {
  const headlines = renderHeadlines(results);
  expect(readFileSync('README.md', 'utf8')).toContain(`<!-- figures -->\n${headlines}\n<!-- /figures -->`);
  expect(headlines.split('\n')).toHaveLength(2 + 6);
});

test('the published results are a whole headline run', () => {
  expect(Object.keys(results.measured)).toEqual(HEADLINE_SCENARIOS);
});

test('docs/reference/performance.md has the notes, the chart and the table', () => {
  const page = readFileSync('docs/reference/performance.md', 'utf8');
  expect(page).toContain(`<!-- figures -->\n${renderNotes(results)}\n`);
  expect(page).toContain(`\n${renderPublished(results)}\n<!-- /figures -->`);
  expect(readFileSync('docs/reference/performance.svg', 'utf8')).toBe(renderChart(results));
});

test.each(['README.md', 'docs/reference/performance.md'])(
  'each ratio in %s is that of the figures before it',
  (path) => {
    const rows = [
      ...readFileSync(path, 'utf8').matchAll(
        /(?:higher|lower) \| ([\d,.]+) [^|]+\| ([\d,.]+) [^|]+\| (\S+) ×/g,
      ),
    ];
    const number = (text: string): number => Number(text.replaceAll(',', ''));
    const wrong = rows.filter(
      ([, ours, theirs, ratio]) => (number(ours!) / number(theirs!)).toFixed(2) !== ratio,
    );
    expect(rows.length).toBeGreaterThan(0);
    expect(wrong.map(([row]) => row)).toEqual([]);
  },
);
