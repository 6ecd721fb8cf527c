/** Draws the rows as ratios to the other broker. A bar to the right means that Pyralog is better. */
import { comparisonsOf, type Results } from './results';

const ROW_HEIGHT = 22;
const LABEL_WIDTH = 500;
const HALF_WIDTH = 150;
const WIDTH = LABEL_WIDTH + 2 * HALF_WIDTH + 60;
const TIMES_MAX = 16;

const escaped = (text: string): string =>
  text.replaceAll('&', '&amp;').replaceAll('<', '&lt;').replaceAll('`', '');

export function renderChart(results: Results): string {
  const bars = comparisonsOf(results).flatMap(({ row, ratio }) =>
    ratio === undefined || ratio === 0
      ? []
      : [{ what: row.what, ratio, better: row.isLessBetter ? 1 / ratio : ratio }],
  );
  const middle = LABEL_WIDTH + HALF_WIDTH;
  const lines = bars.flatMap(({ what, ratio, better }, at) => {
    const top = 34 + at * ROW_HEIGHT;
    const share = Math.max(-1, Math.min(1, Math.log(better) / Math.log(TIMES_MAX)));
    const width = Math.max(1, Math.round(Math.abs(share) * HALF_WIDTH));
    const isBetter = share >= 0;
    const textAt = isBetter ? middle + width + 5 : middle - width - 5;
    const label = `${ratio.toFixed(2)} ×`;
    return [
      `<text x="${LABEL_WIDTH - 60}" y="${top + 14}" text-anchor="end">${escaped(what)}</text>`,
      `<rect x="${isBetter ? middle : middle - width}" y="${top + 3}" width="${width}" height="14" class="${isBetter ? 'better' : 'worse'}"/>`,
      `<text x="${textAt}" y="${top + 14}" text-anchor="${isBetter ? 'start' : 'end'}">${label}</text>`,
    ];
  });
  const height = 44 + bars.length * ROW_HEIGHT;
  return `${[
    `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${height}" width="${WIDTH}" height="${height}">`,
    '<style>',
    'text { font: 12px system-ui, sans-serif; fill: #24292f; } .title { font-weight: 600; }',
    '.better { fill: #2da44e; } .worse { fill: #cf5b2e; } line { stroke: #8c959f; }',
    '@media (prefers-color-scheme: dark) { text { fill: #d0d7de; } }',
    '</style>',
    `<text x="${WIDTH - 10}" y="18" text-anchor="end" class="title">Pyralog ÷ ${escaped(results.baseline ?? 'itself')}; a bar to the right means that Pyralog is better</text>`,
    `<line x1="${middle}" y1="28" x2="${middle}" y2="${height - 8}"/>`,
    ...lines,
    '</svg>',
  ].join('\n')}\n`;
}
