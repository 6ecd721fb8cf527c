/**
 * Scripts of command lines for Kafka's tools, with what they print. The same script runs with the tools of
 * this project and with Kafka's own.
 *
 * ```
 * $ printf 'one\ntwo\n' | kafka-console-producer --topic @orders
 * $ kafka-topics --create --topic @orders
 * Created topic @orders.
 * ! a line of standard error
 * exit 1
 * ```
 *
 * `$` adds the address of the broker, `%` runs the line as it stands. `@` stands for what begins the names of one run, so
 * that two runs share a broker. BROKER is its address, CERTIFICATES the folder with those of tests, CLOSED an address
 * on which nothing listens. `> name` after the words writes the output to a file, which later lines call `./name`.
 * `| masked` replaces the numbers in the output, for tools that print times and rates. LAST_HMAC is the HMAC of the
 * last delegation token that was printed.
 */

import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Terminal } from '../../src/cli/kafka-tools/shell/terminal';
import { runNamed } from '../../src/cli/kafka-tools/tools';
import { ownTopicKeys } from '../../src/config/topic-keys';
import { CERTIFICATES } from './certificates';
import { freePort } from './ports';

export interface ToolOutcome {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
}

export type RunTool = (name: string, args: readonly string[], input: string) => Promise<ToolOutcome>;

export interface ScriptWorld {
  readonly bootstrap: string;
  /** Begins the names of topics and groups. */
  readonly prefix: string;
  readonly run: RunTool;
  /** More addresses, by their placeholders. */
  readonly addresses?: Readonly<Record<string, string>>;
}

/** Runs a tool of this project in this process. */
export const runOwn: RunTool = async (name, args, input) => {
  const [out, err]: [Buffer[], Buffer[]] = [[], []];
  const terminal: Terminal = {
    print: async (text) => {
      out.push(Buffer.from(text as string));
      return true;
    },
    tell: (text) => void err.push(Buffer.from(text)),
    input: chunksOf(input),
    isTyped: false,
  };
  const code = await runNamed(name, args, terminal);
  return { code, stdout: Buffer.concat(out).toString(), stderr: Buffer.concat(err).toString() };
};

async function* chunksOf(input: string): AsyncGenerator<Buffer> {
  if (input !== '') yield Buffer.from(input);
}

const isCommand = (line: string): boolean => /^[$%] /.test(line);

/** Runs all command lines of a script in their order, and returns it with what they print now. */
export async function replay(script: string, world: ScriptWorld): Promise<string> {
  const folder = mkdtempSync(join(tmpdir(), 'pyralog-tools-'));
  try {
    const blocks = script.split(/^(?=[$%#] )/m);
    const played: string[] = [];
    const state = { folder, hmac: '' };
    for (const block of blocks)
      played.push(isCommand(block) ? await play(block.split('\n')[0]!, world, state) : block);
    return played.join('');
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}

const HMAC = /[A-Za-z0-9+/]{86}==/g;

async function play(
  line: string,
  world: ScriptWorld,
  state: { readonly folder: string; hmac: string },
): Promise<string> {
  const { folder } = state;
  const addresses = Object.entries(world.addresses ?? {});
  const match = /^([$%]) (?:printf '([^']*)' \| )?(.*?)(?: > (\S+))?( \| masked)?$/.exec(line)!;
  const [, sigil, input = '', command, file, mask] = match;
  const closed = line.includes('CLOSED') ? `127.0.0.1:${await freePort()}` : 'CLOSED';
  const named = (text: string): string =>
    addresses
      .reduce((all, [name, address]) => all.replaceAll(name, address), text)
      .replaceAll('CLOSED', closed)
      .replaceAll('@', world.prefix)
      .replaceAll('./', `${folder}/`)
      .replaceAll('BROKER', world.bootstrap)
      .replaceAll('CERTIFICATES', CERTIFICATES)
      .replace('LAST_HMAC', state.hmac);
  const [name, ...args] = command!
    .match(/(?:'[^']*'|[^\s'])+/g)!
    .map((word) => named(word.replaceAll("'", '')));
  const text = named(input).replaceAll('\\n', '\n').replaceAll('\\t', '\t');
  if (name === 'cat') {
    writeFileSync(join(folder, file!), text);
    return `${line}\n\n`;
  }
  const address = sigil === '$' ? ['--bootstrap-server', world.bootstrap] : [];
  const outcome = await world.run(name!, [...args, ...address], text);
  if (file !== undefined) writeFileSync(join(folder, file), outcome.stdout);
  state.hmac = outcome.stdout.match(HMAC)?.at(-1) ?? state.hmac;
  const stdout = mask === undefined ? outcome.stdout : masked(outcome.stdout);
  return `${line}\n${settled({ ...outcome, stdout }, world, folder).replaceAll(closed, 'CLOSED')}\n`;
}

/** Without ids, numbers and the padding that depends on them. The number of decimals remains. */
const masked = (text: string): string =>
  text
    .replace(/(?<![\w-])(?!LatestCoordinatorEpoch)[\w-]{22}(?![\w-])/g, 'ID')
    .replaceAll('127.0.0.1', 'HOST')
    .replace(
      /-?\b\d+(?:\.(\d+))?\b/g,
      (_, decimals = '') => `N${decimals && `.${'n'.repeat(decimals.length)}`}`,
    )
    .replace(/ +(?=\t)/g, '');

/** Without what changes from run to run, and without the text that helps a person only. */
function settled({ code, stderr, stdout }: ToolOutcome, world: ScriptWorld, folder: string): string {
  const anonymous = (text: string): string =>
    text
      .replaceAll(world.prefix, '@')
      .replaceAll(world.bootstrap, 'BROKER')
      .replaceAll(`${folder}/`, './')
      .replace(/(TopicId: )[\w-]{22}/g, '$1ID')
      .replace(/((?:Cluster ID: |directory\.id=))[\w-]{22}/g, '$1ID')
      .replace(world.bootstrap.replace(':', ' '), 'BROKER')
      .replace(/^Bootstrap metadata: .*\n/gm, '')
      // The loggers are the broker's own.
      .replace(/^ {2}(?!root=)\w+=INFO sensitive=false synonyms=\{\}\n/gm, '')
      .replace(/((?:Create|LogAppend)Time:)\d+/g, '$1TIME')
      .replace(/[\w-]{22}(?= [A-Za-z0-9+/]{86}==)|(?<=tokenId : )[\w-]{22}/g, 'ID')
      .replace(HMAC, 'HMAC')
      .replace(/\d{4}-\d\d-\d\dT\d\d:\d\d(?!:)/g, 'DATE');
  const errors = withoutLogs(withoutUsage(anonymous(stderr)))
    .map((line) => `! ${line}\n`)
    .join('');
  const output = inOrder(
    withoutTraces(anonymous(stdout)).replace(
      /^(?:Option|Warning:) \S+ (?:is|has been) deprecated\b.*\n/gm,
      '',
    ),
  );
  const end = output === '' || output.endsWith('\n') ? '' : '\n';
  return `${output}${end}${errors}${code === 0 ? '' : `exit ${code}\n`}`;
}

/** Recordings need Java, so they omit the lists that grow with Pyralog: all APIs but four, and its own topic settings. */
export const recordedPart = (text: string): string =>
  text
    .replace(/^\t\w+\((?![0-3]\))\d+\): .*\n/gm, '')
    .replace(/^ {2}([\w.]+)=.* sensitive=.*\n/gm, (line, name) => (ownTopicKeys.has(name) ? '' : line));

