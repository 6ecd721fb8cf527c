/** Compares pages with the text that the code generates. With `UPDATE=1`, as in `npm run docs`, it rewrites them first. */
import { readFileSync, writeFileSync } from 'node:fs';

export function expectGenerated(path: string, text: string): void {
  if (process.env.UPDATE === '1') writeFileSync(path, text);
  expect(readFileSync(path, 'utf8')).toBe(text);
}

/** Only the part of the page between the comments `mark` and `/mark` is generated. */
export function expectGeneratedPart(path: string, mark: string, text: string): void {
  const page = readFileSync(path, 'utf8');
  const part = new RegExp(`(?<=<!-- ${mark} -->\n)[\\s\\S]*?(?=<!-- /${mark} -->)`);
  expect(page).toMatch(part);
  expectGenerated(
    path,
    page.replace(part, () => `${text}\n`),
  );
}
