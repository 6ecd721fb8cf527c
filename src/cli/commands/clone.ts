/** `pyralog clone`: copies topics of any Kafka broker into a folder that `--seed` loads. */

import type { Argv } from 'yargs';
import { POINT_HELP } from '../../client/admin/points';
import type { RegistryClient } from '../../client/registry/registry-client';
import { isRegistrySetting } from '../../client/registry/registry-settings';
import { availableMemory } from '../../host/node/heap';
import { commandLine, optionWith } from '../../text/command-line';
import { printable } from '../../text/printable';
import { tell } from './output';
import { offsetsWithin, parsePoint } from './points';
import { namesRegistry, type RegistryArguments, withRegistry, withRegistryOptions } from './registry-options';
import { inSession, type Session, type SessionArguments, withSessionOptions } from './session';
import { patternsOf } from './topic-patterns';

interface CloneArguments extends SessionArguments, RegistryArguments {
  readonly topic: readonly string[];
  readonly to: string;
  readonly from: string | undefined;
  readonly until: string | undefined;
  readonly groups: string;
}

export const cloneCommand = (command: Argv): Argv =>
  withRegistryOptions(withSessionOptions(command))
    .usage('$0 clone <topic...>')
    .positional('topic', {
      type: 'string',
      array: true,
      demandOption: true,
      describe: 'Topics; * stands for any text',
    })
    .option('to', { type: 'string', demandOption: true, describe: 'New folder for the clone' })
    .option('from', {
      type: 'string',
      describe: `First record to copy: ${POINT_HELP}`,
      defaultDescription: 'start',
    })
    .option('until', {
      type: 'string',
      describe: 'Copy only the batches that begin before this position',
      defaultDescription: 'end',
    })
    .option('groups', {
      type: 'string',
      default: '*',
      describe: "Groups whose offsets are copied, separated by commas; '' for none",
    }) as Argv;

export const runClone = (argv: CloneArguments): Promise<void> =>
  inSession(
    argv,
    (session) =>
      namesRegistry(argv)
        ? withRegistry(argv, ({ client }) => clone(session, argv, client))
        : clone(session, argv, null),
    isRegistrySetting,
  );

async function clone(
  { cluster, line, show }: Session,
  argv: CloneArguments,
  registry: RegistryClient | null,
): Promise<void> {
  const nowMs = Date.now();
  const [from, until] = [
    parsePoint('--from', argv.from ?? 'start', nowMs),
    parsePoint('--until', argv.until ?? 'end', nowMs),
  ];
  const { saveClone } = await import('../../migration/clone/save');
  const counts = await saveClone(cluster, argv.to, {
    topics: argv.topic.flatMap(patternsOf),
    groups: patternsOf(argv.groups),
    rangeOf: async ({ name }) =>
      (argv.from ?? argv.until) === undefined
        ? null
        : cluster.retryingOn(name, async (topic) => {
            const indexes = topic.partitions.map(({ index }) => index);
            return {
              from: await offsetsWithin(cluster, topic, from, indexes),
              until: await offsetsWithin(cluster, topic, until, indexes),
            };
          }),
    registry,
    memoryBytes: availableMemory().bytes,
    warn: (message) => tell(`pyralog: warning: ${printable(message)}\n`),
  });
  if (counts.records === 0) tell('pyralog: warning: the clone has no records\n');
  await show(counts, async () => {
    const parts = Object.entries(counts).map(
      ([name, count]) => `${count} ${count === 1 ? name.slice(0, -1) : name}`,
    );
    await line(`Cloned ${parts.join(', ')}${registry === null ? ' (no --registry was named)' : ''}`);
    const registryOption = counts.schemas > 0 ? ['--registry-port', 8081] : [];
    const start = commandLine('start', [], [...optionWith('--seed', argv.to), ...registryOption]);
    await line(`${argv.to} holds the source's data as it is. Load it with: ${start}`);
  });
}
