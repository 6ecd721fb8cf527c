/** Why the epoch of a consumer, share or streams group rises. */
import { logEvent } from '../../../telemetry/events';
import type { GroupContext } from '../context';

export const TOPICS_CHANGED = 'a subscribed topic was created, deleted or got more partitions';
export const DATA_REWOUND = 'the data has gone back in time';

/** Call it before the record of the new epoch is replayed. */
export function logRebalance(
  { logger }: GroupContext,
  { epoch, groupId }: { readonly epoch: number; readonly groupId: string },
  cause: string,
): void {
  logEvent(
    logger,
    'debug',
    { kind: 'rebalance', group: groupId, epoch },
    `Group ${groupId} rebalances after epoch ${epoch}: ${cause}.`,
  );
}
