/** Tools with the syntax of argparse: most have subcommands, as `kafka-storage format`, and one-letter options. */
import { OptionError, type OptionTable, ParsedOptions, usage } from './options';
import { ownTerminal, type Terminal } from './terminal';
import { KAFKA_VERSION } from './tool';

export interface Subcommand {
  readonly about: string;
  readonly options: OptionTable;
  readonly required: readonly string[];
  /** Arguments that belong to no option are an error. */
  readonly rejectsArguments?: boolean;
  readonly run: (given: ParsedOptions, terminal: Terminal) => Promise<number>;
}

export interface ToolOfParts {
  readonly about: string;
  /** Options of all subcommands. They may precede the subcommand, and each takes a value. */
  readonly common?: OptionTable;
  readonly parts: Readonly<Record<string, Subcommand>>;
}

const isHelp = (arg: string | undefined): boolean => arg === '-h' || arg === '--help';

/** Runs the subcommand that `args` name and returns the exit code. */
export async function runPart(
  name: string,
  { about, common, parts }: ToolOfParts,
  args: readonly string[],
  terminal: Terminal = ownTerminal,
): Promise<number> {
  let at = 0;
  const isCommon = (arg = ''): boolean =>
    arg.startsWith('--') && Object.hasOwn(common ?? {}, arg.slice(2).split('=')[0]!);
  while (isCommon(args[at])) at += args[at]!.includes('=') ? 1 : 2;
  const part = args[at];
  const head = `usage: ${name} ${common ? '[options] ' : ''}{${Object.keys(parts).join(',')}} ...\n`;
  if (isHelp(part)) {
    const lines = Object.entries(parts).map(([one, { about: text }]) => `  ${one.padEnd(27)}${text}\n`);
    await terminal.print(`${head}\n${about}\n\n${lines.join('')}${common ? `\n${usage(common)}` : ''}`);
    return 0;
  }
  if (part === '--version' || part === '-v') {
    await terminal.print(`${KAFKA_VERSION}\n`);
    return 0;
  }
  if (part === undefined || !Object.hasOwn(parts, part)) {
    const choices = Object.keys(parts).join("', '");
    const reason =
      part === undefined ? 'too few arguments' : `invalid choice: '${part}' (choose from '${choices}')`;
    terminal.tell(`${head}${name}: error: ${reason}\n`);
    return 1;
  }
  const command = { ...parts[part]!, options: { ...common, ...parts[part]!.options } };
  return runCommand(`${name} ${part}`, command, args.toSpliced(at, 1), terminal);
}

/** @param name  The tool, followed by the subcommand if it has any. */
export async function runCommand(
  name: string,
  { about, options, rejectsArguments, required, run }: Subcommand,
  args: readonly string[],
  terminal: Terminal,
): Promise<number> {
  const help = `usage: ${name}\n${usage(options)}`;
  if (args.some(isHelp)) {
    await terminal.print(`${help}\n${about}\n`);
    return 0;
  }
  try {
    const given = new ParsedOptions(options, args);
    if (given.has('version')) {
      await terminal.print(`${KAFKA_VERSION}\n`);
      return 0;
    }
    const missing = required.find((option) => !given.has(option));
    if (missing !== undefined) throw new OptionError(`argument --${missing} is required`);
    if (given.others.length > 0 && rejectsArguments)
      throw new OptionError(`unrecognized arguments: '${given.others.join(' ')}'`);
    return await run(given, terminal);
  } catch (error) {
    if (!(error instanceof OptionError)) throw error;
    terminal.tell(`${help}${name.split(' ')[0]}: error: ${error.message}\n`);
    return 1;
  }
}

/** @throws OptionError  unless exactly one of the options is given */
export function requireOneOf(options: ParsedOptions, ...names: readonly string[]): void {
  const [first, second] = names.filter((name) => options.has(name));
  if (first === undefined) throw new OptionError(`one of the arguments --${names.join(' --')} is required`);
  if (second !== undefined)
    throw new OptionError(`argument --${second}: not allowed with argument --${first}`);
}
