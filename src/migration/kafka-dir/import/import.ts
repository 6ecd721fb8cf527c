/** Imports the log directories of a stopped Kafka cluster. Kafka's files are only read. */
import { stat } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { type BrokerConfig, defaultBrokerConfig } from '../../../config/broker-config';
import { syncDirectory, writeDurably } from '../../../data-dir/files';
import { ZOOKEEPER_IMPORT } from '../../../data-dir/location';
import { markRewound } from '../../../data-dir/rewind';
import { NO_FLOORS } from '../../../host/id-floors';
import { randomUuid } from '../../../metadata/topic-id';
import { isInternalTopicName } from '../../../metadata/topic-names';
import { counted } from '../../../text/counted';
import { KafkaDirectoryError } from '../errors';
import { checkSpace, sizeText } from '../files';
import { readLogDirectory } from '../log-directory';
import { randomAt, withNewStores } from '../new-stores';
import { checkSource, checkTarget } from '../paths';
import type { Reporter } from '../reporter';
import { securityCounts } from '../summary';
import { ImportCopy } from './copy';
import { type ImportPlan, planImport } from './plan';
import { mayHaveIssuedSchemaIds } from './schema-ids';
import { liveSegments } from './source-log';
import { checkNotImported, maybeResumeCommit, type Staging, stageBeside, stageIn } from './staging';

export interface ImportOptions {
  readonly directories: readonly string[];
  /** A new directory for one broker with all data. Without it, each node's data goes beside Kafka's files. */
  readonly dataDirectory?: string | undefined;
  /** Of that broker. Defaults to the id of Kafka's only broker, or else to 1. */
  readonly nodeId?: number | undefined;
}

export interface Imported {
  readonly nodes: readonly { readonly nodeId: number; readonly directory: string }[];
  /** What was imported, as a sentence. */
  readonly summary: string;
}

/** The journal and the manifest of a new store, and the two files of a log. */
const STORE_SIZE_BYTES = 4 << 20;
const LOG_SIZE_BYTES = 12 << 10;

/** @throws KafkaDirectoryError, DirectoryLockedError, and errors of the file system */
export async function importKafka(options: ImportOptions, reporter: Reporter): Promise<Imported> {
  const { dataDirectory, directories, nodeId = null } = options;
  for (const directory of directories) await checkSource('import', directory);
  if (dataDirectory !== undefined) await checkTarget(dataDirectory);
  if (dataDirectory === undefined && (await maybeResumeCommit(directories)))
    return { nodes: [], summary: 'Completed an interrupted import.' };
  for (const directory of directories) checkNotImported(resolve(directory));
  const config = defaultBrokerConfig();
  const merged = dataDirectory === undefined ? null : { nodeId };
  const random = randomAt(directories[0]!);
  const plan = await planImport({ directories, merged, config, random, warn: reporter.warn });
  if (plan.absentIds.length > 0) {
    reporter.warn(
      `The directories of broker ${plan.absentIds.join(', ')} were not named. Records that only they received are missing`,
    );
  }
  const nodes = plan.nodes.map((node) =>
    dataDirectory ? { ...node, directory: resolve(dataDirectory) } : node,
  );
  const aclCount = plan.records.filter(({ kind }) => kind === 'acl').length;
  if (aclCount > 0)
    reporter.warn(`Kafka had ${counted(aclCount, 'ACL')}, so start the brokers with authorizer.class.name`);
  const stage = async (directory: string): Promise<Staging> => {
    const staging = await (merged === null ? stageBeside : stageIn)(directory, plan.sources);
    return plan.usesZooKeeper ? withZooKeeperMark(staging) : staging;
  };
  return { nodes, summary: await carryOut({ ...plan, nodes }, stage, config, reporter) };
}

/** The settings are not known here, so the first start checks that they are safe without ZooKeeper's ACLs. */
const withZooKeeperMark = (staging: Staging): Staging => ({
  ...staging,
  async prepare(importId, imported) {
    await writeDurably(join(staging.path, ZOOKEEPER_IMPORT), '');
    await syncDirectory(staging.path);
    await staging.prepare(importId, imported);
  },
});

