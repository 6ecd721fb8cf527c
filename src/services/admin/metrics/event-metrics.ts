/** The events about which the console's overview warns. */
import type { EventKind, EventLog } from '../../../telemetry/events';
import type { Family } from './exposition';

const KINDS: readonly EventKind[] = [
  'records-rejected',
  'schema-rejected',
  'authentication-failed',
  'size-cap',
];
const RECENT_MS = 5 * 60_000;

export function* eventFamilies(logs: readonly EventLog[], nowMs: number): Generator<Family> {
  yield {
    name: 'pyralog_warnings_total',
    help: `Warnings that the broker has recorded, by kind: ${KINDS.join(', ')}`,
    type: 'counter',
    samples: KINDS.map((kind) => ({
      labels: { kind },
      value: logs.reduce((sum, { warningCounts }) => sum + (warningCounts.get(kind) ?? 0), 0),
    })),
  };
  const rebalances = new Map<string, number>();
  for (const { atMs, group = '', kind } of logs.flatMap((log) => log.all()))
    if (kind === 'rebalance' && nowMs - atMs <= RECENT_MS)
      rebalances.set(group, (rebalances.get(group) ?? 0) + 1);
  yield {
    name: 'pyralog_consumergroup_recent_rebalances',
    help: 'Rebalances in the last five minutes, for the groups that had any',
    type: 'gauge',
    samples: Array.from(rebalances, ([consumergroup, value]) => ({ labels: { consumergroup }, value })),
  };
}
