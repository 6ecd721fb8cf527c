/** Requests reports from all brokers of a Pyralog cluster: what each one alone knows. */
import { DescribeClusterRequest, DescribeClusterResponse } from '../../protocol';
import type { BrokerEvent } from '../telemetry/events';
import type { EventQuery, Reports } from '../telemetry/reports';
import type { Cluster } from './cluster';
import { BrokerConnectionError } from './errors';

const exchange = { request: DescribeClusterRequest, response: DescribeClusterResponse };

/** A view must not wait long for a broker that hangs. */
const REPORT_TIMEOUT_MS = 3_000;

export interface Gathered<Report> {
  /** By node id. */
  readonly reports: ReadonlyMap<number, Report>;
  /** Brokers that did not respond, or do not know this report. */
  readonly missingBrokers: number[];
}

export async function gatherReports<Name extends keyof Reports>(
  cluster: Cluster,
  name: Name,
  query: Reports[Name]['query'],
): Promise<Gathered<Reports[Name]['report']>> {
  const reportQuery = Buffer.from(JSON.stringify({ ...query, name }));
  const request = async (nodeId: number): Promise<Buffer | null> => {
    try {
      const connection = await cluster.broker(nodeId);
      return (await connection.send(exchange, { includeClusterAuthorizedOperations: false, reportQuery }))
        .report;
    } catch (error) {
      if (error instanceof BrokerConnectionError) return null;
      throw error;
    }
  };
  const nodeIds = (await cluster.describe([])).brokers
    .map(({ id }) => id)
    .sort((left, right) => left - right);
  let timer: NodeJS.Timeout | undefined;
  const timeout = new Promise<null>((resolve) => {
    // A single broker has no others whose reports would wait for it.
    if (nodeIds.length > 1) timer = setTimeout(resolve, REPORT_TIMEOUT_MS, null);
  });
  const texts = await Promise.all(nodeIds.map((nodeId) => Promise.race([request(nodeId), timeout]))).finally(
    () => clearTimeout(timer),
  );
  return {
    reports: new Map(
      nodeIds.flatMap((nodeId, at) => (texts[at] ? [[nodeId, JSON.parse(`${texts[at]}`)]] : [])),
    ),
    missingBrokers: nodeIds.filter((_, at) => !texts[at]),
  };
}

/** The lists of all brokers as one. */
export const joined = <T>({ reports }: Gathered<readonly T[] | null>): T[] =>
  [...reports.values()].flatMap((report) => report ?? []);

/** Newest first. */
export async function gatherEvents(
  cluster: Cluster,
  query: EventQuery & { limit: number },
): Promise<{ events: BrokerEvent[]; missingBrokers: number[] }> {
  const gathered = await gatherReports(cluster, 'events', query);
  const events = joined(gathered).sort((left, right) => right.atMs - left.atMs);
  return { events: events.slice(0, query.limit), missingBrokers: gathered.missingBrokers };
}
