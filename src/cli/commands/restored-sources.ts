/** Tells the user of `pyralog cluster restore` what each source connector needs, now that its position has gone back. */
import {
  capturesOneTable,
  continuesFrom,
  type Recovery,
  recoveryOf,
  snapshotRefusalOf,
} from '../../client/cdc/source-classes';
import { type Source, sourceConnectorsIn } from '../../migration/backup/source-connectors';
import { optionWith, suggestedCommand } from '../../text/command-line';
import { visible } from '../../text/printable';
import { write } from './output';
import { warn } from './rescue';

const PAGE = 'docs/operate/cdc-restore.md';

const NO_POSITION =
  'The backup has no position from which it could continue, so it does not repeat the changes since then.';
const OUTBOX: readonly string[] = [
  'PostgreSQL has discarded the outbox events that were sent since the backup, but still has the unsent ones.',
  `Take no snapshot, which would skip those. Set offset.mismatch.strategy=trust_slot, as ${PAGE} describes.`,
];

type Case = Recovery | 'outbox-and-tables' | 'rereads' | 'skips';

function caseOf({ config, positions }: Source): Case {
  const recovery = recoveryOf(config);
  if (recovery === 'snapshot' || recovery === 'unknown') return recovery;
  if (!continuesFrom(config, positions)) return snapshotRefusalOf(config) === null ? 'rereads' : 'skips';
  return recovery === 'outbox' && !capturesOneTable(config) ? 'outbox-and-tables' : recovery;
}

const commandOf = (command: string, name: string, options: readonly string[] = []): string =>
  suggestedCommand(command, [name], options) ?? `pyralog ${command} --help`;

/** A second connector reads the tables, so that the first keeps its position and slot, and with them the unsent events. */
function tableSteps(name: string): string[] {
  // Connect keeps the position of a deleted connector, with which a namesake would take no snapshot.
  const copy = `${name}-rows-${Math.floor(Date.now() / 1000)}`;
  return [
    `The topics of any other tables of ${visible(name)} lack the changes that were sent since the backup. Once events arrive:`,
    `1. Stop the consumers and sinks of those tables, and the connector: ${commandOf('connector stop', name)}`,
    "2. When it is STOPPED, delete the topics of those tables, but not the outbox's: pyralog topic delete TOPIC",
    '3. Copy its file to rows.json, without "name", and with snapshot.mode=initial_only, slot.name=unused and',
    `   snapshot.include.collection.list=TABLES, without the outbox. Run: ${commandOf('connector apply', 'rows.json', optionWith('--name', copy))}`,
    `4. Wait until this shows a position, and no longer "last_snapshot_record":false in it: ${commandOf('connector describe', copy)}`,
    `5. Run: ${commandOf('connector delete', copy)} && ${commandOf('connector resume', name, ['--wait'])}`,
    "6. Empty each consumer's copy of those tables, and start it from the beginning.",
  ];
}

const ADVICE: Readonly<Record<Case, (names: readonly string[]) => readonly string[]>> = {
  replay: () => [
    "It repeats the changes since the backup by itself, as long as the database's log has them.",
    'Take no snapshot. If the log is too short, `pyralog explain` says so.',
  ],
  snapshot: (names) => [
    'It cannot repeat the changes since the backup, so it fails or skips them.',
    `Take a new snapshot into new topics, as ${PAGE} describes. That begins with:`,
    ...names.map((name) => `  ${commandOf('connector stop', name)}`),
  ],
  outbox: () => OUTBOX,
  'outbox-and-tables': (names) => [...OUTBOX, ...names.flatMap(tableSteps)],
  rereads: () => [
    NO_POSITION,
    'It reads its whole source again by itself, but its topics and consumers may keep rows that were deleted meanwhile.',
    `To remove those, take a new snapshot into new topics, as ${PAGE} describes.`,
  ],
  skips: () => [
    NO_POSITION,
    'It may skip all that was written before its start. Compare its topics with its source, and have the application',
    'send the missing outbox events or changes again.',
  ],
  unknown: () => [
    'It is not known whether it can repeat the changes since the backup.',
    'Keep its position, let it run, and compare its topics with its source.',
  ],
};

export async function writeSourcesNotice(directories: readonly string[]): Promise<void> {
  const sources = await sourceConnectorsIn(directories).catch((error: Error) => {
    warn(`Cannot tell whether the backup has source connectors. If it has, see ${PAGE}: ${error.message}`);
    return [];
  });
  if (sources.length === 0) return;
  const lines = [
    'The positions of the source connectors went back. Start the brokers, and restart the Connect workers.',
  ];
  for (const [recovery, group] of Map.groupBy(sources, caseOf)) {
    const names = group.map(({ name }) => name);
    lines.push(
      `${names.length === 1 ? 'Connector' : 'Each of the connectors'} ${visible(names.join(', '))}:`,
      ...ADVICE[recovery](names).map((line) => `  ${line}`),
    );
  }
  await write(`${lines.join('\n')}\n`);
}
