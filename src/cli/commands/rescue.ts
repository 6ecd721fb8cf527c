/** The `cluster` commands that work on a data directory, not through a broker. */
import { tmpdir } from 'node:os';
import type { Argv } from 'yargs';
import { backUp } from '../../data-dir/backup';
import { carryOut, surveyDirectory } from '../../data-dir/recover';
import type { RecoveryOutcome } from '../../data-dir/recovery-plan';
import type { SurveyedStep } from '../../data-dir/recovery-survey';
import { type Bucket, parseAddress } from '../../data-dir/s3/bucket';
import { dryRunOption, tellDryRun } from './dry-run';
import { ArgumentError, errorText, tableText, tell, write } from './output';

async function telling(work: () => Promise<unknown>): Promise<void> {
  try {
    await work();
  } catch (error) {
    tell(errorText(error));
    process.exitCode = 1;
  }
}

interface BucketArguments {
  readonly endpoint?: string | undefined;
  readonly region?: string | undefined;
}

const withBucketOptions = (command: Argv) =>
  command
    .option('endpoint', {
      type: 'string',
      describe: "URL of an S3 server other than Amazon's",
      defaultDescription: '$AWS_ENDPOINT_URL',
    })
    .option('region', {
      type: 'string',
      describe: 'Region of the bucket',
      defaultDescription: '$AWS_REGION, or us-east-1',
    });

