/**
 * Reads the commands of a tutorial. In a `console` block, a line that begins with `$ ` is a command, which a final
 * backslash continues, and the lines after it are its output. `…` stands for any text, and alone on a line for any lines.
 *
 * A comment such as `<!-- run: repeat numbers -->` before a block gives the modes of its commands.
 */
import { existsSync, readFileSync } from 'node:fs';

const MODES = [
  // The command keeps running in another terminal, until the next such command.
  'terminal',
  // The command changes nothing unless it succeeds, and is repeated until its output appears.
  'repeat',
  // The exit code is not 0.
  'fails',
  // The numbers in the output differ from run to run.
  'numbers',
] as const;

export type Mode = (typeof MODES)[number];

export interface Step {
  readonly command: string;
  readonly output: string;
  readonly modes: readonly Mode[];
}

export interface Outcome {
  readonly code: number;
  /** Standard output and standard error. */
  readonly output: string;
}

/** A recipe is run like a tutorial. Both have a project in docs/examples. */
export const pageOf = (name: string): string =>
  existsSync(`docs/recipes/${name}.md`) ? `docs/recipes/${name}.md` : `docs/start/${name}.md`;

/** Pages that continue with the programs of a tutorial. Their commands run in this order, before its clean-up. */
export const SEQUELS: Readonly<Record<string, readonly string[]>> = {
  debezium: ['docs/operate/cdc-restore.md', 'docs/operate/cdc-three-brokers.md'],
};

/** The page of a tutorial or a recipe, with its sequels. */
export function textOf(name: string): string {
  const sequels = (SEQUELS[name] ?? []).map((path) => readFileSync(path, 'utf8'));
  const parts = readFileSync(pageOf(name), 'utf8').split(/^(?=## Clean up$)/m);
  return [parts[0], ...sequels, ...parts.slice(1)].join('');
}

export function stepsOf(page: string): readonly Step[] {
  const blocks = page.matchAll(/^(?:<!-- run: ([^\n]*) -->\n)?```console\n(.*?)^```/gms);
  return [...blocks].flatMap(([, names, block]) => {
    const modes = names?.split(' ').map(modeOf) ?? [];
    const [before, ...parts] = block!.split(/^\$ /m);
    if (before !== '') throw new Error(`A console block must begin with a command: ${before}`);
    return parts.map((part) => {
      const end = part.search(/(?<!\\)\n/);
      return { command: part.slice(0, end), output: part.slice(end + 1), modes };
    });
  });
}

function modeOf(name: string): Mode {
  const mode = MODES.find((each) => each === name);
  if (mode === undefined) throw new Error(`Unknown mode "${name}"; the modes are ${MODES.join(', ')}`);
  return mode;
}

/** Blank lines and the widths of columns do not count. */
export function isAsShown({ modes, output }: Step, outcome: Outcome): boolean {
  if ((outcome.code !== 0) !== modes.includes('fails')) return false;
  const linesOf = (text: string): readonly string[] =>
    (modes.includes('numbers') ? text.replace(/\d+/g, '0') : text)
      .split('\n')
      .map((line) => `${line.trim().replace(/\s+/g, ' ')}\n`)
      .filter((line) => line !== '\n');
  const patterns = linesOf(output).map((line) =>
    line === '…\n' ? '(?:.*\n)*?' : line.replace(/[$()*+.?[\\\]^{|}]/g, '\\$&').replaceAll('…', '.*'),
  );
  return new RegExp(`^${patterns.join('')}$`).test(linesOf(outcome.output).join(''));
}
