/** Transcripts of HTTP requests, in the format of support/datadriven.ts. `UPDATE=1` rewrites the responses. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { runTranscript } from '../../../support/datadriven';

/** From `METHOD target [name: value]... body`. A method in lower case is a command of the test. */
export interface Request {
  readonly method: string;
  readonly target: string;
  readonly headers: Record<string, string>;
  readonly body: string;
}

/** `<ab*3>` stands for `ababab`, in requests and for long runs in responses. */
const expand = (text: string): string =>
  text.replace(/<([^<>]+?)\*(\d+)>/g, (_, part, count) => part.repeat(Number(count)));
const shorten = (text: string): string =>
  text.replace(/(.)\1{29,}/g, (run, part) => `<${part}*${run.length}>`);

function parse(line: string): Request {
  const [, method, target, headers, body] = /^(\S+) ?(\S*)((?: \[[\w-]+: .*?\])*) ?(.*)$/.exec(line)!;
  const pairs = [...headers!.matchAll(/\[([\w-]+): (.*?)\]/g)].map(([, name, value]) => [name, value]);
  return {
    method: method!,
    target: expand(target!),
    headers: Object.fromEntries(pairs),
    body: expand(body!),
  };
}

/** One test for each file in `folder`, named by its first line. */
export function testRequests(
  folder: string,
  begin: () => Promise<(request: Request) => Promise<string>>,
): void {
  for (const name of readdirSync(folder)) {
    const text = readFileSync(join(folder, name), 'utf8');
    test(`${name}: ${text.slice(2, text.indexOf('\n'))}`, async () => {
      const send = await begin();
      const outputs: string[] = [];
      for (const [, line] of text.matchAll(/^(.+)\n----$/gm)) outputs.push(shorten(await send(parse(line!))));
      runTranscript(join(folder, name), () => outputs.shift()!);
    });
  }
}
