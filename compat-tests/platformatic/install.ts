/** @platformatic/kafka, with a Node of its own: it needs a newer one than this project does. */
import { join } from 'node:path';
import { runOk } from '../process';
import { cacheFolder } from '../suite';

const node = `node-${process.platform}-${process.arch}`;

export const platformaticFolder = (): string => cacheFolder('platformatic');
export const platformaticNode = (): string => join(platformaticFolder(), 'node_modules', node, 'bin', 'node');

export async function installPlatformatic(): Promise<void> {
  const quiet = ['--ignore-scripts', '--no-audit', '--no-fund', '--prefer-offline'];
  const args = [
    'install',
    '--prefix',
    platformaticFolder(),
    ...quiet,
    '@platformatic/kafka@2.15.0',
    `${node}@24`,
  ];
  await runOk('npm', args, { timeoutMs: 600_000 });
}
