/** `pyralog cluster backup` and `pyralog cluster restore`. */
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import type { Argv } from 'yargs';
import { type BackupContents, rewindsOf, type SavedBackup, saveDirectory } from '../../data-dir/backup';
import type { Bucket } from '../../data-dir/s3/bucket';
import { kindOf } from '../../data-dir/s3/indexes';
import { expiredBackups, readSummaries } from '../../data-dir/s3/prune';
import { backupToRestore, downloadFiles, restoreBackup } from '../../data-dir/s3/restore';
import { uploadBackup } from '../../data-dir/s3/upload';
import { withScratchPath } from '../../data-dir/staging';
import { checkNoLayout, type Restored, restoreFolder } from '../../migration/backup/folders';
import { rewindsOfBrokers, withoutCompaction } from '../../migration/backup/hold';
import type { LayoutOptions } from '../../migration/backup/layout';
import { directoryOf } from '../../migration/backup/restore';
import { backUpCluster } from '../../migration/backup/save';
import { counted } from '../../text/counted';
import { printable } from '../../text/printable';
import { type BucketArguments, isBucketAddress, withBucket, withBucketOptions } from './bucket-options';
import { dryRunOption, tellDryRun } from './dry-run';
import { ArgumentError, jsonText, tableText, tell, write } from './output';
import { CONSUMERS_NOTICE, nodeIdsOf, telling, warn } from './rescue';
import { writeSourcesNotice } from './restored-sources';
import {
  defaultBootstrap,
  inSession,
  type SessionArguments,
  timeoutOption,
  withSessionOptions,
} from './session';

/** A restore has the stores of all nodes open at once. */
const NODES_MAX = 100;
const NODE_ID_MAX = 2 ** 31 - 2;

/** @throws ArgumentError */
export function checkCount(option: string, value: number | undefined): void {
  if (value !== undefined && !(Number.isInteger(value) && value >= 1))
    throw new ArgumentError(`${option} ${value}: expected a whole number of at least 1`);
}

const sizeOf = ({ logs }: BackupContents): number => logs.reduce((sum, log) => sum + log.sizeBytes, 0);

const contentsText = (contents: BackupContents): string =>
  `${counted(contents.logs.length, 'log')} with ${sizeOf(contents)} bytes`;

function tellProblems({ problems }: BackupContents, outcome: 'saved' | 'restored'): void {
  if (problems.length === 0) return;
  for (const problem of problems) tell(`pyralog: ${printable(problem)}\n`);
  tell(`pyralog: The backup is incomplete. Everything else was ${outcome}\n`);
  process.exitCode = 1;
}

const stagingOption = {
  type: 'string',
  describe: 'Where the local copy of a backup in a bucket is made',
  defaultDescription: "the system's temporary directory",
} as const;

export const backupCommand = (command: Argv) =>
  withSessionOptions(withBucketOptions(command))
    // As in Kafka's clients: on a saturated broker, one slow response must not end a backup.
    .option('timeout', { ...timeoutOption, default: 30_000 })
    .usage('$0 cluster backup [dir] <to>\n\nBack up a running cluster, or one data directory')
    .option('keep', {
      type: 'number',
      describe: 'Keep only this many backups in the bucket',
      defaultDescription: 'all',
    })
    .option('dry-run', {
      ...dryRunOption,
      describe: 'List the backups that --keep would delete, and change nothing',
    })
    .option('staging', stagingOption)
    .positional('dir', { type: 'string', describe: 'Data directory; without it, the cluster at --bootstrap' })
    .positional('to', { type: 'string', describe: 'New directory for the backup, or s3://BUCKET/PREFIX' });

interface BackupArguments extends BucketArguments, SessionArguments {
  /** The parser puts a single argument here. */
  readonly dir?: string | undefined;
  readonly to?: string | undefined;
  readonly keep?: number | undefined;
  readonly dryRun?: boolean | undefined;
  readonly staging?: string | undefined;
}

interface BackupSource {
  save(folder: string): Promise<SavedBackup>;
  rewinds(): Promise<readonly number[]>;
}

