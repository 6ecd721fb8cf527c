/** Kafka's command-line tools by name, built on this project's client. Loaded on demand. */
import { fitIntoSmallContainer } from '../commands/small-container';
import { aclsTool } from './admin/acls';
import { delegationTokensTool } from './admin/delegation-tokens';
import { featuresTool } from './admin/features';
import { leaderElectionTool } from './admin/leader-election';
import { logDirsTool } from './admin/log-dirs';
import { metadataQuorumTool } from './admin/metadata-quorum';
import { reassignPartitionsTool } from './admin/reassign-partitions';
import { transactionsTool } from './admin/transactions';
import { allGroupsTool } from './all-groups';
import { brokerApiVersionsTool } from './broker-api-versions';
import { clusterTool } from './cluster';
import { configsTool } from './configs/configs';
import { consoleConsumerTool } from './consoles/consumer';
import { consoleProducerTool } from './consoles/producer';
import { cubTool } from './cub';
import { deleteRecordsTool } from './delete-records';
import { dockerWrapperTool } from './docker-wrapper';
import { getOffsetsTool } from './get-offsets';
import { consumerGroupsTool } from './groups/groups';
import { installTools } from './install';
import { consumerPerfTool } from './perf/consumer-perf-test';
import { producerPerfTool } from './perf/producer-perf-test';
import { runnableClasses, toolOfClass } from './run-class';
import { startServer } from './server-start';
import { stopServers } from './server-stop';
import { shareGroupsTool } from './shares/share-groups';
import type { OptionTable } from './shell/options';
import { runCommand, runPart, type ToolOfParts } from './shell/subcommands';
import { ownTerminal, type Terminal } from './shell/terminal';
import { runTool, type Tool } from './shell/tool';
import { storageTool } from './storage';
import { streamsGroupsTool } from './streams/streams-groups';
import { topicsTool } from './topics/topics';

const tools: Readonly<Record<string, Tool>> = {
  'kafka-topics': topicsTool,
  'kafka-console-producer': consoleProducerTool,
  'kafka-console-consumer': consoleConsumerTool,
  'kafka-consumer-groups': consumerGroupsTool,
  'kafka-groups': allGroupsTool,
  'kafka-share-groups': shareGroupsTool,
  'kafka-streams-groups': streamsGroupsTool,
  'kafka-configs': configsTool,
  'kafka-get-offsets': getOffsetsTool,
  'kafka-delete-records': deleteRecordsTool,
  'kafka-broker-api-versions': brokerApiVersionsTool,
  'kafka-acls': aclsTool,
  'kafka-reassign-partitions': reassignPartitionsTool,
  'kafka-leader-election': leaderElectionTool,
  'kafka-log-dirs': logDirsTool,
  'kafka-delegation-tokens': delegationTokensTool,
  'kafka-consumer-perf-test': consumerPerfTool,
};

const PRODUCER_PERF = 'kafka-producer-perf-test';

const toolsOfParts: Readonly<Record<string, ToolOfParts>> = {
  'kafka-cluster': clusterTool,
  'kafka-storage': storageTool,
  'kafka-metadata-quorum': metadataQuorumTool,
  'kafka-features': featuresTool,
  'kafka-transactions': transactionsTool,
  cub: cubTool,
};

/** All names that the program may be called by. `kafka-server-start` is `pyralog start`. */
export const toolNames: readonly string[] = [
  ...[
    ...Object.keys(tools),
    ...Object.keys(toolsOfParts),
    PRODUCER_PERF,
    'kafka-run-class',
    'kafka-server-start',
    'kafka-server-stop',
  ].sort(),
];

/** The options of each tool or subcommand, by invocation: `kafka-topics`, `kafka-storage format`. */
export const optionTables: ReadonlyMap<string, OptionTable> = new Map([
  ...Object.entries(tools).map(([name, { options }]) => [name, options] as const),
  [PRODUCER_PERF, producerPerfTool.options],
  ...Object.entries(toolsOfParts).flatMap(([name, { common }]) => (common ? [[name, common] as const] : [])),
  ...Object.entries(toolsOfParts).flatMap(([name, { parts }]) =>
    Object.entries(parts).map(([part, { options }]) => [`${name} ${part}`, options] as const),
  ),
]);

/** Returns the exit code. */
export async function runNamed(
  name: string,
  args: readonly string[],
  terminal: Terminal = ownTerminal,
): Promise<number> {
  if (Object.hasOwn(tools, name)) return runTool(tools[name]!, args, terminal);
  if (Object.hasOwn(toolsOfParts, name)) return runPart(name, toolsOfParts[name]!, args, terminal);
  if (name === PRODUCER_PERF) return runCommand(name, producerPerfTool, args, terminal);
  if (name === 'kafka-run-class') return runClass(args, terminal);
  if (name === 'kafka-server-stop') return stopServers(args, terminal);
  if (name === 'kafka-server-start') return startServer(args, terminal);
  terminal.tell(`pyralog: ${name} is not included. Available tools: ${toolNames.join(', ')}\n`);
  return 1;
}

function runClass(
  [className = '', ...args]: readonly string[],
  terminal: Terminal,
): Promise<number> | number {
  if (/(?:^|\.)KafkaDockerWrapper$/.test(className))
    return runPart(className, dockerWrapperTool, args, terminal);
  const name = toolOfClass(className);
  if (name !== null) return runNamed(name, args, terminal);
  terminal.tell(
    `Error: Could not find or load main class ${className}. Available classes: ${runnableClasses.join(', ')}\n`,
  );
  return 1;
}

/** Runs a tool as the main program of this process. */
export async function runKafkaTool(name: string, args: readonly string[]): Promise<void> {
  fitIntoSmallContainer();
  process.exitCode = await runNamed(name, args);
}

/** `pyralog tools list` and `pyralog tools install DIR...`. */
export async function runToolsCommand(what: string, directories: readonly string[]): Promise<void> {
  if (what === 'list') {
    await ownTerminal.print(`${toolNames.join('\n')}\n`);
    return;
  }
  try {
    if (directories.length === 0)
      throw new Error('Specify a directory, for example: pyralog tools install /opt/kafka/bin');
    for (const directory of directories) {
      const links = installTools(directory, toolNames);
      await ownTerminal.print(`${links.length} tools in ${directory}\n`);
    }
  } catch (error) {
    ownTerminal.tell(`pyralog: ${(error as Error).message}\n`);
    process.exitCode = 1;
  }
}
