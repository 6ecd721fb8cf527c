import { readFileSync, writeFileSync } from 'node:fs';
import { readToolOptions, renderToolOptions } from '../support/tool-options';

test.each(readToolOptions().filter(({ ours }) => ours !== null))(
  '$called knows all options of Kafka',
  ({ ofKafka, ours }) => {
    expect(ofKafka.filter((name) => !Object.hasOwn(ours!, name.replace(/^--?/, '')))).toEqual([]);
  },
);

test('docs/reference/kafka-tools.md has the table of options that `npm run docs` makes', () => {
  const path = 'docs/reference/kafka-tools.md';
  const page = readFileSync(path, 'utf8');
  const wanted = page.replace(
    /(?<=<!-- options -->\n)[\s\S]*?(?=<!-- \/options -->)/,
    () => `${renderToolOptions()}\n`,
  );
  if (process.env.UPDATE === '1') writeFileSync(path, wanted);
  expect(page).toBe(wanted);
});
