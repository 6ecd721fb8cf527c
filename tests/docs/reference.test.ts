// The reference pages are generated from the code, so they cannot go out of date.
import { readFileSync, writeFileSync } from 'node:fs';
import { renderMetrics } from './reference/metrics';
import { renderSettings } from './reference/settings';

function expectGenerated(path: string, text: string): void {
  if (process.env.UPDATE === '1') writeFileSync(path, text);
  expect(readFileSync(path, 'utf8')).toBe(text);
}

test('docs/reference/settings.md matches the output of `npm run docs`', () => {
  expectGenerated('docs/reference/settings.md', renderSettings());
});

// Some metrics of the process exist only on Linux.
(process.platform === 'linux' ? test : test.skip)(
  'docs/reference/metrics.md matches the output of `npm run docs`',
  async () => {
    expectGenerated('docs/reference/metrics.md', await renderMetrics());
  },
);
