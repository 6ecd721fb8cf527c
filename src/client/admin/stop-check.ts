/** Requests the check of `pyralog cluster can-stop`. */
import type { Reports } from '../../telemetry/reports';
import type { Cluster } from '../cluster';
import { BrokerConnectionError } from '../errors';
import { sendReportQuery } from './reports';

export type StopReport = NonNullable<Reports['stop-check']['report']>;

/** The broker waits for the other nodes, some of which may hang. */
const CHECK_MS_MAX = 8_000;

/** null without Describe on the cluster; undefined if no broker knows the check. @throws BrokerConnectionError */
export async function requestStopCheck(
  cluster: Cluster,
  nodeId: number,
): Promise<StopReport | null | undefined> {
  const ids = (await cluster.describe([])).brokers.map(({ id }) => id);
  // The node itself comes last, because a fault may be the reason for stopping it.
  ids.sort((left, right) => Number(left === nodeId) - Number(right === nodeId));
  let failure: BrokerConnectionError | undefined;
  for (const id of ids) {
    try {
      const report = await sendReportQuery(
        await cluster.broker(id),
        'stop-check',
        { node: String(nodeId) },
        CHECK_MS_MAX,
      );
      if (report !== undefined) return report;
    } catch (error) {
      if (!(error instanceof BrokerConnectionError)) throw error;
      failure = error;
    }
  }
  if (failure !== undefined) throw failure;
  return undefined;
}
