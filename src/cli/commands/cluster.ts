/** `pyralog cluster …`: brokers that come and go, and where replicas are. */
import type { Argv } from 'yargs';
import { upgradeFeatures } from '../../client/membership';
import { add, balance, drain, remove } from './cluster-changes';
import { status } from './cluster-status';
import { backupCommand, recoverCommand, runBackup, runRecover } from './rescue';
import { inSession, type Session, withSessionOptions } from './session';

const ofNode = (command: Argv) =>
  withSessionOptions(command).positional('node', {
    type: 'number',
    demandOption: true,
    describe: 'Its node.id',
  });

export function clusterCommand(command: Argv): Argv {
  return command
    .usage('$0 cluster <what>')
    .command('status', 'Nodes with their replicas, and moves in progress', withSessionOptions, (argv) =>
      inSession(argv, status),
    )
    .command(
      'add <node>',
      'Wait for a new broker, or take back a drained one, and give it its share',
      (own) =>
        ofNode(own).option('voter', {
          type: 'boolean',
          default: false,
          describe: 'Let it vote on metadata too',
        }),
      (argv) => inSession(argv, (session) => add(session, argv.node, argv.voter)),
    )
    .command('drain <node>', 'Move all replicas away from a broker', ofNode, (argv) =>
      inSession(argv, (session) => drain(session, argv.node)),
    )
    .command(
      'remove <node>',
      'Drain a node, take its vote, and forget it once it has stopped',
      ofNode,
      (argv) => inSession(argv, (session) => remove(session, argv.node, false)),
    )
    .command('replace <node>', 'Remove a node, and give its vote to one that has none', ofNode, (argv) =>
      inSession(argv, (session) => remove(session, argv.node, true)),
    )
    .command(
      'balance',
      'Even out replicas, bytes and leaders',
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
      'Turn on what this release serves; older releases cannot join afterwards',
      withSessionOptions,
      (argv) => inSession(argv, upgrade),
    )
    .command('backup <dir> <to>', 'Copy a data directory while its broker serves', backupCommand, runBackup)
    .command('recover <dir>', 'Go on without a majority that is lost for good', recoverCommand, runRecover)
    .demandCommand(1, 'Name what to do, for instance: pyralog cluster status') as Argv;
}

async function upgrade({ cluster, line, show }: Session): Promise<void> {
  const raised = await upgradeFeatures(cluster);
  await show(raised, async () => {
    for (const { feature, level } of raised) await line(`${feature} is ${level} now`);
    if (raised.length === 0) await line('Every feature is at its highest level');
  });
}
