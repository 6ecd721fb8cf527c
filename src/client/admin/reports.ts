/** Requests reports from all brokers of a Pyralog cluster: what each one alone knows. */
import { DescribeClusterRequest, DescribeClusterResponse } from '../../../protocol';
import type { BrokerEvent } from '../../telemetry/events';
import { isNote, type Problem, type ProblemQuery, worstFirst } from '../../telemetry/problem';
import type { EventQuery, Reports } from '../../telemetry/reports';
import type { Cluster } from '../cluster';
import type { ClientConnection } from '../connection';
import { BrokerConnectionError } from '../errors';

const exchange = { request: DescribeClusterRequest, response: DescribeClusterResponse };

/** A view must not wait long for a broker that hangs. */
const REPORT_TIMEOUT_MS = 3_000;

export interface Gathered<Report> {
  /** By node id. */
  readonly reports: ReadonlyMap<number, Report>;
  /** Brokers that did not respond, or do not know this report. */
  readonly missingBrokers: number[];
}

/** undefined if the broker does not know this report. @throws BrokerConnectionError */
export async function sendReportQuery<Name extends keyof Reports>(
  connection: ClientConnection,
  name: Name,
  query: Reports[Name]['query'],
  waitMs = 0,
): Promise<Reports[Name]['report'] | undefined> {
  const reportQuery = Buffer.from(JSON.stringify({ ...query, name }));
  const { report } = await connection.send(
    exchange,
    { includeClusterAuthorizedOperations: false, reportQuery },
    waitMs,
  );
  return report ? JSON.parse(report.toString()) : undefined;
}

/**
 * undefined if the broker does not respond, or does not know this report.
 *
 * @param nodeId  null: the broker that `Cluster.any` returns.
 */
export async function requestReport<Name extends keyof Reports>(
  cluster: Cluster,
  nodeId: number | null,
  name: Name,
  query: Reports[Name]['query'],
): Promise<Reports[Name]['report'] | undefined> {
  try {
    const connection = await (nodeId === null ? cluster.any() : cluster.broker(nodeId));
    return await sendReportQuery(connection, name, query);
  } catch (error) {
    if (error instanceof BrokerConnectionError) return undefined;
    throw error;
  }
}

export async function gatherReports<Name extends keyof Reports>(
  cluster: Cluster,
  name: Name,
  query: Reports[Name]['query'],
): Promise<Gathered<Reports[Name]['report']>> {
  const nodeIds = (await cluster.describe([])).brokers
    .map(({ id }) => id)
    .sort((left, right) => left - right);
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<undefined>((resolve) => {
    // A single broker has no others whose reports would wait for it.
    if (nodeIds.length > 1) timer = setTimeout(resolve, REPORT_TIMEOUT_MS, undefined);
  });
  const all = await Promise.all(
    nodeIds.map((nodeId) => Promise.race([requestReport(cluster, nodeId, name, query), timeout])),
  ).finally(() => clearTimeout(timer));
  return {
    reports: new Map(
      nodeIds.flatMap((nodeId, at) =>
        all[at] === undefined ? [] : [[nodeId, all[at] as Reports[Name]['report']]],
      ),
    ),
    missingBrokers: nodeIds.filter((_, at) => all[at] === undefined),
  };
}

/** The lists of all brokers as one. */
export const joined = <T>({ reports }: Gathered<readonly T[] | null>): T[] =>
  [...reports.values()].flatMap((report) => report ?? []);

/** The warnings of all brokers whose disk or CPU quota slows clients down. */
export const bottleneckMessages = ({ reports }: Gathered<Reports['status']['report']>): string[] =>
  [...reports].flatMap(([nodeId, status]) =>
    (status?.bottlenecks ?? []).map((message) => `Broker ${nodeId}: ${message}`),
  );

/** A broker that is down counts as missing even after the metadata has ceased to list it: its events are lost. */
export async function gatherEventReports(
  cluster: Cluster,
  query: Reports['events']['query'],
): Promise<Gathered<Reports['events']['report']>> {
  const { missingBrokers, reports } = await gatherReports(cluster, 'events', query);
  // Only Pyralog reports events, and an old Kafka cannot list fenced brokers.
  const registered = reports.size > 0 ? (await cluster.endpoints(true)).brokers : [];
  const silent = registered.map(({ id }) => id).filter((id) => !reports.has(id));
  return {
    reports,
    missingBrokers: [...new Set([...missingBrokers, ...silent])].sort((left, right) => left - right),
  };
}

/** Newest first. */
export async function gatherEvents(
  cluster: Cluster,
  query: EventQuery & { limit: number },
): Promise<{ events: BrokerEvent[]; missingBrokers: number[] }> {
  const gathered = await gatherEventReports(cluster, query);
  const events = joined(gathered).sort((left, right) => right.atMs - left.atMs);
  return { events: events.slice(0, query.limit), missingBrokers: gathered.missingBrokers };
}

/**
 * Worst first, and only what the client's principal may see. `missingBrokers` did not respond at their advertised
 * address.
 *
 * @throws BrokerConnectionError
 */
export async function gatherProblems(
  cluster: Cluster,
  query: ProblemQuery = {},
): Promise<{ problems: Problem[]; notes: Problem[]; missingBrokers: number[] }> {
  const gathered = await gatherReports(cluster, 'problems', query);
  const { missingBrokers } = gathered;
  // The bootstrap server responds even if its advertised address is wrong.
  const ofBootstrap = missingBrokers.length > 0 ? await requestReport(cluster, null, 'problems', query) : [];
  const missed = (ofBootstrap ?? []).filter(({ nodeIds }) => missingBrokers.includes(nodeIds[0]!));
  const all = worstFirst([...joined(gathered), ...missed]);
  return { problems: all.filter((one) => !isNote(one)), notes: all.filter(isNote), missingBrokers };
}
