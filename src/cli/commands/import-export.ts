/** `pyralog import` and `pyralog export`: between the directories of a stopped Kafka and a stopped Pyralog. */
import type { Argv } from 'yargs';
import type { Reporter } from '../../migration/kafka-dir/reporter';
import { printable } from '../../text/printable';
import { propertyValue } from '../../text/property-value';
import { ArgumentError, errorText, tell, write } from './output';

type KafkaDir = typeof import('../../migration/kafka-dir/bundle/kafka-dir');

interface Arguments {
  readonly dir: readonly string[];
  readonly nodeId?: number | undefined;
}

export const importCommand = (command: Argv) =>
  command
    .positional('dir', {
      type: 'string',
      array: true,
      demandOption: true,
      describe: "Kafka's log directories, of all nodes; they stay unchanged",
    })
    .option('data-dir', {
      type: 'string',
      describe: "New directory for one broker with all data; by default each node's data goes beside Kafka's",
    })
    .option('node-id', {
      type: 'number',
      implies: 'data-dir',
      describe: "Id of that broker; by default the id of Kafka's only broker, or else 1",
    });

const SAME_RETENTION =
  "Kafka's directories do not say which retention it had, so copy all log.retention.* and log.cleanup.policy lines from its configuration. " +
  "Without them, records expire after their topic's retention.ms, or else after seven days, unless the topic already has much older ones.";

export const runImport = (argv: Arguments & { readonly dataDir?: string | undefined }): Promise<void> =>
  run('Importing', argv, async ({ importKafka }, reporter) => {
    const { dataDir: dataDirectory, dir: directories, nodeId } = argv;
    if (dataDirectory === '') throw new ArgumentError('--data-dir needs a directory');
    const { nodes, summary } = await importKafka({ directories, dataDirectory, nodeId }, reporter);
    const how = nodes.length === 1 ? '' : ", and its cluster's controller.quorum.* settings";
    return [
      summary,
      ...nodes.map(
        (node) =>
          `Start Pyralog with node.id=${node.nodeId} and log.dirs=${propertyValue(node.directory)}${how}`,
      ),
      SAME_RETENTION,
    ];
  });

export const exportCommand = (command: Argv) =>
  command
    .positional('dir', {
      type: 'string',
      array: true,
      demandOption: true,
      describe: 'Data directories of all nodes, which are stopped',
    })
    .option('to', {
      type: 'string',
      demandOption: true,
      describe: 'New log directory for Kafka 3.9 or later',
    })
    .option('node-id', {
      type: 'number',
      describe: 'Id of the Kafka node; by default the id of the only node here, or else 1',
    })
    .option('old-records', {
      choices: ['keep', 'expire'] as const,
      describe:
        'For topics whose old records Pyralog protects: give them a setting that keeps all records, or none',
    })
    .option('ignore-foreign-data', {
      type: 'boolean',
      describe: 'Export imported data even if Kafka has changed the directory since the import',
    });

export const runExport = (
  argv: Arguments & {
    readonly to: string;
    readonly oldRecords?: 'keep' | 'expire' | undefined;
    readonly ignoreForeignData?: boolean | undefined;
  },
): Promise<void> =>
  run('Exporting', argv, async ({ exportKafka }, reporter) => {
    if (argv.to === '') throw new ArgumentError('--to needs a directory');
    const options = {
      directories: argv.dir,
      to: argv.to,
      nodeId: argv.nodeId,
      oldRecords: argv.oldRecords,
      ignoresForeignData: argv.ignoreForeignData,
    };
    const { directory, nodeId, summary } = await exportKafka(options, reporter);
    return [
      summary,
      'Start Kafka on it without formatting, with these settings (controller.quorum.bootstrap.servers cannot replace the voters):',
      '  process.roles=broker,controller',
      `  node.id=${nodeId}`,
      `  controller.quorum.voters=${nodeId}@localhost:9093`,
      '  controller.listener.names=CONTROLLER',
      '  listeners=PLAINTEXT://localhost:9092,CONTROLLER://localhost:9093',
      `  log.dirs=${propertyValue(directory)}`,
      '  offsets.topic.replication.factor=1',
      '  transaction.state.log.replication.factor=1',
      '  transaction.state.log.min.isr=1',
    ];
  });

/** @param work  Returns the lines to print. */
async function run(
  action: string,
  { nodeId = 0 }: Arguments,
  work: (kafkaDir: KafkaDir, reporter: Reporter) => Promise<readonly string[]>,
): Promise<void> {
  const kafkaDir = await import('../../migration/kafka-dir/bundle/kafka-dir');
  const reporter = kafkaDir.progressReporter(action, {
    info: (message) => tell(`${message}\n`),
    warn: (message) => tell(`pyralog: warning: ${printable(message)}\n`),
    draw: process.stderr.isTTY ? tell : null,
  });
  try {
    if (!Number.isInteger(nodeId) || nodeId < 0 || nodeId >= 0x7fff_ffff)
      throw new ArgumentError(`--node-id ${nodeId}: expected a whole number from 0 to 2147483646`);
    const lines = await work(kafkaDir, reporter).finally(reporter.end);
    await write(lines.map((line) => `${printable(line)}\n`).join(''));
  } catch (error) {
    tell(errorText(error));
    process.exitCode = 1;
  }
}
