/** `pyralog explain`: says why a group, a topic, a transaction or a connector is in its state, or what uses the disks. */
import type { Argv } from 'yargs';
import { type ExplainSubject, explain } from '../../client/status/explain';
import { ArgumentError } from './output';
import { inSession, type SessionArguments, withSessionOptions } from './session';

interface ExplainArguments extends SessionArguments {
  readonly group: string | undefined;
  readonly topic: string | undefined;
  readonly transaction: string | undefined;
  readonly connector: string | undefined;
  readonly disk: boolean | undefined;
}

export const explainCommand = (command: Argv): Argv =>
  withSessionOptions(command)
    .option('group', { type: 'string', describe: 'Members, rebalances and lag of this group' })
    .option('topic', { type: 'string', describe: 'Uncommitted, retained and rejected records of this topic' })
    .option('transaction', {
      type: 'string',
      describe: 'State of this transactional id, and the partitions that it blocks',
    })
    .option('connector', { type: 'string', describe: 'Why this connector of Kafka Connect has stopped' })
    .option('disk', { type: 'boolean', describe: 'Disk usage by topic' }) as Argv;

export const runExplain = (argv: ExplainArguments): Promise<void> =>
  inSession(argv, async ({ cluster, line, show }) => {
    const explanation = await explain(cluster, subjectOf(argv));
    await show({ explanation }, async () => {
      for (const text of explanation) await line(text);
    });
  });

function subjectOf({ connector, disk, group, topic, transaction }: ExplainArguments): ExplainSubject {
  const named = Object.entries({ group, topic, transaction, connector, disk: disk || undefined }).filter(
    ([, value]) => value !== undefined,
  );
  if (named.length !== 1)
    throw new ArgumentError('Specify one of --group, --topic, --transaction, --connector and --disk');
  return Object.fromEntries(named) as ExplainSubject;
}
