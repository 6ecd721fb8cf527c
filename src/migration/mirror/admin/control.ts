/** Defines, describes and promotes mirrors, as a client of the cluster that runs them. */

import { DescribeConfigsRequest, DescribeConfigsResponse, ErrorCode } from '../../../../protocol';
import { alterConfigs, describeConfigs, type Resource } from '../../../client/admin/configs';
import { comparePartitions, type TopicPartition } from '../../../client/admin/offsets';
import { type Cluster, uuidOf, uuidText } from '../../../client/cluster';
import { BrokerConnectionError, check, ResponseError } from '../../../client/errors';
import {
  MIRROR_RESOURCE_TYPE,
  MIRROR_STATE,
  type MirrorState,
  mirrorPartitionKey,
} from '../../../config/mirror-config';
import { CopyError } from '../../common/errors';
import {
  NEEDED_COMMAND,
  PARTITION_STATUS,
  type PartitionStatus,
  SYNC_STATUS,
  type SyncStatus,
  TOPIC_STATUS,
} from '../../common/status';

export interface MirroredPartition extends TopicPartition {
  /** null: no broker reports it. */
  readonly status: PartitionStatus | null;
  /** Where the copy ended at its promotion. */
  readonly sealedOffset: number | null;
  /** What the last comparison has found. */
  readonly difference?: string | undefined;
}

export interface MirrorDescription {
  readonly name: string;
  readonly state: MirrorState;
  /** As it was defined. The value of a secret is null. */
  readonly settings: Readonly<Record<string, string | null>>;
  /** null: no broker reports it. */
  readonly sync: SyncStatus | null;
  readonly partitions: readonly MirroredPartition[];
  /** Commands without which this cluster would keep less than the source after a promotion. */
  readonly neededCommands: readonly string[];
}

const resourceOf = (name: string): Resource => ({ type: MIRROR_RESOURCE_TYPE, name });

/** Kafka does not know the resource type. */
function explained(error: unknown): never {
  if (!(error instanceof ResponseError) || error.errorCode !== ErrorCode.INVALID_REQUEST) throw error;
  throw new CopyError(
    `${error.message}. This cluster does not support mirrors: -b names the Pyralog cluster that copies, and --source the other one`,
  );
}

export async function listMirrors(cluster: Cluster): Promise<readonly string[]> {
  const [configs] = await describeConfigs(cluster, [resourceOf('')]).catch(explained);
  return configs!.map(({ name }) => name).sort();
}

/** The bootstrap servers of a mirror's source. null: there is no such mirror, or the broker does not describe it. */
export async function sourceOfMirror(cluster: Cluster, name: string): Promise<string | null> {
  try {
    const [configs] = await describeConfigs(cluster, [resourceOf(name)]);
    return configs!.find((one) => one.name === 'bootstrap.servers')?.value ?? null;
  } catch (error) {
    if (error instanceof ResponseError) return null;
    throw error;
  }
}

export const defineMirror = (
  cluster: Cluster,
  name: string,
  settings: ReadonlyMap<string, string>,
): Promise<void> =>
  alterConfigs(
    cluster,
    resourceOf(name),
    Array.from(settings, ([key, value]) => ({ operation: 'set', key, value })),
  ).catch(explained);

/** Only a mirror without topics can be removed. */
export const removeMirror = (cluster: Cluster, name: string): Promise<void> =>
  alterConfigs(cluster, resourceOf(name), [{ operation: 'delete', key: MIRROR_STATE, value: null }]);

export const beginPromotion = (cluster: Cluster, name: string): Promise<void> =>
  alterConfigs(cluster, resourceOf(name), [{ operation: 'set', key: MIRROR_STATE, value: 'promoting' }]);

/** A recorded difference prevents a promotion; null removes it. */
export async function recordDifference(
  cluster: Cluster,
  name: string,
  at: TopicPartition,
  value: string | null,
): Promise<void> {
  const key = mirrorPartitionKey('differs', uuidOf((await cluster.topic(at.topic)).id), at.partition);
  await alterConfigs(cluster, resourceOf(name), [
    { operation: value === null ? 'delete' : 'set', key, value },
  ]);
}

/** Joins the reports of all brokers that respond. @throws CopyError  if there is no such mirror */
export async function describeMirror(cluster: Cluster, name: string): Promise<MirrorDescription> {
  const { brokers, topics } = await cluster.retrying(() => cluster.describe(null));
  const reports = await Promise.allSettled(
    brokers.map(async ({ id }) => {
      const { results } = await (await cluster.broker(id)).send(
        { request: DescribeConfigsRequest, response: DescribeConfigsResponse },
        {
          resources: [{ resourceType: MIRROR_RESOURCE_TYPE, resourceName: name, configurationKeys: null }],
          includeSynonyms: false,
          includeDocumentation: false,
        },
      );
      check(results[0]!.errorCode, `Mirror ${name}`, results[0]!.errorMessage || null);
      return results[0]!.configs;
    }),
  );
  const failures = reports.flatMap((report) =>
    report.status === 'rejected' ? [report.reason as unknown] : [],
  );
  const failure = failures.find(
    (error) => !(error instanceof BrokerConnectionError) || failures.length === reports.length,
  );
  if (failure !== undefined) explained(failure);
  const entries = reports.flatMap((report) => (report.status === 'fulfilled' ? report.value : []));
  const values = new Map(entries.map((entry) => [entry.name, entry.value]));
  // The earliest state that any broker still has.
  const state = (['mirroring', 'promoting', 'promoted'] as const).find((one) =>
    entries.some((entry) => entry.name === MIRROR_STATE && entry.value === one),
  );
  if (state === undefined) throw new CopyError(`There is no mirror ${name}`);
  const sealed = new Map<string, number>();
  for (const [key, value] of values) {
    const [kind, topicId, index] = key.split('.');
    if (kind === 'sealed') sealed.set(`${uuidText(topicId!)} ${index}`, Number(value));
  }
  const partitions = topics.flatMap(({ id, name: topic, partitions: all }) =>
    all
      .map(({ index: partition }) => ({
        topic,
        partition,
        status: JSON.parse(
          values.get(`${PARTITION_STATUS}${topic}-${partition}`) ?? 'null',
        ) as PartitionStatus | null,
        sealedOffset: sealed.get(`${id} ${partition}`) ?? null,
        difference: values.get(mirrorPartitionKey('differs', uuidOf(id), partition)) ?? undefined,
      }))
      .filter(({ sealedOffset }) => sealedOffset !== null || values.has(TOPIC_STATUS + topic)),
  );
  const needs = [...values].filter(([key]) => key.startsWith(NEEDED_COMMAND)).sort();
  const neededCommands = [...Map.groupBy(needs, ([, command]) => command!)].map(([command, some]) =>
    command.replace('TOPICS', some.map(([key]) => key.slice(NEEDED_COMMAND.length)).join(' ')),
  );
  return {
    name,
    state,
    neededCommands,
    settings: Object.fromEntries(
      [...values].filter(([key]) => !/^(?:status|claim|stopped|sealed|differs|rewound)\.|^state$/.test(key)),
    ),
    sync: JSON.parse(values.get(SYNC_STATUS) ?? 'null'),
    partitions: partitions.sort(comparePartitions),
  };
}
