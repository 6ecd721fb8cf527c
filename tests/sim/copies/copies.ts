/** The kinds of copy from which a cluster can be brought back, each made and restored by the code of its commands. */
import { cpSync } from 'node:fs';
import { partitionName } from '../../../src/client/admin/offsets';
import { backUp } from '../../../src/data-dir/backup';
import { restoreFolder, verifyFolder } from '../../../src/migration/backup/folders';
import { readBackupManifest, type SavedPartition } from '../../../src/migration/backup/manifest';
import { directoryOf } from '../../../src/migration/backup/restore';
import { backUpCluster } from '../../../src/migration/backup/save';
import { exportKafka } from '../../../src/migration/kafka-dir/export/export';
import { importKafka } from '../../../src/migration/kafka-dir/import/import';
import type { SimulatedNode } from '../brokers/node';
import { VOTERS_MAX } from '../brokers/plan';
import { check } from '../violation';
import type { Operator } from './operator';

export interface Copy {
  readonly kind: 'cluster' | 'directory' | 'export';
  /** Starts stopped nodes with the data of the copy. Only the backup of a cluster fits more than one. */
  restore(nodes: readonly SimulatedNode[]): Promise<void>;
}

export interface ClusterBackup extends Copy {
  readonly partitions: readonly SavedPartition[];
}

async function verify(operator: Operator, path: string): Promise<void> {
  const problems = await operator.command('a verification', () => verifyFolder(path));
  check(problems.length === 0, () => `backup: ${problems.join('. ')}`);
}

/** The backup says that it lacks something. */
export class IncompleteBackupError extends Error {
  override readonly name = 'IncompleteBackupError';
}

/** @throws IncompleteBackupError, and the errors of `backUpCluster` */
export async function clusterBackup(
  operator: Operator,
  from: readonly SimulatedNode[],
): Promise<ClusterBackup> {
  const { coverage, world } = operator.scene;
  const path = operator.newPath();
  const { problems } = await operator.command(
    'the backup of the cluster',
    () => operator.withClient(from, (client) => backUpCluster(client, path, operator.note)),
    { fileMs: world.random.pick([0.05, 0.5, 3]) },
  );
  if (problems.length > 0) throw new IncompleteBackupError(problems.join('. '));
  await verify(operator, path);
  const { partitions } = await operator.command('a listing', () => readBackupManifest(path));
  for (const one of partitions)
    operator.note(`saved ${partitionName(one)} from ${one.startOffset} to ${one.endOffset}`);
  const warn = (message: string): void => {
    operator.note(message);
    if (/^Aborted \d+ open transaction/.test(message))
      coverage.occurred('a backup is cut inside an open transaction');
  };
  const restore: Copy['restore'] = async (nodes) => {
    const to = operator.newPath();
    const brokerIds = nodes.filter(({ isBroker }) => isBroker).map(({ nodeId }) => nodeId);
    const controllers = nodes.filter(({ roles }) => roles !== 'broker');
    const options = {
      brokerIds,
      voterIds: controllers.slice(0, VOTERS_MAX).map(({ nodeId }) => nodeId),
      replicationFactor:
        nodes.length > from.length ? world.random.pick([undefined, nodes.length]) : undefined,
    };
    const { layout } = await operator.command('a restore', () => restoreFolder(path, to, options, warn));
    await operator.install(
      nodes,
      nodes.map(({ nodeId }) => directoryOf(nodeId, to, layout!, options)!),
    );
    for (const one of partitions) if (one.sizeBytes > 0) coverage.acted('restore', partitionName(one));
  };
  return { kind: 'cluster', partitions, restore };
}

export async function directoryBackup(operator: Operator, [from]: readonly SimulatedNode[]): Promise<Copy> {
  const path = operator.newPath();
  await operator.command('the backup of a directory', () => backUp(operator.directoryOf(from!), path));
  await verify(operator, path);
  const restore: Copy['restore'] = async (nodes) => {
    const to = operator.newPath();
    if (operator.scene.world.random.chance(0.5)) cpSync(path, to, { recursive: true });
    else await operator.command('a restore', () => restoreFolder(path, to, {}, operator.note));
    await operator.install(nodes, [to]);
  };
  return { kind: 'directory', restore };
}

/** The cluster is down meanwhile. */
export async function kafkaExport(operator: Operator, from: readonly SimulatedNode[]): Promise<Copy> {
  const path = operator.newPath();
  const reporter = { warn: operator.note, progress: () => {} };
  await operator.stop(from);
  const directories = from.map((node) => operator.directoryOf(node));
  await operator.command('an export', () => exportKafka({ directories, to: path }, reporter));
  await operator.start(from);
  const restore: Copy['restore'] = async (nodes) => {
    const dataDirectory = operator.newPath();
    await operator.command('an import', () => importKafka({ directories: [path], dataDirectory }, reporter));
    await operator.install(nodes, [dataDirectory]);
  };
  return { kind: 'export', restore };
}
