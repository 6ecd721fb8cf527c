/** `pyralog cluster …`: broker membership and replica placement. */
import type { Argv } from 'yargs';
import { upgradeFeatures } from '../../client/admin/membership';
import { backupCommand, restoreCommand, runBackup, runRestore } from './backup';
import { backupsCommand } from './backups';
import { abandon, abandonCommand } from './cluster-abandon';
import { canStop, canStopOptions } from './cluster-can-stop';
import { add, balance, drain, remove } from './cluster-changes';
import { status } from './cluster-status';
import { verify, verifyCommand } from './cluster-verify';
import { ArgumentError } from './output';
import { recoverCommand, runRecover } from './rescue';
import { inSession, type Session, withSessionOptions } from './session';

const ofNode = (command: Argv) =>
  withSessionOptions(command).positional('node', {
    type: 'number',
    demandOption: true,
    describe: 'Its node.id',
    coerce(id: number): number {
      if (!Number.isInteger(id)) throw new ArgumentError('<node>: expected a whole number');
      return id;
    },
  });

export function clusterCommand(command: Argv): Argv {
  return command
    .usage('$0 cluster <what>')
    .command(
      'status',
      'Show nodes, their replicas, and reassignments in progress',
      withSessionOptions,
      (argv) => inSession(argv, status),
    )
    .command(
      'can-stop <node>',
      'Check that every partition stays writable if a node stops now',
      (own) => ofNode(own).options(canStopOptions),
      (argv) => inSession(argv, (session) => canStop(session, argv)),
    )
    .command('verify [topics..]', 'Compare the contents of all replicas by checksum', verifyCommand, (argv) =>
      inSession(argv, (session) => verify(session, argv.topics ?? [])),
    )
    .command(
      'add <node>',
      'Add a new or drained broker, and move its share of replicas to it',
      (own) =>
        ofNode(own).option('voter', {
          type: 'boolean',
          default: false,
          describe: 'Also make it a voter of the metadata quorum',
        }),
      (argv) => inSession(argv, (session) => add(session, argv.node, argv.voter)),
    )
    .command('drain <node>', 'Move all replicas away from a broker', ofNode, (argv) =>
      inSession(argv, (session) => drain(session, argv.node)),
    )
    .command(
      'remove <node>',
      'Drain a node, remove it from the voters, and unregister it once it has stopped',
      ofNode,
      (argv) => inSession(argv, (session) => remove(session, argv.node, false)),
    )
    .command('replace <node>', 'Remove a node, and promote a non-voting node to voter', ofNode, (argv) =>
      inSession(argv, (session) => remove(session, argv.node, true)),
    )
    .command(
      'balance',
      'Rebalance replicas, disk usage and leaders',
      (own) =>
        withSessionOptions(own).option('dry-run', {
          type: 'boolean',
          default: false,
          describe: 'Only print the moves',
        }),
      (argv) => inSession(argv, (session) => balance(session, argv.dryRun)),
    )
    .command(
      'upgrade',
      'Enable the features of this release; older releases cannot join afterwards',
      withSessionOptions,
      (argv) => inSession(argv, upgrade),
    )
    .command(
      'abandon <topic>',
      'Give up lost disks: promote a surviving replica, or restart the partition empty',
      abandonCommand,
      (argv) => inSession(argv, (session) => abandon(session, argv.topic, argv.partitions, argv.dryRun)),
    )
    .command(
      'backup [dir] [to]',
      'Back up a running cluster, or one data directory',
      backupCommand,
      runBackup,
    )
    .command('restore <from> <dir>', 'Restore a backup into new data directories', restoreCommand, runRestore)
    .command('backups', 'List, verify and prune backups', backupsCommand)
    .command('recover <dir>', 'Recover from the permanent loss of a majority', recoverCommand, runRecover)
    .demandCommand(1, 'Missing subcommand, for example: pyralog cluster status') as Argv;
}

async function upgrade({ cluster, line, show }: Session): Promise<void> {
  const raised = await upgradeFeatures(cluster);
  await show(raised, async () => {
    for (const { feature, level } of raised) await line(`${feature} is ${level} now`);
    if (raised.length === 0) await line('Every feature is at its highest level');
  });
}