export const runBackup = (argv: BackupArguments): Promise<void> =>
  telling(async () => {
    const { dir, to } = argv;
    if (dir === undefined)
      throw new ArgumentError('Name a new directory for the backup, or s3://BUCKET/PREFIX');
    if (to === undefined) {
      return inSession(argv, ({ cluster }) =>
        backUpTo(dir, argv, {
          save: (folder) => backUpCluster(cluster, folder, warn),
          rewinds: () => withoutCompaction(cluster, async (brokers) => rewindsOfBrokers(brokers)),
        }),
      );
    }
    if (argv.bootstrap !== defaultBootstrap())
      throw new ArgumentError('Name either a data directory or, for the whole cluster, --bootstrap');
    return backUpTo(to, argv, {
      save: (folder) => saveDirectory(dir, folder),
      rewinds: async () => rewindsOf(dir),
    });
  });

async function backUpTo(to: string, argv: BackupArguments, source: BackupSource): Promise<void> {
  const { endpoint, keep, region, staging } = argv;
  const show = async (saved: BackupContents, more: object, text: string): Promise<void> => {
    const result = { ...more, logs: saved.logs.length, sizeBytes: sizeOf(saved), problems: saved.problems };
    await write(argv.json ? jsonText(result) : `${text}\n`);
    tellProblems(saved, 'saved');
  };
  if (argv.dryRun && keep === undefined)
    throw new ArgumentError('--dry-run needs --keep, without which a backup deletes nothing');
  if (!isBucketAddress(to, { endpoint, region, keep, staging })) {
    const saved = await source.save(to);
    return show(
      saved,
      {},
      `${contentsText(saved)} ${saved.logs.length === 1 ? 'is' : 'are'} copied${saved.problems.length > 0 ? '' : ' and verified'}`,
    );
  }
  checkCount('--keep', keep);
  if (argv.dryRun) {
    const next = { id: '', problems: [], rewinds: await source.rewinds() };
    const expired = expiredBackups([...(await withBucket(to, argv, readSummaries)), next], keep!, next);
    await write(
      argv.json ? jsonText({ expired }) : `Backups that would be deleted: ${expired.join(', ') || 'none'}\n`,
    );
    return tellDryRun();
  }
  const { deletedCount, id, uploadedSizeBytes, ...saved } = await withBucket(to, argv, (bucket) =>
    uploadBackup(source.save, bucket, {
      staging: staging ?? tmpdir(),
      keptCount: keep ?? null,
      nowMs: Date.now(),
      warn,
    }),
  );
  const deleted = keep === undefined ? '' : `; older backups deleted: ${deletedCount}`;
  const text = `Backup ${id} has ${contentsText(saved)}; ${uploadedSizeBytes} bytes were uploaded${deleted}`;
  return show(saved, { id, uploadedSizeBytes, deletedCount }, text);
}

export const restoreCommand = (command: Argv) =>
  withBucketOptions(command)
    .positional('from', {
      type: 'string',
      demandOption: true,
      describe: 'Directory of a backup, or s3://BUCKET/PREFIX',
    })
    .positional('dir', {
      type: 'string',
      demandOption: true,
      describe: 'New data directory; several nodes get DIR/ID',
    })
    .option('backup', { type: 'string', describe: 'Id of the backup', defaultDescription: 'the latest' })
    .option('nodes', {
      type: 'number',
      conflicts: 'node-ids',
      describe: 'Number of brokers, numbered from 0; a single one gets the id 1',
      defaultDescription: 'as in the backup',
    })
    .option('node-ids', {
      type: 'string',
      describe: 'Ids of the brokers, as 1,2,3',
      defaultDescription: 'as in the backup',
    })
    .option('racks', {
      type: 'string',
      describe: 'The broker.rack of each broker, as a,b,c',
      defaultDescription: 'as in the backup',
    })
    .option('voters', {
      type: 'string',
      describe: 'Ids of the voters of the metadata quorum',
      defaultDescription: 'as in the backup, or the first three new brokers, spread over racks',
    })
    .option('replication-factor', {
      type: 'number',
      describe: 'Replicas of every partition',
      defaultDescription: 'as in the backup, up to the number of brokers',
    })
    .option('only-node', { type: 'number', describe: 'Write only this node, into the directory itself' })
    .option('restore-id', {
      type: 'string',
      describe: 'With --only-node: any text that is the same for all nodes, and new for each restore',
    })
    .option('skip-damaged', {
      type: 'boolean',
      describe: 'Leave partitions empty whose files in the backup are damaged, and exit with 1',
    })
    .option('staging', stagingOption);

