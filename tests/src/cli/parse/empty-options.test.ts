import { withoutEmptyOptions } from '../../../../src/cli/parse/empty-options';
import { outlineOf } from '../../../../src/cli/parse/outline';
import { valueError } from '../../../../src/cli/parse/usage-errors';

test.each([
  ['start,--test-controls=,--memory', 'start,--memory'],
  ['start,--test-controls,,--host,', 'start,--host,'],
  ['start,--test-controls,--memory', 'start,--test-controls,--memory'],
  ['topic,list,--tls=,--ca,ca.pem', 'topic,list,--ca,ca.pem'],
  ['topic,list,--tls,', 'topic,list,--tls,'],
  ['group,delete,--,--tls=', 'group,delete,--,--tls='],
])('an empty value removes no protection: %s', (line, expected) => {
  const warnings: string[] = [];
  expect(withoutEmptyOptions(line.split(','), (warning) => warnings.push(warning)).join()).toBe(expected);
  expect(warnings).toHaveLength(line === expected ? 0 : 1);
});

test('an empty --command-config is accepted with a warning', () => {
  const name = 'command-config';
  const outline = outlineOf('run', '', (own) => own.option(name, { type: 'string' }));
  const warnings: string[] = [];
  expect(valueError(outline, [`--${name}=`], { [name]: '' }, (one) => warnings.push(one))).toBeNull();
  expect(warnings).toEqual([expect.stringContaining(`--${name} has an empty value, so`)]);
});
