/** Makes the reports of `telemetry/reports.ts`, with the permissions of the client. */

import type { DiskSpace } from '../../../storage';
import { keptValues } from '../../config/kept-values';
import type { MemoryReport } from '../../config/memory-limits';
import type { GroupView } from '../../coordinator/group/types';
import { CLUSTER_NAME, Operation, Resource } from '../../security/authorizer/actions';
import { principalText } from '../../security/principal';
import { PartitionTraffic } from '../../telemetry/counters';
import type { BrokerEvent } from '../../telemetry/events';
import type {
  EventQuery,
  GroupReport,
  PartitionReport,
  Reports,
  StatusReport,
} from '../../telemetry/reports';
import { unfitMessage } from '../../telemetry/unfit-reasons';
import { version } from '../../version';
import { delayed } from '../common/delayed';
import type { RequestContext } from '../common/handler';
import { withoutHiddenSettings } from '../common/hidden-settings';
import { allTopics, findVisibleTopic } from '../common/topics';
import { holdCompaction, pauseCommits, reportBatches, reportMetadata } from './report-backup';
import { reportClients } from './report-clients';
import { reportOutages } from './report-outages';
import { reportProblems } from './report-problems';
import { explainDisk, explainShares, explainTopic, ledReplicas, reportTransactions } from './report-replicas';
import { reportVerifiedTopics, reportVerifyStep } from './report-verification';

/** Any client may send a query, and it is parsed on the event loop. The longest group id has half this size. */
const QUERY_SIZE_BYTES_MAX = 65_536;
const EVENTS_DEFAULT = 200;
const EVENTS_MAX = 1_000;
/** Shared equally by the groups of one report; each has at least one. */
const UNREAD_PARTITIONS_MAX = 20_000;
/** What a group and an offset take in a report, including the copies that the console makes. */
const REPORTED_GROUP_BYTES = 1_500;
const REPORTED_OFFSET_BYTES = 150;

type Reporters = {
  readonly [Name in keyof Reports]: (
    query: Reports[Name]['query'],
    context: RequestContext,
  ) => Reports[Name]['report'] | Promise<Reports[Name]['report']>;
};

const seesCluster = ({ permissions }: RequestContext, operation: number = Operation.describe): boolean =>
  permissions.sees(operation, Resource.cluster, CLUSTER_NAME);

const lagOf = ([, , offset, endOffset]: GroupReport['unread'][number]): number => endOffset - offset;

const diskSpace = ({ broker }: RequestContext): Promise<DiskSpace> =>
  delayed((respond) =>
    broker.host.disk.space(
      respond((error, space) => (error === null ? space : { totalBytes: -1, usableBytes: -1 })),
    ),
  );

function reportMemory({ broker }: RequestContext): MemoryReport {
  const report = broker.memory.report();
  const ofConnections = broker.counters
    .reachedConnectionLimits()
    .map((limit) => `New connections wait: ${limit}.`);
  return { ...report, warnings: [...report.warnings, ...ofConnections] };
}

const reporters: Reporters = {
  events: reportEvents,
  problems: reportProblems,
  outages: (_query, context) => reportOutages(context),
  'kept-values': (_query, context) => {
    const isVisible = (name: string) => context.permissions.sees(Operation.describe, Resource.topic, name);
    const topics = allTopics(context).filter(({ name }) => isVisible(name));
    return seesCluster(context) ? keptValues(context.broker.config, topics) : [];
  },
  identity: (_query, { broker, connection }) => ({
    clusterId: broker.metadata.image.clusterId,
    nodeId: broker.nodeId,
    listener: connection.listenerName,
  }),
  'schema-id-floor': (_query, { broker }) => broker.host.idFloors?.schemaId ?? 0,
  clients: ({ topic }, context) => (seesCluster(context) ? reportClients(topic, context) : null),
  status: (_query, context) => (seesCluster(context) ? reportStatus(context) : null),
  memory: (_query, context) => (seesCluster(context) ? reportMemory(context) : null),
  disk: (_query, context) => (seesCluster(context) ? context.broker.diskReport() : null),
  unfit: (_query, context) => (seesCluster(context) ? reportUnfit(context) : []),
  'link-faults': (_query, context) => (seesCluster(context) ? context.broker.linkFaults() : []),
  'stop-check': ({ node }, context) => (seesCluster(context) ? reportStopCheck(Number(node), context) : null),
  strays: (_query, context) => (seesCluster(context) ? reportStrays(context) : []),
  partitions: reportPartitions,
  groups: reportGroups,
  transactions: reportTransactions,
  'verify-topics': reportVerifiedTopics,
  'verify-step': reportVerifyStep,
  'backup-hold': holdCompaction,
  'backup-commits': pauseCommits,
  'backup-batches': reportBatches,
  'backup-metadata': reportMetadata,
  'explain-topic': ({ topic }, context) => explainTopic(topic ?? '', context),
  'explain-shares': ({ group }, context) => explainShares(group ?? '', context),
  'explain-disk': async (_query, context) =>
    seesCluster(context)
      ? explainDisk(await diskSpace(context), context)
      : [`broker ${context.broker.nodeId}: its disk usage needs Describe on the cluster`],
};

