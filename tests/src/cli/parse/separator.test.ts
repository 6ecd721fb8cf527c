import yargs from 'yargs/yargs';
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
