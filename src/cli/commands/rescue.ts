/** The `cluster` commands that work on a data directory, not through a broker. */
import type { Argv } from 'yargs';
import { backUp } from '../../data-dir/backup';
import { carryOut, surveyDirectory } from '../../data-dir/recover';
import type { Fate } from '../../data-dir/recovery-plan';
import { ArgumentError, errorText, tableText, tell, write } from './output';

async function telling(work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
  } catch (error) {
    tell(errorText(error));
    process.exitCode = 1;
  }
}

export const backupCommand = (command: Argv) =>
  command
    .positional('dir', { type: 'string', demandOption: true, describe: 'Data directory' })
    .positional('to', { type: 'string', demandOption: true, describe: 'New directory for the copy' });

export const runBackup = ({ dir, to }: { readonly dir: string; readonly to: string }): Promise<void> =>
  telling(async () => {
    const { logs } = await backUp(dir, to);
    const sizeBytes = logs.reduce((sum, log) => sum + log.sizeBytes, 0);
    await write(`${logs.length} logs with ${sizeBytes} bytes are copied and verified\n`);
  });

export const recoverCommand = (command: Argv) =>
  command
    .positional('dir', {
      type: 'string',
      demandOption: true,
      describe: 'Data directory of a surviving node, which is stopped',
    })
    .option('lost', {
      type: 'string',
      demandOption: true,
      describe: 'Nodes whose disks will never return, as 2,3',
    })
    .option('yes', {
      type: 'boolean',
      default: false,
      describe: 'Do it; without this, only say what may be lost',
    });

const fateWords: Readonly<Record<Fate, string>> = {
  kept: 'goes on from this copy; what only the lost nodes had is lost',
  dropped: 'this copy is deleted, and made anew from another survivor',
  gone: 'no survivor has it: delete the topic',
};

export const runRecover = (argv: {
  readonly dir: string;
  readonly lost: string;
  readonly yes: boolean;
}): Promise<void> =>
  telling(async () => {
    if (!/^\d+(,\d+)*$/.test(argv.lost))
      throw new ArgumentError(`--lost ${argv.lost}: expected ids of nodes, as 2,3`);
    await surveyDirectory(argv.dir, argv.lost.split(',').map(Number), async (steps) => {
      if (steps.length === 0)
        return write('Every log of this node still has a majority: there is nothing to recover\n');
      const rows = steps.map(({ endOffset, fate, name }) => [name, endOffset, fateWords[fate]]);
      await write(tableText(['PARTITION', 'END HERE', 'WHAT HAPPENS'], rows));
      if (!argv.yes)
        return write(
          'Acknowledged records, topics and settings may be lost. Nothing was changed: --yes does it\n',
        );
      await carryOut(argv.dir, steps);
      return write(
        `Recovered. Do the same on every other survivor, then start them. Nodes ${argv.lost} may only return with empty directories\n`,
      );
    });
  });