interface RestoreArguments extends BucketArguments {
  readonly from: string;
  readonly dir: string;
  readonly backup?: string | undefined;
  readonly nodes?: number | undefined;
  readonly nodeIds?: string | undefined;
  readonly racks?: string | undefined;
  readonly onlyNode?: number | undefined;
  readonly restoreId?: string | undefined;
  readonly skipDamaged?: boolean | undefined;
  readonly voters?: string | undefined;
  readonly replicationFactor?: number | undefined;
  readonly staging?: string | undefined;
}

function layoutOptions(argv: RestoreArguments): LayoutOptions {
  const { nodeIds, nodes, onlyNode, racks, replicationFactor, restoreId, voters } = argv;
  const idsOf = (option: string, text: string | undefined): number[] | undefined => {
    if (text === undefined) return undefined;
    const ids = nodeIdsOf(option, text);
    if (new Set(ids).size < ids.length || ids.length > NODES_MAX || ids.some((id) => id > NODE_ID_MAX))
      throw new ArgumentError(
        `${option} ${text}: expected at most ${NODES_MAX} different ids up to ${NODE_ID_MAX}`,
      );
    return ids;
  };
  checkCount('--nodes', nodes);
  checkCount('--replication-factor', replicationFactor);
  if ((onlyNode === undefined) !== !restoreId)
    throw new ArgumentError('--only-node and --restore-id need each other');
  const options = {
    only: onlyNode === undefined ? undefined : { nodeId: onlyNode, restoreId: restoreId! },
    brokerIds: idsOf('--node-ids', nodeIds),
    racks: racks?.split(',').map((rack) => rack.trim()),
    voterIds: idsOf('--voters', voters),
    replicationFactor,
  };
  if (nodes === undefined) return options;
  if (nodes > NODES_MAX) throw new ArgumentError(`--nodes ${nodes}: expected at most ${NODES_MAX}`);
  return { ...options, brokerIds: nodes === 1 ? [1] : [...Array(nodes).keys()] };
}

export const runRestore = (argv: RestoreArguments): Promise<void> =>
  telling(async () => {
    const { backup, dir, endpoint, from, region, staging } = argv;
    const options = layoutOptions(argv);
    if (existsSync(dir))
      throw new ArgumentError(
        `${dir} already exists: name a new directory, or on a mounted volume a subdirectory`,
      );
    const restored = isBucketAddress(from, { endpoint, region, backup, staging })
      ? await withBucket(from, argv, (bucket) => restoreFromBucket(bucket, argv, options))
      : {
          id: from,
          ...(await restoreFolder(from, dir, { ...options, skipsDamaged: argv.skipDamaged ?? false }, warn)),
        };
    const { id, layout, problems } = restored;
    await write(
      `Backup ${id} is restored${problems.length > 0 ? '' : ' and verified'}: ${contentsText(restored)}\n`,
    );
    if (layout !== undefined) {
      const { nodeIds, voterIds } = layout;
      const rows = nodeIds.map((nodeId) => [
        nodeId,
        voterIds.includes(nodeId) ? 'yes' : 'no',
        directoryOf(nodeId, dir, layout, options),
      ]);
      await write(tableText(['NODE', 'VOTER', 'DATA DIRECTORY'], rows));
    }
    await write(CONSUMERS_NOTICE);
    tellProblems(restored, 'restored');
    await writeSourcesNotice(
      layout?.nodeIds.flatMap((id) => directoryOf(id, dir, layout, options) ?? []) ?? [dir],
    );
  });

async function restoreFromBucket(
  bucket: Bucket,
  { backup, dir, skipDamaged: skipsDamaged = false, staging = tmpdir() }: RestoreArguments,
  options: LayoutOptions,
): Promise<Restored & { readonly id: string }> {
  const { id, index } = await backupToRestore(bucket, backup ?? null);
  if (kindOf(index) === 'node') {
    checkNoLayout(options);
    if (!skipsDamaged) return restoreBackup(bucket, dir, id);
  }
  return withScratchPath(staging, async (folder) => {
    const skipped = await downloadFiles(bucket, index, folder, { skipsDamaged });
    const restored = await restoreFolder(folder, dir, { ...options, skipsDamaged }, warn);
    return { id, ...restored, problems: [...skipped, ...restored.problems] };
  });
}
