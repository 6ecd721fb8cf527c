/** Declares the top-level commands without loading any of them, so that none slows the start of another. */
import type { Argv } from 'yargs';
import { shells } from '../parse/completion';
import { nameOf, type Outline, outlineOf } from '../parse/outline';
import { startOptions } from './arguments';
import { serviceCommands, serviceOptions } from './service-arguments';

/** Commands that connect to a broker or inspect a directory; their options are in cli/commands. */
export const clientCommands: readonly (readonly [name: string, describe: string])[] = [
  ['topic', 'List, describe, create, delete, alter and trim topics'],
  ['group', 'List, describe and delete groups, and reset their offsets'],
  ['cluster', 'Show, grow, drain, balance, back up and recover a cluster'],
  ['user', 'List, add and remove users, and change their passwords'],
  ['acl', 'List, add and remove ACLs'],
  ['quota', 'List, set and remove client quotas'],
  ['transaction', 'List, describe and abort transactions'],
  ['schema', 'List, get, add, check, compare and delete schemas'],
  ['connector', 'List, create, pause, restart and delete connectors, and snapshot again'],
  ['produce <topic>', 'Write lines from standard input to a topic'],
  ['consume <topic...>', 'Print records from topics'],
  ['perf', 'Measure produce and consume throughput and latency'],
  ['explain', 'List the problems of clients, or explain a group, topic or connector'],
  ['health', 'Check a broker: exit with 0 if it is healthy, otherwise with 1'],
  ['certificates [directory]', 'Create a test CA, and certificates for the broker and its clients'],
  ['clone <topic...>', 'Copy topics of any Kafka broker into a folder, for --seed'],
  ['mirror', 'Follow a Kafka cluster with the same offsets, and take over from it'],
  ['log', 'Print or verify the data directory of a stopped broker'],
  ['stray', 'List, restore or drop the logs that a broker has set aside'],
  ['import <dir...>', "Import Apache Kafka's log directories, with the same offsets"],
  ['export <dir...>', 'Write the data as a log directory for Apache Kafka'],
  ['test', 'Advance time, inject faults, and save or restore state in tests'],
];

export const START = 'start [config]';
export const TOOLS = 'tools <what> [directories..]';
export const COMPLETION = 'completion <shell>';

export const declareStart = (command: Argv) =>
  command
    .positional('config', { type: 'string', describe: "A properties file in Kafka's format" })
    .options(startOptions);

export const declareService = (command: Argv) =>
  command
    .positional('config', { type: 'string', describe: "A properties file in Confluent's format" })
    .options(serviceOptions);

export const TOOLS_HELP = "Install drop-in replacements for Kafka's command-line tools";
export const declareTools = (command: Argv) =>
  command
    .positional('what', { choices: ['install', 'list'] as const, demandOption: true, describe: 'What to do' })
    .positional('directories', {
      type: 'string',
      array: true,
      default: [] as readonly string[],
      describe: 'Target directories, for example /opt/kafka/bin',
    });

export const declareCompletion = (command: Argv) =>
  command.positional('shell', { choices: shells, demandOption: true, describe: 'Your shell' });

/** @param declareClient  Declares the options of one of `clientCommands`. */
export function programOutline(declareClient: (name: string, command: Argv) => Argv): Outline {
  return outlineOf('pyralog', '', (all) => {
    all.command(START, 'Start a broker', declareStart);
    for (const [usage, describe] of clientCommands)
      all.command(usage, describe, (command) => declareClient(nameOf(usage), command as Argv));
    for (const [service, describe] of serviceCommands)
      all.command(`${service} [config]`, describe, declareService);
    all.command(TOOLS, TOOLS_HELP, declareTools);
    all.command(COMPLETION, 'Print a shell completion script', declareCompletion);
  });
}
