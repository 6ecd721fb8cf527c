/** `pyralog stray …`: the logs that a broker has set aside because the metadata does not assign them to it. */
import type { Argv } from 'yargs';
import { type OpenedDirectory, offlineHost, withDirectory } from '../../data-dir/directory';
import { dropStrays, listStrays, planRestoration, restoreStrays, selectStrays } from '../../data-dir/strays';
import type { StrayLog } from '../../metadata/strays';
import { dryRunOption, tellDryRun } from './dry-run';
import { errorText, jsonText, tableText, tell, write } from './output';

const inDirectory = (command: Argv) =>
  command.positional('dir', {
    type: 'string',
    demandOption: true,
    describe: 'Data directory of a stopped broker',
  });

const ofLogs = (command: Argv) =>
  inDirectory(command).positional('log', {
    type: 'string',
    demandOption: true,
    describe: 'A log as listed, or only its topic id for all partitions',
  });

export function strayCommand(command: Argv): Argv {
  return command
    .usage('$0 stray <what>')
    .command(
      'list <dir>',
      'List the logs that are set aside',
      (own) => inDirectory(own).option('json', { type: 'boolean', default: false, describe: 'Print JSON' }),
      ({ dir, json }) => run(dir, (opened) => list(opened, json)),
    )
    .command(
      'restore <dir> <log>',
      'Move the records, with their offsets, into empty partitions that only this broker has',
      (own) =>
        ofLogs(own)
          .option('topic', {
            alias: 't',
            type: 'string',
            demandOption: true,
            describe: 'Topic to restore into',
          })
          .option('partition', {
            alias: 'p',
            type: 'number',
            describe: 'Partition to restore into; by default the number of the log',
          })
          .option('dry-run', dryRunOption),
      ({ dir, dryRun, log, partition, topic }) =>
        run(dir, (opened) => restore(opened, log, topic, partition, dryRun)),
    )
    .command(
      'drop <dir> <log>',
      'Delete the records for good',
      (own) =>
        ofLogs(own)
          .option('yes', {
            type: 'boolean',
            default: false,
            describe: 'Delete; without this option, only list what would be deleted',
          })
          .option('dry-run', dryRunOption),
      ({ dir, dryRun, log, yes }) => run(dir, (opened) => drop(opened, log, yes && !dryRun)),
    )
    .demandCommand(1, 'Missing subcommand: list, restore or drop') as Argv;
}

async function run(directory: string, work: (opened: OpenedDirectory) => Promise<unknown>): Promise<void> {
  try {
    await withDirectory(directory, work);
  } catch (error) {
    tell(errorText(error));
    process.exitCode = 1;
  }
}

const table = (strays: readonly StrayLog[]): string =>
  tableText(
    ['LOG', 'TOPIC', 'START', 'END', 'BYTES'],
    strays.map(({ endOffset, id, sizeBytes, startOffset, topic }) => [
      id,
      topic,
      startOffset,
      endOffset,
      sizeBytes,
    ]),
  );

function list(opened: OpenedDirectory, isJson: boolean): Promise<unknown> {
  const strays = listStrays(opened);
  if (isJson) return write(jsonText(strays));
  return write(strays.length === 0 ? 'No stray logs\n' : table(strays));
}

async function restore(
  opened: OpenedDirectory,
  selector: string,
  topicName: string,
  partition: number | undefined,
  isDryRun = false,
): Promise<void> {
  const restorations = await planRestoration(opened, selectStrays(opened, selector), {
    topicName,
    partition,
  });
  if (isDryRun) tellDryRun();
  else await restoreStrays(offlineHost(opened.directory), restorations);
  for (const { stray, target } of restorations)
    await write(
      `${topicName}-${target.partition} ${isDryRun ? 'would have' : 'has'} offsets ${stray.startOffset} to ${stray.endOffset - 1} again\n`,
    );
}

async function drop(opened: OpenedDirectory, selector: string, isConfirmed: boolean): Promise<unknown> {
  const strays = selectStrays(opened, selector);
  await write(table(strays));
  if (!isConfirmed) return write('Nothing was changed: --yes deletes these logs\n');
  await dropStrays(offlineHost(opened.directory), strays);
  return write('Dropped\n');
}
