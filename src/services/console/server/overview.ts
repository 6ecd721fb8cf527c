/** The cluster as a whole: its brokers, its clients, and what is wrong now. */

import {
  bottleneckMessages,
  type Gathered,
  gatherEvents,
  gatherProblems,
  gatherReports,
  joined,
} from '../../../client/admin/reports';
import { describeWorkers } from '../../../client/cdc/connectors';
import { SCHEMAS_TOPIC_NAME } from '../../../metadata/schemas-topic';
import { mergeClients } from '../../../telemetry/merge-clients';
import { problemHeading, withoutRepeats } from '../../../telemetry/problem';
import type { GroupReport, Reports } from '../../../telemetry/reports';
import { type FitnessView, unfitMessage } from '../../../telemetry/unfit-reasons';
import { counted } from '../../../text/counted';
import type { BrokerSummary, Calls, Overview, Problem } from './api';
import { connectorProblems } from './connectors';
import { advertisedAddress, type Context, clientListenerOf, seesCluster, seesTopic } from './context';
import { ConsoleError, unlessExpected } from './errors';
import { groupSummaries } from './group-list';
import type { Input } from './input';
import { openTransactions } from './transactions';

const RECENT_MS = 5 * 60_000;
const SIZE_CAP_WARNING_MS = 24 * 3_600_000;
const BEHIND_MS_MIN = 3_600_000;
const REBALANCES_MIN = 5;
const FREE_SHARE_MIN = 0.05;
/** For each list. */
const LISTED_MAX = 50;

export async function listClients(_input: Input, context: Context): Promise<Calls['clients']['response']> {
  if (!seesCluster(context))
    throw new ConsoleError('forbidden', `${context.principal} has no Describe permission on the cluster`);
  const gathered = await gatherReports(context.cluster, 'clients', {});
  const clients = mergeClients(joined(gathered)).sort((left, right) =>
    left.clientId < right.clientId ? -1 : 1,
  );
  return { clients, missingBrokers: gathered.missingBrokers };
}

export async function overview(_input: Input, context: Context): Promise<Overview> {
  const { broker, cluster, nowMs, samples } = context;
  const { config, fitness, host, metadata } = broker.services;
  await context.memory.reserveListing('groups', 'topics');
  const [statuses, groupReports, memory] = await Promise.all([
    gatherReports(cluster, 'status', {}),
    gatherReports(cluster, 'groups', {}),
    gatherReports(cluster, 'memory', {}),
  ]);
  const listener = clientListenerOf(context);
  const brokers = new Map<number, BrokerSummary>();
  for (const { id: nodeId, isFenced, rack } of [...metadata.image.brokers.values()].sort(
    (left, right) => left.id - right.id,
  )) {
    const isHeard = broker.peers?.peer(nodeId)?.isHeard === true || fitness.isReachedByPeer(nodeId);
    const isUp = nodeId === broker.nodeId || (!isFenced && isHeard);
    const status = statuses.reports.get(nodeId) ?? null;
    brokers.set(nodeId, {
      nodeId,
      address: advertisedAddress(context, nodeId, listener),
      rack,
      isUp,
      isController: nodeId === metadata.controllerId,
      leaders: 0,
      replicas: 0,
      status,
      memory: memory.reports.get(nodeId) ?? null,
    });
  }
  const topics = [...metadata.image.topicsByName.values()].filter(({ name }) => seesTopic(context, name));
  const moves: Overview['moves'] = [];
  for (const { id, name: topic, partitions } of topics) {
    if (context.isSliceOver()) await context.pause();
    for (const { index: partition, replicas, transition } of partitions) {
      const { leaderId } = metadata.leadership(id, partition);
      for (const holder of replicas.flatMap((nodeId) => brokers.get(nodeId) ?? [])) {
        holder.replicas++;
        if (holder.nodeId === leaderId) holder.leaders++;
      }
      const [adding, removing] = [[...(transition?.adding ?? [])], [...(transition?.removing ?? [])]];
      if (adding.length + removing.length > 0 && moves.length < LISTED_MAX && seesCluster(context))
        moves.push({ topic, partition, replicas: [...replicas], adding, removing });
    }
  }
  const own = topics.filter(({ isInternal, name }) => !isInternal && name !== SCHEMAS_TOPIC_NAME);
  const groups = joined(groupReports);
  const omittedGroups = groups.reduce((sum, group) => sum + (group.omittedGroups ?? 0), 0);
  const { problems: transactionProblems, transactions } = await openTransactions(
    [...statuses.reports.keys()],
    context,
  );
  const { apis } = broker as {
    readonly apis?: Partial<Record<'registry' | 'rest', { readonly port: number }>>;
  };
  const problems = [
    ...brokerProblems([...brokers.values()], seesCluster(context) ? fitness : null),
    ...(seesCluster(context) ? await partitionProblems(context) : []),
    ...memoryProblems(memory, omittedGroups),
    ...bottleneckMessages(statuses).map((message): Problem => ({ level: 'warn', message })),
    ...transactionProblems,
    ...(await connectorProblems(context)),
    ...(await sizeCapProblems(context)),
    ...(await lagProblems(groups, context)),
    ...(await clientProblems(groups, context)),
    ...(await httpLoginProblems(context)),
    ...(await rebalanceProblems(groups, context)),
  ];
  return {
    clusterId: broker.clusterId,
    connect: {
      listeners: (seesCluster(context) ? broker.listeners : [listener]).map((one) => ({
        name: one.name,
        address: advertisedAddress(context, broker.nodeId, one),
        protocol: config.listeners.find(({ name }) => name === one.name)?.securityProtocol ?? '',
      })),
      registry: apis?.registry?.port ?? null,
      rest: apis?.rest?.port ?? null,
    },
    topics: own.length,
    partitions: own.reduce((sum, { partitions }) => sum + partitions.length, 0),
    groups: groups.length + omittedGroups,
    brokers: [...brokers.values()],
    problems: problems.sort((left, right) => left.level.localeCompare(right.level)).slice(0, LISTED_MAX),
    moves,
    transactions,
    throughput: seesCluster(context)
      ? samples.throughput(nowMs, host.monotonic.nowMs(), statuses.reports)
      : null,
    missingBrokers: statuses.missingBrokers,
  };
}

