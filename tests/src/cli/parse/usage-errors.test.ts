import type { Argv } from 'yargs';
import { outlineOf } from '../../../../src/cli/parse/outline';
import { explained, valueError } from '../../../../src/cli/parse/usage-errors';

const outline = outlineOf('pyralog', '', (all) =>
  all.command('topic', 'Topics', (topic) =>
    topic
      .usage('$0 topic <what>')
      .option('bootstrap', { alias: ['b', 'bootstrap-server'], type: 'string' })
      .command('create <name...>', 'Create topics', (create: Argv) =>
        create
          .positional('name', { type: 'string' })
          .options({ partitions: { alias: 'p', type: 'number' }, config: { type: 'string', array: true } })
          .option('timestamp', { type: 'number' })
          .option('link', { type: 'number', array: true, nargs: 2 })
          .option('probability', { type: 'number' })
          .option('json', { type: 'boolean' })
          .conflicts('config', 'json'),
      )
      .demandCommand(1),
  ),
);

const create = (line: string): readonly string[] => ['topic', 'create', 'a', ...line.split(' ')];

test.each<[string, Record<string, unknown>, string | null]>([
  ['-p 3', { partitions: 3 }, null],
  ['--link 0 1', { link: [0, 1] }, null],
  ['--link 0 x', { link: [0, Number.NaN] }, '--link 0: expected a whole number'],
  ['--probability 0.5', { probability: 0.5 }, null],
  ['--probability x', { probability: Number.NaN }, '--probability x: expected a number'],
  ['-p x', { partitions: Number.NaN }, '-p x: expected a whole number'],
  ['--partitions=1.5', { partitions: 1.5 }, '--partitions 1.5: expected a whole number'],
  ['-p 4294967296', { partitions: 2 ** 32 }, '-p 4294967296: expected a number up to 2147483647'],
  ['--timestamp 1797985988679', { timestamp: 1_797_985_988_679 }, null],
  ['-p -1', { partitions: -1 }, null],
  ['-p', { partitions: -1 }, '-p needs a value'],
  ['-p --json', { partitions: -1, json: true }, '-p needs a value'],
  ['-b a -b b', { bootstrap: ['a', 'b'] }, '-b is specified more than once'],
  ['--config a=b --config c=d', { config: ['a=b', 'c=d'] }, null],
])('%s', (line, argv, mistake) => {
  expect(valueError(outline, create(line), argv)).toBe(mistake);
});

test.each([
  ['--partitions=', '--partitions has an empty value: expected a number'],
  ['-p ', '-p has an empty value: expected a number'],
  ['-p 0', null],
])('"%s" is not taken for 0 by mistake', (line, expected) => {
  expect(valueError(outline, create(line), { partitions: 0 })).toBe(expected);
});

test.each([
  ['--dry-run=1', false],
  ['--dry-run=', false],
  ['--dry-run=True', false],
  ['--dry-run=client', false],
  ['--dryRun=yes', false],
  ['--dry-run', true],
  ['--dry-run=true', true],
  ['--dry-run=false', true],
  ['--dry-run=0', true],
])('the flag %s is accepted: %s', (word, isAccepted) => {
  const trim = outlineOf('trim', '', (own) => own.option('dry-run', { type: 'boolean' }));
  expect(valueError(trim, [word, 'orders'], {})).toBe(isAccepted ? null : `${word}: expected true or false`);
});

test.each([
  [
    'Unknown argument: patitions',
    create('--patitions 3'),
    'unknown option --patitions: did you mean --partitions?',
  ],
  ['Unknown arguments: such-thing, suchThing', create('--no-such-thing'), 'unknown option --no-such-thing'],
  ['Unknown argument: x', create('-x'), 'unknown option -x'],
  ['Unknown argument: crate', ['topic', 'crate', 'a'], 'unknown command crate: did you mean create?'],
  ['Unknown argument: topci', ['topci'], 'unknown command topci: did you mean topic?'],
  [
    'Not enough non-option arguments: got 0, need at least 1',
    ['topic', 'create'],
    'missing argument: pyralog topic create <name...>',
  ],
  ['Not enough arguments following: config', create('--config'), '--config needs a value'],
  ['Missing required argument: to', create(''), '--to is missing'],
  [
    'Arguments config and json are mutually exclusive',
    create('--config a --json'),
    '--config and --json cannot be combined',
  ],
  [
    'Invalid values:\n  Argument: partitions, Given: "c", Choices: "a", "b"',
    create('-p c'),
    '-p c: expected a, b',
  ],
  ['Name a command', [], 'Name a command'],
])('%s', (message, args, text) => {
  expect(explained(message, outline, args)).toBe(text);
});
