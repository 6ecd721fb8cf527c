/** Finds the connectors that a MySQL or MariaDB server takes for one replica. It disconnects each when the other connects. */
import { canonicalHost } from '../../base/loopback';
import { visibleName } from '../../text/printable';
import type { Connector } from '../cdc/connect-state';
import { snapshotModeOf, sourceClassOf } from '../cdc/source-classes';
import type { Check } from './check';

/** null if it reads no binary log. In another Connect cluster, the same host name or variable may mean another server. */
function replicaOf({ config, state, statusTopic }: Connector): string | null {
  if (config === null || !sourceClassOf(config)?.isReplica) return null;
  if (state === 'STOPPED' || snapshotModeOf(config) === 'initial_only') return null;
  const [host, port, id] = ['hostname', 'port', 'server.id'].map((key) => config[`database.${key}`]?.trim());
  return host && id ? JSON.stringify([statusTopic, canonicalHost(host), port || '3306', id]) : null;
}

export function checkServerIds({ found }: Check, connectors: readonly Connector[]): void {
  for (const [replica, [first, ...others]] of Map.groupBy(connectors, replicaOf))
    for (const { name } of replica === null ? [] : others)
      found({
        code: 'duplicate-server-id',
        severity: 'error',
        subject: { type: 'connector', name },
        cause: `The connector has the same database.server.id as connector ${visibleName(first!.name)}, on the same server. The server disconnects one of them whenever the other connects.`,
        remedy:
          'In its file, set database.server.id to a number that no other connector or replica has, and apply it with pyralog connector apply. Then restart the other connector. Both keep their positions.',
      });
}
