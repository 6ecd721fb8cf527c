/** Suspends compaction on all brokers: see `CompactionHolds`. */
import { gatherReports } from '../../client/admin/reports';
import { type Cluster, pause } from '../../client/cluster';
import { RescueError } from '../../data-dir/errors';
import { newRunId } from '../../data-dir/staging';
import type { HoldReport } from '../../telemetry/reports';

const RENEWAL_MS = 10_000;
const RETRY_MS = 200;

/** See `SavedBackup.rewinds`. */
export const rewindsOfBrokers = (brokers: readonly HoldReport[]): number[] =>
  brokers.flatMap(({ floors }) => floors.producerId || []);

/** @throws RescueError  if a broker may have compacted a log while `work` ran */
export async function withoutCompaction<T>(
  cluster: Cluster,
  work: (brokers: readonly HoldReport[]) => Promise<T>,
): Promise<T> {
  const id = newRunId();
  const send = (action: 'begin' | 'renew' | 'end') => gatherReports(cluster, 'backup-hold', { action, id });
  const deadlineMs = performance.now() + cluster.timeoutMs;
  let begun = await send('begin');
  // A broker that has just failed is listed until the controller fences it.
  while (begun.missingBrokers.length > 0 && performance.now() < deadlineMs) {
    await pause(RETRY_MS);
    begun = await send('begin');
  }
  // A hold that could not be renewed is noticed at the end.
  const timer = setInterval(() => send('renew').catch(() => {}), RENEWAL_MS);
  try {
    if (begun.missingBrokers.length > 0) {
      throw new RescueError(
        `Broker ${begun.missingBrokers.join(', ')} does not respond, or is not a Pyralog release that can back up a cluster`,
      );
    }
    const brokers = [...begun.reports.values()].filter((report) => report !== null);
    if (brokers.length < begun.reports.size)
      throw new RescueError('The backup of a cluster needs ClusterAction on the cluster');
    if (!brokers.every(({ isHeld }) => isHeld))
      throw new RescueError('Too many backups of this cluster are running: try again in a minute');
    const result = await work(brokers);
    for (const [nodeId, report] of (await cluster.retrying(() => send('renew'))).reports) {
      if (report?.isHeld) continue;
      throw new RescueError(
        `Broker ${nodeId} restarted or was unreachable during the backup, and may have compacted records that belong in it. Run the backup again`,
      );
    }
    return result;
  } finally {
    clearInterval(timer);
    await send('end').catch(() => {});
  }
}