/** Returns the summary. */
export async function carryOut(
  plan: ImportPlan,
  stage: (directory: string) => Promise<Staging>,
  config: BrokerConfig,
  reporter: Reporter,
): Promise<string> {
  const random = randomAt(plan.sources[0]!.path);
  const stagings: Staging[] = [];
  try {
    for (const { directory } of plan.nodes) stagings.push(await stage(directory));
    await checkVolumes(plan, stagings);
    const totalSizeBytes = sizeOf(plan, null);
    let doneSizeBytes = 0;
    reporter.progress(0, totalSizeBytes);
    const onRead = (sizeBytes: number): void => {
      doneSizeBytes += sizeBytes;
      reporter.progress(doneSizeBytes, totalSizeBytes);
    };
    const nodes = plan.nodes.map((node, at) => ({ ...node, path: stagings[at]!.path }));
    const { groups, logs } = await withNewStores(plan.clusterId, nodes, async (stores) => {
      const copy = new ImportCopy({ plan, stores, config, nowMs: Date.now(), warn: reporter.warn, onRead });
      await copy.run();
      return copy;
    });
    await checkUnchanged(plan);
    const known = { ...NO_FLOORS, schemaId: (await mayHaveIssuedSchemaIds(plan)) ? 1 : 0 };
    // The same files may have been imported and served before.
    for (const { path } of nodes) await markRewound(path, 'import', known);
    const importId = randomUuid(random);
    const imported = { logs: Object.fromEntries(logs), metadata: plan.metadataDigests };
    for (const staging of stagings) await staging.prepare(importId, imported);
    for (const staging of stagings) await staging.commit();
    return summaryOf(plan, groups.size, totalSizeBytes);
  } catch (error) {
    const { cause, code, message } = error as NodeJS.ErrnoException;
    if (code !== 'ENOSPC' && (cause as NodeJS.ErrnoException | undefined)?.code !== 'ENOSPC') throw error;
    throw new KafkaDirectoryError(
      `${message}. The volume is full: the copy needs the size of Kafka's segments, and 48 bytes for each batch`,
      { cause: error },
    );
  } finally {
    for (const staging of stagings) await staging.close();
  }
}

/** The bytes of Kafka's segments that a node gets; with null, those of one replica of each partition. */
function sizeOf({ topics }: ImportPlan, nodeId: number | null, overheadSizeBytes = 0): number {
  let sum = 0;
  for (const { replicas, source } of topics.flatMap(({ partitions }) => partitions)) {
    if (nodeId !== null && !replicas.includes(nodeId)) continue;
    for (const { sizeBytes } of liveSegments(source)) sum += sizeBytes && sizeBytes + overheadSizeBytes;
  }
  return sum;
}

/** Several nodes may share a volume. */
async function checkVolumes(plan: ImportPlan, stagings: readonly Staging[]): Promise<void> {
  const needed = new Map<number, number>();
  for (const [at, { directory, nodeId }] of plan.nodes.entries()) {
    const { dev } = await stat(stagings[at]!.path);
    needed.set(dev, (needed.get(dev) ?? 0) + sizeOf(plan, nodeId, LOG_SIZE_BYTES) + STORE_SIZE_BYTES);
    await checkSpace(directory, needed.get(dev)!);
  }
}

/** Finds a Kafka that was started meanwhile. */
async function checkUnchanged({ sources }: ImportPlan): Promise<void> {
  for (const source of sources) {
    const now = await readLogDirectory(source.path, undefined, () => {});
    if (JSON.stringify(now) !== JSON.stringify(source))
      throw new KafkaDirectoryError(`${source.path} has changed during the import: stop Kafka first`);
  }
}

function summaryOf({ records, topics }: ImportPlan, groupCount: number, sizeBytes: number): string {
  const ofUsers = topics.filter(({ name }) => !isInternalTopicName(name));
  const partitionCount = ofUsers.reduce((sum, { partitions }) => sum + partitions.length, 0);
  const parts = [
    `${counted(ofUsers.length, 'topic')} with ${counted(partitionCount, 'partition')} (${sizeText(sizeBytes)})`,
    ...(groupCount > 0 ? [counted(groupCount, 'group')] : []),
    ...securityCounts(records),
  ];
  return `Imported ${parts.join(', ')}.`;
}
