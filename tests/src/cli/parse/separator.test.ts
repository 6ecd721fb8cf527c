import yargs from 'yargs';
import { removeMarks, withMarkedNames } from '../../../../src/cli/parse/separator';

test.each([
  ['delete a --json', ['a']],
  ['delete a --json -- -b --json -- -1', ['a', '-b', '--json', '--', '-1']],
  ['delete --json -- false help', ['false', 'help']],
  ['delete --json --list a b -- c', ['c']],
  ['delete --json --optional -- c', ['c']],
])('%s', (line, names) => {
  const argv = yargs([...withMarkedNames(line.split(' '))])
    .middleware(removeMarks, true)
    .command('delete <names...>', '', (own) =>
      own
        .positional('names', { type: 'string', array: true })
        .options({ json: { type: 'boolean' }, list: { type: 'array' }, optional: { type: 'string' } }),
    )
    .strict()
    .fail(false)
    .parseSync();
  expect(argv).toMatchObject({ names, json: true });
});

test.each(['-15m', '-1h30m', '-1.5h', '-.5d', '-2 h', '-100', '-1,2'])(
  '%s is a value wherever it stands',
  (value) => {
    const argv = yargs([
      ...withMarkedNames(['run', '--at', value, '-e', '-o', value, '--list', value, '-n', '-1', value]),
    ])
      .middleware(removeMarks, true)
      .command('run <time>', '', (own) =>
        own
          .positional('time', { type: 'string' })
          .string(['at', 'o', 'list'])
          .array('list')
          .boolean('e')
          .number('n'),
      )
      .strict()
      .fail(false)
      .parseSync();
    expect(argv).toMatchObject({ at: value, o: value, list: [value], n: -1, time: value });
  },
);

test('a lone - is the value of the option before it', () => {
  const argv = yargs([...withMarkedNames(['--password-file', '-', '-K', '-', 'orders'])])
    .middleware(removeMarks, true)
    .string(['password-file', 'K'])
    .parseSync();
  expect(argv).toMatchObject({ passwordFile: '-', K: '-', _: ['orders'] });
});

test.each([...':|,;_-#\t ', '::', '\\t'])('the delimiter %j may be attached to its option', (value) => {
  const args = withMarkedNames([`-K${value}`, 'orders']);
  expect(
    yargs([...args])
      .string('K')
      .parseSync(),
  ).toMatchObject({ K: value, _: ['orders'] });
});

test.each([
  ['-- a', '--help=false a'],
  ['delete --help -- a', 'delete --help'],
  ['delete -h -- a', 'delete -h'],
  ['delete -1 a', 'delete -1 a'],
])('yargs gets "%s" as "%s"', (line, expected) => {
  expect(withMarkedNames(line.split(' ')).join(' ')).toBe(expected);
});
