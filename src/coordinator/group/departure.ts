import { type Departure, departureReason } from '../../telemetry/causes';
import { type EventLevel, type EventLogger, logEvent } from '../../telemetry/events';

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
