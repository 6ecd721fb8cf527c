/** Ties plain log lines to a topic, a group or a transaction, so that `explain` lists them with its events. */
import { type EventLevel, type EventLogger, type EventSubject, logEvent } from './events';

type Names = Pick<EventSubject, 'group' | 'topic' | 'transaction'>;

export function about(logger: EventLogger, names: Names): Omit<EventLogger, 'debug' | 'event'> {
  const at =
    (level: EventLevel) =>
    (first: string | object, second = ''): void =>
      typeof first === 'string'
        ? logEvent(logger, level, { kind: 'broker', ...names }, first)
        : logEvent(logger, level, { kind: 'broker', ...names }, second, first);
  return { info: at('info'), warn: at('warn'), error: at('error') };
}
