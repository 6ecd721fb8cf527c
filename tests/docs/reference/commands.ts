/** Renders docs/reference/commands.md from the declarations that `--help` prints. */
import type { Argv } from 'yargs';
import { withBucketOptions } from '../../../src/cli/commands/bucket-options';
import { declareCommand } from '../../../src/cli/commands/commands';
import { withRegistryOptions } from '../../../src/cli/commands/registry-options';
import { withSessionOptions } from '../../../src/cli/commands/session';
import { type OptionOutline, type Outline, outlineOf } from '../../../src/cli/parse/outline';
import { programOutline } from '../../../src/cli/start/top-level';
import { code, table } from './table';

/** Where the manual shows a command at work. */
const examples: Readonly<Record<string, string>> = {
  start: '../operate/configuration.md',
  topic: 'cli.md#topics',
  group: 'cli.md#groups',
  cluster: '../operate/cluster-changes.md',
  user: 'cli.md#users-acls-and-quotas',
  acl: 'cli.md#users-acls-and-quotas',
  quota: 'cli.md#users-acls-and-quotas',
  transaction: 'cli.md#transactions',
  schema: 'cli.md#schemas',
  connector: 'cli.md#connectors',
  produce: 'cli.md#records',
  consume: 'cli.md#records',
  perf: 'cli.md#load-tests',
  explain: 'diagnostics.md#explain',
  health: 'diagnostics.md#health',
  certificates: '../operate/security/tls.md',
  clone: '../guides/seeds.md',
  mirror: '../guides/mirror.md',
  log: 'diagnostics.md#log',
  stray: '../operate/stray-logs.md',
  import: '../guides/moving-from-kafka.md',
  export: '../guides/back-to-kafka.md',
  test: '../guides/test-controls.md',
  registry: '../operate/standalone.md',
  'rest-proxy': '../operate/standalone.md',
  tools: 'kafka-tools.md',
  completion: 'cli.md#shell-completion',
};

/** Options that many commands have. The page lists them once. */
const shared = Object.entries<(command: Argv) => unknown>({
  Connection: withSessionOptions,
  Registry: withRegistryOptions,
  Bucket: withBucketOptions,
}).map(([title, declare]) => ({ title, options: outlineOf('', '', declare).options }));

/** Help is plain text, in which Markdown must find no markup. */
const plain = (text: string): string =>
  text
    .replaceAll('\n', '\\n')
    .replace(/[\\*]/g, '\\$&')
    .replace(/\$[A-Z_]+/g, code);

const flag = (name: string): string => code(name.length === 1 ? `-${name}` : `--${name}`);

function valueCell({ choices, isList, isRequired, needsValue, type }: OptionOutline): string {
  if (type === 'boolean') return '';
  const value = choices.length > 0 ? choices.map(code).join(', ') : type === 'number' ? 'number' : 'text';
  const notes = [isList && 'repeatable', isRequired && 'required', !needsValue && 'value optional'];
  return [value, ...notes.filter(Boolean)].join('; ');
}

function optionRow(option: OptionOutline): readonly string[] {
  const names = [option.name, ...option.aliases].map(flag).join(', ');
  // The value cell says so.
  const meaning = option.describe.replace(/; may be repeated$/, '');
  return [names, valueCell(option), plain(meaning), plain(option.defaultText)];
}

function positionalRow({ choices, defaultText, describe, name }: OptionOutline): readonly string[] {
  return [`*${name}*`, choices.map(code).join(', '), plain(describe), plain(defaultText)];
}

const HEAD = ['option', 'value', 'meaning', 'default'];

const isSame = (one: OptionOutline, other: OptionOutline): boolean =>
  JSON.stringify(one) === JSON.stringify(other);

/** @param inherited  Options that the section of a parent command has listed. */
function section(
  parents: readonly string[],
  command: Outline,
  inherited: readonly OptionOutline[],
): readonly string[] {
  const [name] = command.usage.split(' ');
  const path = [...parents, name!];
  const own = command.options.filter((option) => !inherited.includes(option));
  const groups = shared.filter(({ options }) =>
    options.every(({ name }) => own.some((option) => option.name === name)),
  );
  const listed = groups.flatMap(({ options }) => options);
  const rows = [
    ...command.positionals.map(positionalRow),
    ...own.filter((option) => !listed.some((other) => isSame(option, other))).map(optionRow),
  ];
  const hasCommands = command.commands.size > 0;
  const links = groups.map(
    ({ title }) => `[${title.toLowerCase()} options](#${title.toLowerCase()}-options)`,
  );
  const sentences = [
    `${plain(command.describe)}.`,
    links.length > 0 &&
      `${hasCommands ? 'All subcommands take' : 'It takes'} the ${links.join(' and the ')}.`,
    parents.length === 0 && `See the [examples](${examples[name!]}).`,
    hasCommands && rows.length > 0 && 'These options apply to every subcommand:',
  ];
  return [
    `${parents.length === 0 ? '##' : '###'} ${path.join(' ')}`,
    ...(hasCommands ? [] : [code(['pyralog', ...parents, command.usage].join(' '))]),
    sentences.filter(Boolean).join(' '),
    ...(rows.length === 0 ? [] : [table(HEAD, rows)]),
    ...(command.epilogue === '' ? [] : [`**${plain(command.epilogue)}**`]),
    ...[...command.commands.values()].flatMap((below) => section(path, below, command.options)),
  ];
}

export function renderCommands(): string {
  const { commands } = programOutline(declareCommand);
  const overview = [...commands].map(([name, { describe }]) => [`[${code(name)}](#${name})`, describe]);
  const sections = [
    ...[...commands.values()].flatMap((command) => section([], command, [])),
    '## Shared options',
    ...shared.flatMap(({ options, title }) => [`### ${title} options`, table(HEAD, options.map(optionRow))]),
  ];
  return `# Commands and options

<!-- Generated by \`npm run docs\` from the declarations in src/cli. Do not edit. -->

This page lists every command and option of \`pyralog\`. \`--help\` after a command prints the same, and \`--version\` prints the
version. [Command line](cli.md) has an example for each task.

${table(['command', 'purpose'], overview)}

${sections.join('\n\n')}
`;
}
