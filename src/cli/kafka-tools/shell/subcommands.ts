/** Tools whose first word says what to do, as `kafka-storage format`. They have options with one letter too. */
import { Given, OptionError, type OptionTable, usage } from './options';
import { ownTerminal, type Terminal } from './terminal';

export interface Subcommand {
  readonly about: string;
  readonly options: OptionTable;
  readonly required: readonly string[];
  readonly run: (given: Given, terminal: Terminal) => Promise<number>;
}

export interface ToolOfParts {
  readonly about: string;
  readonly parts: Readonly<Record<string, Subcommand>>;
}

/** Runs one of the parts and returns the exit code. */
export async function runPart(
  name: string,
  { about, parts }: ToolOfParts,
  [part, ...words]: readonly string[],
  terminal: Terminal = ownTerminal,
): Promise<number> {
  const head = `usage: ${name} {${Object.keys(parts).join(',')}} ...\n`;
  const refuse = (reason: string, known = head): number => {
    terminal.tell(`${known}${name}: error: ${reason}\n`);
    return 1;
  };
  if (part === '-h' || part === '--help') {
    const lines = Object.entries(parts).map(([one, { about: text }]) => `  ${one.padEnd(22)}${text}\n`);
    await terminal.print(`${head}\n${about}\n\n${lines.join('')}`);
    return 0;
  }
  if (part === undefined) return refuse('too few arguments');
  if (!Object.hasOwn(parts, part))
    return refuse(`invalid choice: '${part}' (choose from '${Object.keys(parts).join("', '")}')`);
  const own = parts[part]!;
  const known = `usage: ${name} ${part}\n${usage(own.options)}`;
  if (words.includes('-h') || words.includes('--help')) {
    await terminal.print(`${known}\n${own.about}\n`);
    return 0;
  }
  try {
    const given = new Given(own.options, words);
    const missing = own.required.find((option) => !given.has(option));
    if (missing !== undefined) return refuse(`argument --${missing} is required`, known);
    return await own.run(given, terminal);
  } catch (error) {
    if (error instanceof OptionError) return refuse(error.message, known);
    throw error;
  }
}
