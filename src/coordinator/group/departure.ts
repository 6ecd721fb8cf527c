import { type Departure, departureReason, type LastTimeout } from '../../telemetry/causes';
import { type EventLevel, type EventLogger, logEvent } from '../../telemetry/events';
import type { GroupContext } from './context';
import type { Group } from './group';

const TOPICS_MAX = 5;

/** Call it before the member is removed; null if others remain. The names are the metadata's own, and hold on to no request. */
export function lastTimeoutOf(
  context: GroupContext,
  { memberCount, subscribedTopics }: Pick<Group, 'memberCount' | 'subscribedTopics'>,
  { missed, timeoutMs }: Departure,
): LastTimeout | null {
  if (memberCount > 1) return null;
  const names = subscribedTopics?.values().flatMap((name) => {
    const topic = context.image().topicsByName.get(name);
    return topic === undefined ? [] : [topic.name];
  });
  return {
    atMs: Math.floor(context.nowMs()),
    missed,
    timeoutMs,
    topics: [...(names?.take(TOPICS_MAX) ?? [])],
  };
}

/** From the record of a group. */
export const storedTimeoutOf = ({ lastTimeout }: { readonly lastTimeout: object | null }) =>
  lastTimeout as LastTimeout | null;

/** Records that a timeout has removed a member from its group. */
export function logDeparture(
  logger: EventLogger,
  level: EventLevel,
  subject: { readonly group: string; readonly clientId?: string },
  cause: Departure,
): void {
  logEvent(
    logger,
    level,
    { kind: 'member-left', ...subject, cause },
    `Group ${subject.group}: member ${cause.memberId} was removed, because ${departureReason(cause)}.`,
  );
}
