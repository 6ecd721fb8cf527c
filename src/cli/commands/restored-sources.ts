/** Tells the user of `pyralog cluster restore` which source connectors need a new snapshot. */
import { sourceConnectorsIn } from '../../migration/backup/source-connectors';
import { suggestedCommand } from '../../text/command-line';
import { visible } from '../../text/printable';
import { write } from './output';
import { warn } from './rescue';

export async function writeSourcesNotice(directories: readonly string[]): Promise<void> {
  const names = await sourceConnectorsIn(directories).catch((error: Error) => {
    warn(
      `Cannot tell whether the backup has source connectors, which may need a new snapshot: ${error.message}`,
    );
    return [];
  });
  if (names.length === 0) return;
  const lines = [
    `The positions of these source connectors went back: ${visible(names.join(', '))}`,
    'If a database has discarded the later changes, as PostgreSQL does, its connector fails or skips them.',
    'Start the brokers, restart the Connect workers, and follow docs/operate/cdc-restore.md, which begins with:',
    ...names.map(
      (name) => `  ${suggestedCommand('connector stop', [name]) ?? 'pyralog connector stop --help'}`,
    ),
  ];
  await write(`${lines.join('\n')}\n`);
}