/** Tools with parts tell a mistake after a text that differs with every option. */
const withoutUsage = (text: string): string =>
  text
    .replace(/^Option (?:\(\* = required\))? +Description\b[\s\S]*$/m, '')
    .replace(/^usage: [\s\S]*$/m, 'usage\n');

/** Some tools print a stack trace to standard output, after the message. */
const withoutTraces = (text: string): string =>
  text.replace(/^(Error(?: while executing ACL command)?: .*\n)(?:\w+\.)+\w+Exception\b[\s\S]*/m, '$1');

/** Java prints the rows of a plan, and the members of a set, in the order of their hashes. */
function inOrder(text: string): string {
  return text
    .replace(
      /(?:^ ?\t\(principal=.*\n)+/gm,
      (rows) => (rows.startsWith(' ') ? ' ' : '') + rows.replace(/^ /, '').split(/^/m).sort().join(''),
    )
    .replace(/(?:^(?:Current|Adding) ACLs for .*\n(?:.+\n)+\n)+/gm, (blocks) =>
      blocks
        .split(/(?<=\n\n)/)
        .sort()
        .join(''),
    )
    .replace(/(?<=only supports operations \[).*(?=\])/, (set) => set.split(', ').sort().join(', '))
    .replace(/(?:^Formatting .*\n)+/gm, (directories) => directories.split(/^/m).sort().join(''))
    .replace(/(Log directory ).*( is already formatted)/, '$1DIRECTORY$2')
    .replace(/(?:^"?@.*\n)+/gm, (rows) => rows.split(/^/m).sort().join(''))
    .replace(/(?:^\s?Topic: .*\n)+/gm, (topics) =>
      topics
        .split(/^(?=Topic: )/m)
        .sort()
        .join(''),
    )
    .replace(/\[[a-z-]+\](?:, \[[a-z-]+\])+|(?<=Valid \w+ are: |group ids: ).*/g, (set) =>
      set.split(', ').sort().join(', '),
    );
}

/** Advice about newer options, which older scripts do not expect. */
const isAdvice = (line: string): boolean => /is deprecated and will be removed|production-ready/.test(line);

const isTrace = (line: string): boolean =>
  /^\s+at |^\s+\.\.\. \d+ more|^Caused by: |^\tSuppressed: | \([\w.]+\)$/.test(line);
const isException = (line: string): boolean => /^(?:\w+\.)+\w+(?:Exception|Error)\b/.test(line);

/** Lines without those of a log and of Java's stack traces. Exceptions are without their classes. */
function withoutLogs(text: string): readonly string[] {
  const lines: string[] = [];
  let isInLog = false;
  for (const line of text.split('\n')) {
    if (/^(?:\[\d{4}-\S+ \S+ )?(?:WARN|ERROR) /.test(line)) isInLog = true;
    else if (isInLog && isException(line)) isInLog = false;
    else if (line.trim() !== '' && !isTrace(line) && !isAdvice(line)) {
      isInLog = false;
      const own = line
        .trimEnd()
        .replace(/^Exception in thread "main" /, '')
        .replace(/ In version 5\.0, .*/, '');
      const args = inOrder(own.replace(/^(?:(?:\w+\.)+\w+(?:Exception|Error): )+/, ''));
      if (args !== lines.at(-1)) lines.push(args);
    }
  }
  return lines;
}