/** @param text  JSON: the query with the report's `name`. Returns null if it is not a valid query. */
export async function report(text: Buffer, context: RequestContext): Promise<Buffer | null> {
  const query = queryOf(text);
  if (query === null) return null;
  return Buffer.from(JSON.stringify(await reporters[query.name](query as never, context)));
}

function queryOf(text: Buffer): { readonly name: keyof Reports } | null {
  if (text.length > QUERY_SIZE_BYTES_MAX || text.toString('latin1', 0, 1) !== '{') return null;
  try {
    const { name, kinds, limit, partition, startOffset, endOffset, fromIndex, endIndex, ...names } =
      JSON.parse(text.toString());
    const numbers = { limit, partition, startOffset, endOffset, fromIndex, endIndex };
    const isValid =
      typeof name === 'string' &&
      Object.hasOwn(reporters, name) &&
      (kinds === undefined || (Array.isArray(kinds) && kinds.length <= 100)) &&
      Object.values(numbers).every(
        (value) => value === undefined || (Number.isInteger(value) && value >= 0),
      ) &&
      Object.values(names).every((value) => typeof value === 'string');
    return isValid ? { name, kinds, ...numbers, ...names } : null;
  } catch {
    return null;
  }
}

function reportEvents(query: EventQuery, context: RequestContext): BrokerEvent[] {
  const { clientId, group, kinds, limit = EVENTS_DEFAULT, topic, transaction } = query;
  return context.broker.events
    .all()
    .map((event) => asSeen(event, context))
    .filter(
      (event) =>
        (kinds === undefined || kinds.includes(event.kind)) &&
        (clientId === undefined || event.clientId === clientId) &&
        (topic === undefined || event.topic === topic) &&
        (group === undefined || event.group === group) &&
        (transaction === undefined || event.transaction === transaction) &&
        seesEvent(event, context),
    )
    .slice(0, Math.min(limit, EVENTS_MAX));
}

/** An event about retention, without the settings and the producer that other reports would hide. */
function asSeen(event: BrokerEvent, context: RequestContext): BrokerEvent {
  const { kind, topic } = event;
  if ((kind !== 'retention' && kind !== 'records-deleted') || topic === undefined) return event;
  const { clientId, ...rest } = event;
  const seesClient = seesCluster(context) || context.permissions.sees(Operation.read, Resource.topic, topic);
  return {
    ...(seesClient ? event : rest),
    message: withoutHiddenSettings(event.message, topic, context),
  };
}

function seesEvent(event: BrokerEvent, context: RequestContext): boolean {
  const { connection, permissions } = context;
  const { group, kind, principal, topic, transaction } = event;
  const sees = (type: number, name: string | undefined): boolean =>
    name === undefined || permissions.sees(Operation.describe, type, name);
  if (!sees(Resource.topic, topic) || !sees(Resource.group, group)) return false;
  if (!sees(Resource.transactionalId, transaction)) return false;
  const isOwn = principal === principalText(connection.session.principal);
  switch (kind) {
    // The reason may quote a record or a schema.
    case 'records-rejected':
    case 'schema-rejected':
      return isOwn || permissions.sees(Operation.read, Resource.topic, topic!);
    // Without a topic, the message may name any.
    case 'retention':
      return topic !== undefined || seesCluster(context, Operation.alter);
    // A plain log line may name anything, so it is for those who can change ACLs.
    case 'broker':
      return seesCluster(context, Operation.alter);
    case 'authentication-failed':
    case 'access-denied':
    case 'connection-closed':
    case 'console-change':
      return seesCluster(context);
    default:
      return true;
  }
}

async function reportStatus(context: RequestContext): Promise<StatusReport> {
  const { totalBytes, usableBytes } = await diskSpace(context);
  const { bottlenecks, counters, partitions, startedAtMs } = context.broker;
  const traffic = new PartitionTraffic();
  traffic.add(counters.deletedTraffic);
  let logBytes = 0;
  for (const partition of partitions.all()) {
    traffic.add(partition.traffic);
    logBytes += partition.sizeBytes;
  }
  const { bytesIn, bytesOut, messagesIn: recordsIn } = traffic;
  const requests = counters.requests.reduce((sum, count) => sum + count, 0);
  return {
    version,
    startedAtMs,
    connections: counters.connectionsOpened - counters.connectionsClosed,
    logBytes,
    diskTotalBytes: totalBytes,
    diskFreeBytes: usableBytes,
    totals: { bytesIn, bytesOut, recordsIn, requests },
    ...(bottlenecks.messages.length > 0 && { bottlenecks: bottlenecks.messages }),
  };
}

function reportUnfit({ broker }: RequestContext): Reports['unfit']['report'] {
  return [...broker.metadata.image.nodes.keys()].flatMap((id) => {
    const reason = broker.fitness.reasonOf(id);
    return reason === null ? [] : { id, reason, message: unfitMessage(id, reason) };
  });
}

