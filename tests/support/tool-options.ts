/** Compares the options of Kafka's tools with those of ours. */
import { readFileSync } from 'node:fs';
import type { OptionTable } from '../../src/cli/kafka-tools/shell/options';
import { optionTables } from '../../src/cli/kafka-tools/tools';

export interface ToolOptions {
  /** The words that call the tool, or a part of it. */
  readonly called: string;
  /** As Kafka's `--help` lists them, with their dashes. */
  readonly ofKafka: readonly string[];
  /** null: this subcommand is not supported. */
  readonly ours: OptionTable | null;
}

/** Recorded by `UPDATE=1 npm run compat -- kafka-tools`. */
export function readToolOptions(): readonly ToolOptions[] {
  const lines = readFileSync('tests/src/cli/kafka-tools/kafka-options.txt', 'utf8').trimEnd().split('\n');
  return lines.map((line) => {
    const args = line.split(' ');
    const called = args.filter((word) => !word.startsWith('-')).join(' ');
    const ofKafka = args.filter((word) => word.startsWith('-'));
    return { called, ofKafka, ours: optionTables.get(called) ?? null };
  });
}

const listed = (names: readonly string[]): string => names.map((name) => `\`--${name}\``).join(', ');

/** Names the tools, and has a table of those whose options differ from Kafka's. One-letter options are left out. */
export function renderToolOptions(): string {
  const tools = readToolOptions();
  const rows = tools.flatMap(({ called, ofKafka, ours }) => {
    if (ours === null) return `| \`${called}\` | | the whole subcommand | |`;
    const names = ofKafka.filter((name) => name.startsWith('--')).map((name) => name.slice(2));
    const refused = names.filter((name) => ours[name]?.refused !== undefined);
    const idle = names.filter((name) => /^Has no effect/.test(ours[name]?.describe ?? ''));
    const older = Object.keys(ours).filter((name) => name.length > 1 && !names.includes(name));
    const cells = [idle, refused, older].map(listed);
    return cells.join('') === '' ? [] : `| \`${called}\` | ${cells.join(' | ')} |`;
  });
  const programs = new Set(tools.map(({ called }) => `\`${called.split(' ')[0]}\``));
  return [
    `Pyralog includes ${[...programs].sort().join(', ')}.`,
    '',
    'All their subcommands and options work, apart from [some differences](#differences-from-kafkas-tools) and these options:',
    '',
    '| Tool | Accepted without effect | Rejected | Also accepted, for older scripts |',
    '| --- | --- | --- | --- |',
    ...rows,
  ].join('\n');
}
