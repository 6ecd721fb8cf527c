/**
 * Every command that the console shows is built here, and `npm run compat -- console` pastes each one into a shell. The page
 * imports this file too, so it needs nothing of Node.
 */
import { commandLine, shellWords } from '../../../text/command-line';

export const PYRALOG_COMMANDS = [
  'acl add',
  'acl remove',
  'connector apply',
  'connector delete',
  'connector pause',
  'connector restart',
  'connector resume',
  'connector snapshot',
  'consume',
  'group delete',
  'group seek',
  'kafka-configs',
  'mirror',
  'produce',
  'quota remove',
  'quota set',
  'schema add',
  'schema compatibility',
  'schema delete',
  'start',
  'test advance',
  'test fault',
  'test freeze',
  'test record',
  'test recorded',
  'test remove-fault',
  'test reset',
  'test reset-clock',
  'test restore',
  'test resume',
  'test snapshot',
  'test start-node',
  'topic add-partitions',
  'topic alter',
  'topic create',
  'topic delete',
  'topic trim',
  'user add',
  'user password',
  'user remove',
] as const;

export const OTHER_PROGRAMS = ['curl', 'echo', 'kcat', 'printf'] as const;

export type PyralogCommand = (typeof PYRALOG_COMMANDS)[number];

/** What follows a first word, such as `create` for `topic`. */
export type Verb<Noun extends string, Command = PyralogCommand> = Command extends `${Noun} ${infer Rest}`
  ? Rest
  : never;

type Word = string | number;

export const shownCommand: (
  command: PyralogCommand,
  names: readonly string[],
  options?: readonly Word[],
) => string = commandLine;

export const shownProgram: (program: (typeof OTHER_PROGRAMS)[number], ...args: readonly Word[]) => string =
  shellWords;