function reportStopCheck(
  nodeId: number,
  { broker }: RequestContext,
): Promise<Reports['stop-check']['report']> {
  const nodeIds = [...broker.metadata.image.nodes.keys()].sort((left, right) => left - right);
  return delayed((respond) =>
    broker.stopCheck.check(
      nodeId,
      respond((obstacles) => ({ nodeIds, obstacles })),
    ),
  );
}

function reportStrays({ broker, permissions }: RequestContext): Reports['strays']['report'] {
  return [...broker.counters.strayLogs].filter(
    ({ topic }) => topic === null || permissions.sees(Operation.describe, Resource.topic, topic),
  );
}

function reportPartitions({ topic }: { topic?: string }, context: RequestContext): PartitionReport[] {
  return ledReplicas(topic, context).map((replica) => {
    const report: PartitionReport = [
      replica.topicName,
      replica.index,
      replica.startOffset,
      replica.highWatermark,
      replica.lastStableOffset,
      replica.sizeBytes,
      replica.log.segments.findLast(({ maxTimestamp }) => maxTimestamp >= 0)?.maxTimestamp ?? -1,
    ];
    if (replica.membership.servesDamaged) report.push(replica.log.endOffset);
    return report;
  });
}

function* activeFirst(groups: RequestContext['broker']['groups']): Generator<GroupView> {
  for (const view of groups.views()) if (view.memberCount > 0) yield view;
  for (const view of groups.views()) if (view.memberCount === 0) yield view;
}

function reportGroups(query: { topic?: string }, context: RequestContext): Promise<GroupReport[]> {
  const { broker, permissions } = context;
  const reports: GroupReport[] = [];
  const positions: { report: GroupReport; topic: string; partition: number; offset: number; at: number }[] =
    [];
  const partitions: [topicId: string, index: number][] = [];
  const known = new Map<string, number>();
  let leftBytes = broker.memory.table('max.request.memory.bytes').bytes;
  let omittedGroups = 0;
  for (const view of activeFirst(broker.groups)) {
    if (!permissions.sees(Operation.describe, Resource.group, view.groupId)) continue;
    if (leftBytes < 0) {
      reports.at(-1)!.omittedGroups = ++omittedGroups;
      continue;
    }
    const { groupId: group, lastTimeout, memberCount: members, offsets, state, type } = view;
    const topics = [...offsets.keys()].filter(
      (topic) =>
        (query.topic ?? topic) === topic && permissions.sees(Operation.describe, Resource.topic, topic),
    );
    // The offsets of a share group are elsewhere.
    if (query.topic !== undefined && topics.length === 0 && type !== 'share') continue;
    const report: GroupReport = {
      group,
      type,
      state,
      members,
      topics,
      lag: null,
      unread: [],
      hasMoreUnread: false,
    };
    reports.push(report);
    for (const topic of view.subscribedTopics) {
      const all = (query.topic ?? topic) === topic ? findVisibleTopic(context, topic)?.partitions : undefined;
      const isUncommitted = (index: number): boolean => (offsets.get(topic)?.get(index)?.offset ?? -1) < 0;
      const indexes = (all ?? []).map(({ index }) => index).filter(isUncommitted);
      if (indexes.length === 0 || type === 'share') continue;
      report.uncommitted ??= [];
      report.uncommitted.push([topic, indexes]);
      leftBytes -= REPORTED_OFFSET_BYTES * indexes.length;
    }
    if (lastTimeout !== null) {
      const visible = lastTimeout.topics.filter((topic) => findVisibleTopic(context, topic) !== undefined);
      report.lastTimeout = { ...lastTimeout, topics: visible };
      leftBytes -= REPORTED_OFFSET_BYTES * visible.length;
    }
    leftBytes -= REPORTED_GROUP_BYTES + 4 * group.length;
    for (const topic of topics) {
      const id = findVisibleTopic(context, topic)?.id;
      if (id === undefined) continue;
      leftBytes -= REPORTED_OFFSET_BYTES * offsets.get(topic)!.size;
      for (const [partition, { offset }] of offsets.get(topic)!) {
        const key = `${id} ${partition}`;
        if (!known.has(key)) known.set(key, partitions.push([id, partition]) - 1);
        if (offset >= 0) positions.push({ report, topic, partition, offset, at: known.get(key)! });
      }
    }
  }
  const withLags = (ends: readonly number[]): GroupReport[] => {
    for (const { at, offset, partition, report, topic } of positions) {
      const end = ends[at]!;
      report.hasMoreUnread ||= end < 0;
      if (end < 0) continue;
      report.lag = (report.lag ?? 0) + Math.max(0, end - offset);
      if (end > offset) report.unread.push([topic, partition, offset, end]);
    }
    const unreadMax = Math.ceil(UNREAD_PARTITIONS_MAX / reports.length);
    for (const report of reports) {
      report.unread.sort((left, right) => lagOf(right) - lagOf(left));
      if (report.unread.splice(unreadMax).length > 0) report.hasMoreUnread = true;
    }
    return reports;
  };
  return delayed((respond) => broker.endOffsets(partitions, respond(withLags)));
}
