import { readToolOptions, renderToolOptions } from '../support/tool-options';
import { expectGeneratedPart } from './reference/generated';

test.each(readToolOptions().filter(({ ours }) => ours !== null))(
  '$called knows all options of Kafka',
  ({ ofKafka, ours }) => {
    expect(ofKafka.filter((name) => !Object.hasOwn(ours!, name.replace(/^--?/, '')))).toEqual([]);
  },
);

test('docs/reference/kafka-tools.md has the table of options that `npm run docs` makes', () => {
  expectGeneratedPart('docs/reference/kafka-tools.md', 'options', renderToolOptions());
});
