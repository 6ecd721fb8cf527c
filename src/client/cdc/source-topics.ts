/** Protects the topics of source connectors. One that runs creates a deleted topic again, with only the later changes. */
import { visibleName } from '../../text/printable';
import type { Cluster } from '../cluster';
import { writesChangesTo } from './connector-topics';
import { type ConnectOptions, listWorkers, readConnect } from './connectors';

/** Why these topics should not be deleted; null if no connector that the client can see writes to them. */
export async function deletionRefusalOf(
  cluster: Cluster,
  topics: readonly string[],
  options: ConnectOptions,
): Promise<string | null> {
  await options.beforeListing?.();
  // Without a worker no connector runs, and no topic needs to be read to find out whether it is one of Connect's.
  if (!(await listWorkers(cluster))?.length) return null;
  for (const connector of (await readConnect(cluster, options)).connectors) {
    if (connector.kind !== 'source' || !['RUNNING', 'PAUSED'].includes(connector.state)) continue;
    const topic = topics.find((one) => connector.topics.includes(one) && writesChangesTo(connector, one));
    if (topic !== undefined)
      return `Connector ${visibleName(connector.name)} writes to topic ${topic}, and would create it again without its earlier records. Nothing was deleted. To rebuild the topic, take a new snapshot into new topics, as docs/operate/cdc-restore.md describes. To delete it all the same, run \`pyralog topic delete\` with --accept-loss.`;
  }
  return null;
}
