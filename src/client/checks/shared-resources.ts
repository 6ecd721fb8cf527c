/** Finds the connectors that share something on their database server which each needs for itself. */
import { visibleName } from '../../text/printable';
import type { Connector } from '../cdc/connect-state';
import { resourceOf } from '../cdc/source-classes';
import type { Check } from './check';

const FINDINGS = {
  'database.server.id': {
    code: 'duplicate-server-id',
    effect: 'The server disconnects one of them whenever the other connects.',
    remedy:
      'In its file, set database.server.id to a number that no other connector or replica has, and apply it with pyralog connector apply. Then restart the other connector. Both keep their positions.',
  },
  'slot.name': {
    code: 'duplicate-slot',
    effect: 'Only one of them can read that replication slot, and it discards the changes of the other.',
    remedy:
      'Stop the newer of the two first. In its file, set slot.name to a name that no other connector has, and apply it with pyralog connector apply. Either connector may have missed changes, so then take a new snapshot of each into new topics, as docs/operate/cdc-restore.md describes. A connector that reads an outbox must take no snapshot, and its missed events are lost.',
  },
} as const;

export function checkSharedResources({ found }: Check, connectors: readonly Connector[]): void {
  const firstNames = new Map<string, string>();
  for (const { config, name, state, statusTopic } of connectors) {
    const resource = resourceOf(config, state);
    if (resource === null) continue;
    // In another Connect cluster, the same host name or variable may mean another server.
    const firstName = firstNames.getOrInsert(`${statusTopic} ${resource.id}`, name);
    if (firstName === name) continue;
    const { code, effect, remedy } = FINDINGS[resource.key];
    const cause = `The connector has the same ${resource.key} as connector ${visibleName(firstName)}, on the same server. ${effect}`;
    found({ code, severity: 'error', subject: { type: 'connector', name }, cause, remedy });
  }
}
