/** Shared by all tools: option parsing, help and exit codes. */
import { OptionError, type OptionTable, ParsedOptions, UsageError, usage } from './options';
import { ownTerminal, type Terminal } from './terminal';

export interface Tool {
  /** One-sentence summary at the top of the help. */
  readonly about: string;
  readonly options: OptionTable;
  /** Called with the parsed options. Returns the exit code. */
  readonly run: (given: ParsedOptions, terminal: Terminal) => Promise<number>;
}

/** The version of Kafka that the tools follow. */
export const KAFKA_VERSION = '4.4.0';

/** Runs a tool with its arguments and returns its exit code. */
export async function runTool(
  { about, options, run }: Tool,
  args: readonly string[],
  terminal: Terminal = ownTerminal,
): Promise<number> {
  try {
    const given = new ParsedOptions(options, args);
    if (given.isEmpty || given.has('help')) throw new UsageError(about);
    if (given.has('version')) {
      await terminal.print(`${KAFKA_VERSION}\n`);
      return 0;
    }
    return await run(given, terminal);
  } catch (error) {
    if (error instanceof UsageError) terminal.tell(`${error.message}\n${usage(options)}`);
    else if (error instanceof OptionError) terminal.tell(`${error.message}\n`);
    else throw error;
    return 1;
  }
}
