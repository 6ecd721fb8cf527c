/** The options of Kafka's tools, read from what their `--help` prints. */
import type { ToolServer } from './tool-server';

/** A line for each tool, or each of its parts: the words that call it, then its options. */
export async function optionsOf(server: ToolServer, names: readonly string[]): Promise<string> {
  const lines: string[] = [];
  for (const name of names) {
    const help = await helpOf(server, name);
    const listed = help.split(/^commands:$/m)[1]?.match(/(?<=^ {4})\w[\w-]*/gm);
    const parts = /^ *\{([\w,-]+)\}$/m.exec(help)?.[1]?.split(',') ?? listed ?? [];
    // A tool with subcommands has a line of its own if it has options that precede them.
    if (parts.length === 0 || lineOf(name, help) !== `${name}\n`) lines.push(lineOf(name, help));
    for (const part of parts) lines.push(lineOf(`${name} ${part}`, await helpOf(server, name, part)));
  }
  return lines.join('');
}

async function helpOf(server: ToolServer, name: string, ...parts: readonly string[]): Promise<string> {
  const { stderr, stdout } = await server.run(name, [...parts, '--help'], '');
  return stdout + stderr;
}

function lineOf(called: string, help: string): string {
  const written = [...help.matchAll(/^(?: {0,2}|\* )(-.*)/gm)].flatMap(([, line]) => [
    ...line!.matchAll(/(?:^|, )(--?[a-z][\w.-]*)/gi),
  ]);
  const options = new Set(written.map(([, option]) => option!));
  for (const common of ['-h', '-v', '--help', '--version']) options.delete(common);
  return `${[called, ...[...options].sort()].join(' ')}\n`;
}