const brokerProblems = (brokers: readonly BrokerSummary[], fitness: FitnessView | null): Problem[] =>
  brokers.flatMap(({ isUp, nodeId, status }): Problem[] => {
    const reason = fitness?.reasonOf(nodeId);
    if (reason) return [{ level: 'error', message: `${unfitMessage(nodeId, reason)}.` }];
    if (!isUp) return [{ level: 'error', message: `Broker ${nodeId} is down.` }];
    if (
      status === null ||
      status.diskTotalBytes <= 0 ||
      status.diskFreeBytes >= FREE_SHARE_MIN * status.diskTotalBytes
    )
      return [];
    return [
      {
        level: 'warn',
        message: `The disk of broker ${nodeId} has only ${Math.round(status.diskFreeBytes / 1e6)} MB free.`,
      },
    ];
  });

function memoryProblems(
  { reports }: Gathered<Reports['memory']['report']>,
  omittedGroups: number,
): Problem[] {
  const messages = [...reports].flatMap(([nodeId, report]) =>
    (report?.warnings ?? []).map((warning) => `Broker ${nodeId}: ${warning}`),
  );
  if (omittedGroups > 0)
    messages.push(
      `The list of groups omits ${counted(omittedGroups, 'group')} to fit into max.request.memory.bytes.`,
    );
  return messages.map((message) => ({ level: 'warn', message }));
}

async function partitionProblems(context: Context): Promise<Problem[]> {
  const { availability } = context.broker.services;
  await new Promise<void>((resolve) => availability.refresh(resolve));
  const found = new Map<string, { topic: string; message: string; effect: string; count: number }>();
  for (const problem of availability.problems()) {
    if (context.isSliceOver()) await context.pause();
    // One replica is a choice, not a fault.
    if (problem === null || problem.reason === 'one-replica' || !seesTopic(context, problem.topic)) continue;
    const key = `${problem.topic} ${problem.message}`;
    found.set(key, { ...problem, count: (found.get(key)?.count ?? 0) + 1 });
  }
  return [...found.values()].map(({ count, effect, message, topic }) => ({
    level: effect === 'no-writes' ? 'error' : 'warn',
    message: `${counted(count, 'partition')} of ${topic}: ${message}.`,
    topic,
  }));
}

