#!/usr/bin/env node
/**
 * The command line. Broker and client commands are loaded on demand, so that neither slows the other's start.
 */
import { join } from 'node:path';
import type { Argv } from 'yargs';
import { setFastApiCalls } from './base/runtime/v8-internals';
import { write } from './cli/commands/output';
import { bugNotice } from './cli/parse/bug-report';
import { completionScript } from './cli/parse/completion';
import { withoutEmptyOptions } from './cli/parse/empty-options';
import { withoutNamingOptions } from './cli/parse/kafka-options';
import { calledTool } from './cli/parse/kafka-tool';
import { commandAt, nameOf, type Outline } from './cli/parse/outline';
import { removeMarks, withMarkedNames, withoutMarks } from './cli/parse/separator';
import { explained, valueError } from './cli/parse/usage-errors';
import { readPlainStart } from './cli/start/arguments';
import { openCodeCache, saveAllCode, supportsCodeCache } from './cli/start/code-cache';
import { nodeVersionProblem } from './cli/start/node-version';
import { type ServiceArguments, serviceCommands } from './cli/start/service-arguments';
import {
  COMPLETION,
  clientCommands,
  declareCompletion,
  declareService,
  declareStart,
  declareTools,
  programOutline,
  START,
  TOOLS,
  TOOLS_HELP,
} from './cli/start/top-level';
import { printable } from './text/printable';
import { version } from './version';

const versionProblem = nodeVersionProblem(process.versions);
if (versionProblem !== null) {
  process.stderr.write(`pyralog: ${versionProblem}\n`);
  // Nothing has been opened yet, and the code below may not run on this Node.
  process.exit(1);
}

const usesCache = supportsCodeCache();
const clientCache = openCodeCache('client');
process.once('exit', () => saveAllCode(clientCache));

async function readyToRun<Side>(loading: Promise<Side>): Promise<Side> {
  const side = await loading;
  setFastApiCalls(false);
  return side;
}

const loadClient = async <Exports>(bundle: string): Promise<Exports> =>
  clientCache.load(join(__dirname, bundle)) as Exports;

const clientSide = (): Promise<typeof import('./cli/commands/commands')> =>
  usesCache ? loadClient('commands/commands.js') : import('./cli/commands/commands');

async function start(args: ServiceArguments): Promise<void> {
  // On an overloaded disk, syncs would occupy Node's four threads and starve consumers. libuv reads this at its first task.
  if (args.service === undefined) process.env.UV_THREADPOOL_SIZE ??= '16';
  if (!usesCache) return (await import('./cli/start/start')).start(args);
  const cache = openCodeCache(args.service ?? 'broker');
  return (cache.load(join(__dirname, 'start.js')) as typeof import('./cli/start/start')).start(args, cache);
}

const toolSide = (): Promise<typeof import('./cli/kafka-tools/tools')> =>
  usesCache ? loadClient('kafka-tools/tools.js') : import('./cli/kafka-tools/tools');

/**
 * The commands and options, for suggestions and completion.
 *
 * @param name  Load the options of this command only; by default those of all commands.
 */
async function outline(name?: string): Promise<Outline> {
  const needsClient = name === undefined || clientCommands.some(([usage]) => nameOf(usage) === name);
  const client = needsClient ? await clientSide() : null;
  return programOutline((own, command) =>
    name === undefined || name === own ? client!.declareCommand(own, command) : command,
  );
}

const warn = (message: string): void => void process.stderr.write(`pyralog: warning: ${message}\n`);

async function runCommandLine(args: readonly string[]): Promise<void> {
  const { default: yargs } = await import('yargs');
  const commandLine = yargs([...args])
    .scriptName('pyralog')
    .version(version)
    .alias('h', 'help')
    // Usage errors are in English, like all other output.
    .detectLocale(false)
    .parserConfiguration({ 'dot-notation': false })
    .middleware(removeMarks, true)
    .command(START, 'Start a broker', declareStart, (argv) =>
      start({ ...argv, override: argv.override ?? [] }),
    );
  for (const [usage, describe] of clientCommands) {
    commandLine.command(
      usage,
      describe,
      async (command) => (await readyToRun(clientSide())).prepareCommand(nameOf(usage), command as Argv),
      async (argv) => (await clientSide()).runCommand(nameOf(usage), argv),
    );
  }
  for (const [service, describe] of serviceCommands) {
    commandLine.command(`${service} [config]`, describe, declareService, ({ env, override = [], ...argv }) =>
      start({ ...argv, service, override, env: env ? '' : undefined }),
    );
  }
  await commandLine
    .command(TOOLS, TOOLS_HELP, declareTools, async ({ directories, what }) =>
      (await toolSide()).runToolsCommand(what, directories),
    )
    .command(
      COMPLETION,
      'Print a shell completion script',
      declareCompletion,
      async ({ shell }) => void (await write(completionScript(shell, await outline()))),
    )
    .demandCommand(1, 'Missing command, for example: pyralog start')
    .strict()
    .middleware(async (argv) => {
      const problem = valueError(await outline(args[0]), args, argv, warn);
      if (problem !== null) throw new Error(problem);
    }, false)
    .fail(false)
    .parseAsync();
}

/** Prints a usage error in one line. Any other error is a bug and keeps its stack. */
async function explain(error: Error, args: readonly string[]): Promise<void> {
  process.exitCode = 1;
  if (error.name !== 'Error' && error.name !== 'YError') throw error;
  const known = await outline(args[0]);
  const { path } = commandAt(known, args);
  const problem = printable(withoutMarks(explained(error.message, known, args)));
  process.stderr.write(`pyralog: ${problem}\nSee ${path.join(' ')} --help\n`);
}

function run(words: readonly string[]): Promise<void> {
  const args = withoutEmptyOptions(words, warn);
  const [command, ...rest] = args;
  const plain = command === 'start' ? readPlainStart(rest) : null;
  if (plain !== null) return start(plain);
  const own = withMarkedNames(withoutNamingOptions(args));
  return runCommandLine(own).catch((error: Error) => explain(error, own));
}

// Node then prints the stack and exits.
process.on('uncaughtExceptionMonitor', () => process.stderr.write(`pyralog: ${bugNotice()}\n`));

const commandArgs = process.argv.slice(2);
const tool = calledTool([process.argv0, ...process.argv.slice(1)]);
// Kafka's script takes the file first; any other first argument is handled by the tool.
const isBroker = tool?.name === 'kafka-server-start' && /^[^-]/.test(tool.words[0] ?? '');
if (isBroker) void run(['start', ...tool.words]);
else if (tool !== null)
  void readyToRun(toolSide()).then(({ runKafkaTool }) => runKafkaTool(tool.name, tool.words));
else if (commandArgs.join() === '--version')
  write(`${version}\n`).catch((error: Error) => explain(error, commandArgs));
else void run(commandArgs);
