/** `pyralog mirror …`: follows another cluster with the same offsets. The work is in mirror-actions.ts. */
import type { Argv } from 'yargs';
import { withSourceOptions } from './mirror-source';
import { inSession, withSessionOptions } from './session';

const actions = () => import('./mirror-actions');

const named = (command: Argv) =>
  withSessionOptions(command).positional('name', {
    type: 'string',
    demandOption: true,
    describe: 'Name of the mirror',
  });

export function mirrorCommand(command: Argv): Argv {
  return command
    .usage('$0 mirror <what>')
    .command(
      'start <name>',
      'Begin to follow a cluster, or replace the options of a mirror',
      (own) =>
        withSourceOptions(named(own))
          .option('topics', {
            type: 'string',
            default: '*',
            describe: 'Topics, separated by commas; * stands for any text',
          })
          .option('exclude', { type: 'string', default: '', describe: 'Topics to leave out' })
          .option('groups', {
            type: 'string',
            default: '*',
            describe: "Groups whose offsets are copied; '' for none",
          })
          .option('replicas', {
            type: 'number',
            describe: 'Replication factor of new topics',
            defaultDescription: 'default.replication.factor',
          }),
      (argv) => inSession(argv, async (session) => (await actions()).start(session, argv)),
    )
    .command(
      'status [name]',
      'Show the lag and the problems of each partition',
      (own) =>
        withSessionOptions(own).positional('name', {
          type: 'string',
          describe: 'One mirror; by default all',
        }),
      (argv) => inSession(argv, async (session) => (await actions()).status(session, argv.name)),
    )
    .command(
      'verify <name>',
      'Read both clusters and compare offsets, checksums and group offsets',
      (own) => withSourceOptions(named(own)),
      (argv) => inSession(argv, async (session) => (await actions()).verify(session, argv)),
    )
    .command(
      'promote <name>',
      'Wait until the source stands still and all is copied, then open the topics to producers',
      (own) =>
        named(own)
          .option('force', {
            type: 'boolean',
            default: false,
            describe: 'Do not wait: records that are not copied yet stay behind',
          })
          .option('quiet-ms', {
            type: 'number',
            default: 2_000,
            describe: 'How long the source must stand still',
          })
          .option('wait-ms', { type: 'number', default: 60_000, describe: 'Give up after this time' }),
      (argv) => inSession(argv, async (session) => (await actions()).promote(session, argv)),
    )
    .command(
      'remove <name>',
      'Forget a mirror that is promoted or has no topics. To give one up, first run promote --force',
      named,
      (argv) => inSession(argv, async (session) => (await actions()).remove(session, argv.name)),
    )
    .demandCommand(1, 'Missing subcommand, for example: pyralog mirror status') as Argv;
}