/** Groups without members are left out, because no consumer waits for them. */
async function lagProblems(reports: readonly GroupReport[], context: Context): Promise<Problem[]> {
  if (!reports.some(({ lag, members }) => members > 0 && lag)) return [];
  const { groups } = await groupSummaries(context, { hasMembers: true });
  return groups
    .filter(({ lagMs }) => lagMs !== null && lagMs >= BEHIND_MS_MIN)
    .map(({ group, lagMs }) => {
      const hours = Math.floor(lagMs! / 3_600_000);
      const age = hours < 48 ? counted(hours, 'hour') : counted(Math.floor(hours / 24), 'day');
      return { level: 'warn', message: `Group ${group} is more than ${age} behind.`, group };
    });
}

/** The other topics that the cap shortens are no problem, and appear only among the events. */
async function sizeCapProblems({ cluster, nowMs }: Context): Promise<Problem[]> {
  const { events } = await gatherEvents(cluster, { kinds: ['size-cap'], limit: 1_000 });
  const recent = events.filter(({ atMs, level }) => level === 'warn' && nowMs - atMs < SIZE_CAP_WARNING_MS);
  return [...new Set(recent.map(({ topic }) => topic!))].map((topic) => ({
    level: 'warn',
    message: `log.total.retention.bytes has deleted records of ${topic}, although its retention is unlimited.`,
    topic,
  }));
}

/** The list of `pyralog explain`. A topic or group that does not exist gets no link. */
async function clientProblems(groups: readonly GroupReport[], context: Context): Promise<Problem[]> {
  const { topicsByName } = context.broker.services.metadata.image;
  const { problems } = await gatherProblems(context.cluster);
  return withoutRepeats(problems)
    .slice(0, LISTED_MAX)
    .map((problem) => {
      const { cause, clientId, count, group, lastAtMs, remedy, severity, topic, transaction } = problem;
      const heading = problemHeading(problem);
      return {
        level: severity === 'error' ? 'error' : 'warn',
        message: `${heading}: ${cause} ${remedy}`,
        ...(topic !== undefined && topicsByName.has(topic) && { topic }),
        ...(group !== undefined && groups.some((report) => report.group === group) && { group }),
        ...(transaction !== undefined && { transaction }),
        ...(clientId !== null && { clientId }),
        details: { heading, cause, remedy, count, lastAtMs },
      };
    });
}

/** The latest failed login on an HTTP port. Those of Kafka clients are in the list of `pyralog explain`. */
async function httpLoginProblems({ cluster, nowMs }: Context): Promise<Problem[]> {
  const { events } = await gatherEvents(cluster, { kinds: ['authentication-failed'], limit: 1_000 });
  const latest = events.find(({ cause }) => cause?.type === 'http-login');
  return latest === undefined || nowMs - latest.atMs > RECENT_MS
    ? []
    : [{ level: 'warn', message: latest.message }];
}

async function rebalanceProblems(
  groups: readonly GroupReport[],
  { cluster, nowMs }: Context,
): Promise<Problem[]> {
  const { events } = await gatherEvents(cluster, { kinds: ['rebalance'], limit: 1_000 });
  const rebalances = new Map<string, number>();
  // Outside the classic protocol, every member that joins raises the epoch, so that is not reported.
  const limits = new Map(
    groups
      .filter(({ members }) => members > 0)
      .map(({ group, members, type }) => [group, REBALANCES_MIN + (type === 'classic' ? 0 : members)]),
  );
  for (const { atMs, group = '' } of events)
    if (nowMs - atMs <= RECENT_MS) rebalances.set(group, (rebalances.get(group) ?? 0) + 1);
  const unstable = [...rebalances].filter(
    ([group, count]) => count >= (limits.get(group) ?? Number.POSITIVE_INFINITY),
  );
  const problems: Problem[] = [];
  for (const [group, count] of unstable.slice(0, LISTED_MAX)) {
    // Connect's workers rebalance whenever a connector is created, changed or deleted.
    if (await describeWorkers(cluster, group).catch(unlessExpected)) continue;
    problems.push({
      level: 'warn',
      message: `Group ${group} has rebalanced ${count} times in five minutes.`,
      group,
    });
  }
  return problems;
}
