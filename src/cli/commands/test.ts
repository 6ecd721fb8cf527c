/** `pyralog test …`: sends commands to a broker that was started with `--test-controls`. */
import { readFileSync } from 'node:fs';
import type { Argv, Options } from 'yargs';
import { type Kind, type TestCommand, words } from '../../test-controls/commands';
import { printable } from '../../text/printable';
import { ArgumentError, type Cell, errorText, jsonText, tableText, tell, write } from './output';

interface TestArguments {
  readonly admin: string;
  readonly json: boolean;
}

/** Names the admin port for commands without `--admin`. */
const ADMIN_VARIABLE = 'PYRALOG_ADMIN';
/** Not an option, because other users of a machine can read command lines. */
const TOKEN_VARIABLE = 'PYRALOG_ADMIN_TOKEN';
const DEFAULT_ADMIN = 'localhost:9644';

const optionOf: Readonly<Record<Kind, Options>> = {
  text: { type: 'string' },
  texts: { type: 'string', array: true, nargs: 1 },
  number: { type: 'number' },
  numbers: { type: 'number', array: true, nargs: 2 },
  flag: { type: 'boolean' },
  lines: { type: 'string' },
};

const dashed = (name: string): string => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`);

export function testCommand(command: Argv): Argv {
  const own = command
    .usage('$0 test <what>')
    .option('admin', {
      type: 'string',
      default: process.env[ADMIN_VARIABLE] || DEFAULT_ADMIN,
      defaultDescription: `$${ADMIN_VARIABLE}, or ${DEFAULT_ADMIN}`,
      describe: `Admin port of the broker, host:port. Put its admin.token, if any, in $${TOKEN_VARIABLE}`,
    })
    .option('json', { type: 'boolean', default: false, describe: 'Print JSON' });
  for (const [word, { describe, first }] of Object.entries(words)) {
    const positional = first === undefined ? '' : first.startsWith('[') ? ` ${first}` : ` <${first}>`;
    own.command(
      `${word}${positional}`,
      describe,
      (each) => declare(each as Argv, words[word]!),
      (argv) => run(word, argv as unknown as TestArguments & Readonly<Record<string, unknown>>),
    );
  }
  return own.demandCommand(1, 'Missing subcommand, for example: pyralog test advance 7d');
}

function declare(command: Argv, { first, values }: TestCommand): Argv {
  const alone = first?.replace(/[[\]]/g, '');
  for (const [name, { describe, kind }] of Object.entries(values)) {
    if (name === alone) command.positional(name, { type: kind === 'number' ? 'number' : 'string', describe });
    else command.option(dashed(name), { ...optionOf[kind], describe });
  }
  return command;
}

async function run(word: string, argv: TestArguments & Readonly<Record<string, unknown>>): Promise<void> {
  try {
    const values = Object.fromEntries(
      Object.entries(words[word]!.values)
        .map(([name, { kind }]) => [name, inFile(kind, argv[name] ?? argv[dashed(name)])])
        .filter(([, value]) => value !== undefined),
    );
    const response = await say(argv.admin, word, values);
    await write(argv.json ? jsonText(response) : readable(response));
  } catch (error) {
    tell(errorText(error));
    process.exitCode = 1;
  }
}

function inFile(kind: Kind, options: unknown): unknown {
  if (kind !== 'lines') return options;
  try {
    const lines = readFileSync(String(options), 'utf8').split('\n');
    return lines.filter((line) => line.trim() !== '').map((line) => JSON.parse(line) as unknown);
  } catch (error) {
    throw new ArgumentError(`${options}: ${(error as Error).message}`);
  }
}

async function say(admin: string, word: string, values: object): Promise<Readonly<Record<string, unknown>>> {
  const token = process.env[TOKEN_VARIABLE]?.trim() ?? '';
  // `fetch` would repeat an invalid value in its error.
  if (/[^ -~]/.test(token)) throw new ArgumentError(`${TOKEN_VARIABLE} must be printable ASCII`);
  const headers = token === '' ? {} : { authorization: `Bearer ${token}` };
  let response: Response;
  try {
    response = await fetch(`http://${admin}/test/${word}`, {
      method: 'POST',
      headers,
      body: JSON.stringify(values),
    });
  } catch (error) {
    const { cause, message } = error as Error;
    throw new ArgumentError(`${admin}: ${cause instanceof Error ? cause.message : message}`);
  }
  if (response.status === 401)
    throw new ArgumentError(`${admin} requires its admin.token; ${TOKEN_VARIABLE} is missing or wrong`);
  if (response.status === 403 && response.headers.get('content-type')?.startsWith('text/'))
    throw new ArgumentError(`${admin}: ${(await response.text()).trim()}`);
  const result = (await response.json().catch(() => null)) as Readonly<Record<string, unknown>> | null;
  if (result === null) throw new ArgumentError(`${admin} is not the admin port of a broker`);
  if (!response.ok) throw new ArgumentError(String(result.error));
  return result;
}

/** Prints lists as tables and other values as lines. A recording is formatted for a file. */
function readable(response: Readonly<Record<string, unknown>>): string {
  if (Array.isArray(response.recording))
    return response.recording.map((line) => `${JSON.stringify(line)}\n`).join('');
  if (Array.isArray(response.explanation))
    return response.explanation.map((line) => `${printable(String(line))}\n`).join('');
  return Object.entries(response)
    .map(([name, value]) => (Array.isArray(value) ? tableOf(name, value) : `${name} ${cellOf(value)}\n`))
    .join('');
}

function tableOf(name: string, rows: readonly unknown[]): string {
  const objects = rows.map((row) =>
    typeof row === 'object' && row !== null ? (row as Readonly<Record<string, unknown>>) : { [name]: row },
  );
  const columns = [...new Set(objects.flatMap((row) => Object.keys(row)))];
  if (columns.length === 0) return `no ${name}\n`;
  const heads = columns.map((column) => dashed(column).replaceAll('-', ' ').toUpperCase());
  return tableText(
    heads,
    objects.map((row) => columns.map((column) => cellOf(row[column]))),
  );
}

const cellOf = (value: unknown): Cell => {
  if (value === null || value === undefined) return null;
  return typeof value === 'number' || typeof value === 'string' ? value : JSON.stringify(value);
};