async function withBucket<T>(
  address: string,
  argv: BucketArguments,
  work: (bucket: Bucket) => Promise<T>,
): Promise<T> {
  const { env } = process;
  const endpoint = argv.endpoint ?? (env.AWS_ENDPOINT_URL_S3 || env.AWS_ENDPOINT_URL || null);
  if (endpoint !== null && !(/^https?:\/\//.test(endpoint) && URL.canParse(endpoint)))
    throw new ArgumentError('--endpoint: expected a URL that begins with https:// or http://');
  const region = argv.region ?? (env.AWS_REGION || env.AWS_DEFAULT_REGION || 'us-east-1');
  const options = { ...parseAddress(address), endpoint, region };
  // The SDK would warn about versions of Node that its future releases drop, which does not concern a bundled copy.
  env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED = 'true';
  const bucket = (await import('../../data-dir/s3/s3')).openBucket(options);
  return work(bucket).finally(() => bucket.close());
}

const contentsOf = (logs: readonly { readonly sizeBytes: number }[]): string =>
  `${logs.length} logs with ${logs.reduce((sum, log) => sum + log.sizeBytes, 0)} bytes`;

export const backupCommand = (command: Argv) =>
  withBucketOptions(command)
    .option('keep', {
      type: 'number',
      describe: 'Keep only this many backups in the bucket',
      defaultDescription: 'all',
    })
    .option('dry-run', {
      ...dryRunOption,
      describe: 'List the backups that --keep would delete, and change nothing',
    })
    .option('staging', {
      type: 'string',
      describe: 'Where the copy is made before its upload',
      defaultDescription: "the system's temporary directory",
    })
    .positional('dir', { type: 'string', demandOption: true, describe: 'Data directory' })
    .positional('to', {
      type: 'string',
      demandOption: true,
      describe: 'New directory for the copy, or s3://BUCKET/PREFIX',
    });

interface BackupArguments extends BucketArguments {
  readonly dir: string;
  readonly to: string;
  readonly keep?: number | undefined;
  readonly dryRun?: boolean | undefined;
  readonly staging?: string | undefined;
}

export const runBackup = (argv: BackupArguments): Promise<void> =>
  telling(async () => {
    const { dir, keep, staging, to } = argv;
    if (argv.dryRun && keep === undefined)
      throw new ArgumentError('--dry-run needs --keep, without which a backup deletes nothing');
    if (!to.startsWith('s3:')) {
      if (/^[a-z][\w+.-]+:\/\//i.test(to))
        throw new ArgumentError('Expected a directory, or an address that begins with s3://');
      if ((argv.endpoint ?? argv.region ?? keep ?? staging) !== undefined)
        throw new ArgumentError('--endpoint, --region, --keep and --staging need an s3:// address');
      return write(`${contentsOf((await backUp(dir, to)).logs)} are copied and verified\n`);
    }
    if (keep !== undefined && !(Number.isInteger(keep) && keep >= 1))
      throw new ArgumentError(`--keep ${keep}: expected a whole number of at least 1`);
    const { expiredBackups, listBackups, uploadBackup } = await import('../../data-dir/s3/backups');
    if (argv.dryRun) {
      const expired = expiredBackups(await withBucket(to, argv, listBackups), keep!);
      await write(`Backups that would be deleted: ${expired.join(', ') || 'none'}\n`);
      return tellDryRun();
    }
    const options = { staging: staging ?? tmpdir(), keptCount: keep ?? null, nowMs: Date.now() };
    const { deletedCount, id, logs, uploadedSizeBytes } = await withBucket(to, argv, (bucket) =>
      uploadBackup(dir, bucket, options),
    );
    const deleted = keep === undefined ? '' : `; older backups deleted: ${deletedCount}`;
    return write(
      `Backup ${id} has ${contentsOf(logs)}; ${uploadedSizeBytes} bytes were uploaded${deleted}\n`,
    );
  });

export const restoreCommand = (command: Argv) =>
  withBucketOptions(command)
    .positional('from', { type: 'string', demandOption: true, describe: 's3://BUCKET/PREFIX' })
    .positional('dir', { type: 'string', demandOption: true, describe: 'New data directory' })
    .option('backup', { type: 'string', describe: 'Id of the backup', defaultDescription: 'the latest' });

export const runRestore = (
  argv: BucketArguments & {
    readonly from: string;
    readonly dir: string;
    readonly backup?: string | undefined;
  },
): Promise<void> =>
  telling(async () => {
    const { restoreBackup } = await import('../../data-dir/s3/backups');
    const { id, logs } = await withBucket(argv.from, argv, (bucket) =>
      restoreBackup(bucket, argv.dir, argv.backup ?? null),
    );
    await write(`Backup ${id} is restored and verified: ${contentsOf(logs)}\n`);
  });

export const recoverCommand = (command: Argv) =>
  command
    .positional('dir', {
      type: 'string',
      demandOption: true,
      describe: 'Data directory of a surviving node, which is stopped',
    })
    .option('lost', {
      type: 'string',
      describe: 'Nodes whose disks will never return, as 2,3',
    })
    .option('prefer', {
      type: 'string',
      describe: 'Survivors whose copies are kept first, as 4,1; the same on every survivor',
    })
    .option('metadata-from', {
      type: 'string',
      describe: 'Node whose metadata is kept, even with a majority; the same on every node',
    })
    .option('yes', {
      type: 'boolean',
      default: false,
      describe: 'Recover; without this option, only print what may be lost',
    })
    .option('dry-run', dryRunOption);

const outcomeMessages: Readonly<Record<Exclude<RecoveryOutcome, 'moved'>, string>> = {
  kept: 'goes on from this copy; what only the lost nodes had is lost',
  dropped: 'this copy is set aside, and replaced by that of another survivor',
  gone: 'no survivor has it: use cluster abandon, or delete the topic',
};

const INTERNAL_PARTITION = /^(__consumer_offsets|__transaction_state|__share_group_state)-\d+$/;

/** One row for each partition, except that the many partitions of an internal topic share a row for each outcome. */
export function recoveryRows(steps: readonly Pick<SurveyedStep, 'endOffset' | 'outcome' | 'name'>[]) {
  const rows = new Map<string, { count: number; cells: [string, SurveyedStep['endOffset'] | '', string] }>();
  for (const { endOffset, outcome, name } of steps) {
    if (outcome === 'moved') continue;
    const topic = INTERNAL_PARTITION.exec(name)?.[1];
    const key = `${outcome} ${topic ?? name}`;
    const count = (rows.get(key)?.count ?? 0) + 1;
    const message = outcomeMessages[outcome];
    const cells =
      count === 1
        ? ([name, endOffset, message] as const)
        : ([`${topic} (${count} partitions)`, '', message] as const);
    rows.set(key, { count, cells: [...cells] });
  }
  return [...rows.values()].map(({ cells }) => cells);
}

function nodeIdsOf(option: string, text: string): number[] {
  if (!/^\d+(,\d+)*$/.test(text)) throw new ArgumentError(`${option} ${text}: expected ids of nodes, as 2,3`);
  return text.split(',').map(Number);
}

export const runRecover = (argv: {
  readonly dir: string;
  readonly lost?: string | undefined;
  readonly metadataFrom?: string | undefined;
  readonly prefer?: string | undefined;
  readonly yes: boolean;
  readonly dryRun?: boolean | undefined;
}): Promise<void> =>
  telling(async () => {
    if (argv.lost === undefined && argv.metadataFrom === undefined)
      throw new ArgumentError('Specify --lost or --metadata-from');
    if (argv.metadataFrom !== undefined && !/^\d+$/.test(argv.metadataFrom))
      throw new ArgumentError(`--metadata-from ${argv.metadataFrom}: expected the id of one node`);
    const metadataFrom = argv.metadataFrom === undefined ? null : Number(argv.metadataFrom);
    const lost = argv.lost === undefined ? [] : nodeIdsOf('--lost', argv.lost);
    const preferred = argv.prefer === undefined ? [] : nodeIdsOf('--prefer', argv.prefer);
    const both = lost.find((id) => preferred.includes(id) || id === metadataFrom);
    if (both !== undefined)
      throw new ArgumentError(`Node ${both} is named as lost, so its copies cannot be kept`);
    const isConfirmed = argv.yes && !argv.dryRun;
    const recover = async (steps: readonly SurveyedStep[]): Promise<unknown> => {
      if (steps.length === 0) {
        // The metadata of this node may be out of date, so its logs are marked all the same.
        if (isConfirmed && lost.length > 0) await carryOut(argv.dir, steps, lost);
        return write(
          'Every log of this node still has a majority, or has been recovered: there is nothing to recover\n',
        );
      }
      await write(tableText(['PARTITION', 'END HERE', 'WHAT HAPPENS'], recoveryRows(steps)));
      if (!isConfirmed)
        return write(
          'Acknowledged records, topics and settings may be lost. Nothing was changed: --yes does it\n',
        );
      await carryOut(argv.dir, steps, lost);
      if (steps.some(({ endOffset, outcome }) => outcome === 'dropped' && endOffset))
        await write(`The replaced copies are kept: see pyralog stray list ${argv.dir}\n`);
      const warning = lost.length === 0 ? '' : `. Nodes ${argv.lost} may only return with empty directories`;
      return write(`Recovered. Do the same on every other survivor, then start them${warning}\n`);
    };
    await surveyDirectory(argv.dir, lost, recover, preferred, metadataFrom);
  });
