/** The command line of a test program. */
import { parseArgs } from 'node:util';

interface Types {
  readonly flag: boolean;
  readonly number: number;
  readonly text: string;
}

const PLACEHOLDERS = { flag: '', number: ' N', text: ' TEXT' };

export type OptionKinds = Readonly<Record<string, keyof Types>>;
export type Options<Kinds extends OptionKinds> = { readonly [Name in keyof Kinds]?: Types[Kinds[Name]] };

function parse(kinds: OptionKinds): Record<string, unknown> {
  const types = Object.entries(kinds).map(
    ([name, kind]) => [name, { type: kind === 'flag' ? 'boolean' : 'string' }] as const,
  );
  const values: Record<string, unknown> = parseArgs({ options: Object.fromEntries(types) }).values;
  for (const [name, value] of Object.entries(values)) {
    if (kinds[name] !== 'number') continue;
    if (!/^\d+$/.test(String(value))) throw new Error(`--${name} takes a whole number, not "${value}".`);
    values[name] = Number(value);
  }
  return values;
}

/**
 * Reads the options of this process, and lists them for `--help`. A wrong argument ends the process with code 2, so
 * that a misspelled option cannot change a run unnoticed.
 */
export function readOptions<const Kinds extends OptionKinds>(kinds: Kinds): Options<Kinds> {
  const names = Object.entries(kinds).map(([name, kind]) => `--${name}${PLACEHOLDERS[kind]}`);
  const usage = `Options: ${names.join(' ')}`;
  if (process.argv.includes('--help')) {
    console.log(usage);
    process.exit(0);
  }
  try {
    return parse(kinds) as Options<Kinds>;
  } catch (error) {
    console.error(`${(error as Error).message}\n${usage}`);
    process.exit(2);
  }
}
