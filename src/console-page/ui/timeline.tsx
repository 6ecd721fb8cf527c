/** Causes: the broker's events, and its explanation of a state. */
import type { BrokerEvent, Calls, EventFilter, EventKind } from '../../console/api';
import { dateTime, integer, timestamp } from '../core/format';
import { nowMs } from '../core/session';
import { useCall } from '../core/use-call';
import { Badge } from './controls';
import { ClientLink, GroupLink, TopicLink } from './layout';
import { Await } from './states';

export const EVENT_NAMES: Readonly<Record<EventKind, string>> = {
  rebalance: 'Rebalance',
  'group-stable': 'Stable',
  'member-joined': 'Member joined',
  'member-left': 'Member left',
  group: 'Group',
  'records-rejected': 'Records rejected',
  'leader-changed': 'Leader changed',
  transaction: 'Transaction',
  'authentication-failed': 'Authentication failed',
  'access-denied': 'Access denied',
  'connection-closed': 'Connection closed',
  'console-change': 'Changed in the console',
  broker: 'Broker',
};

/** Member ids end in a UUID, whose first part tells them apart. */
const UUID_TAIL = /(-[\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

function toneOf({ level, kind }: BrokerEvent): string {
  if (level !== 'info') return level === 'warn' ? 'warning' : 'bad';
  return kind === 'group-stable' ? 'good' : kind === 'rebalance' ? 'info' : 'plain';
}

interface TimelineProps {
  events: readonly BrokerEvent[];
  /** What all events are about, and so needs no link. */
  about: EventFilter;
  empty: string;
}

export function Timeline({ events, about, empty }: TimelineProps) {
  if (events.length === 0) return <p class="none">{empty}</p>;
  return (
    <ol class="timeline">
      {events.map((event, at) => (
        <li key={at} class={toneOf(event)}>
          <div>
            <strong>{EVENT_NAMES[event.kind] ?? event.kind}</strong>
            {event.epoch !== undefined && <Badge>epoch {event.epoch}</Badge>}
            {event.count > 1 && <Badge>{integer(event.count)} times</Badge>}
            {event.group !== undefined && about.group === undefined && <GroupLink group={event.group} />}
            {event.topic !== undefined && about.topic === undefined && <TopicLink topic={event.topic} />}
            {event.clientId !== undefined && about.clientId === undefined && (
              <ClientLink clientId={event.clientId} />
            )}
            <time title={`${dateTime(event.atMs)} on broker ${event.nodeId}`}>
              {timestamp(event.atMs, nowMs.value)}
            </time>
          </div>
          <p title={event.message}>{event.message.replace(UUID_TAIL, '$1…')}</p>
        </li>
      ))}
    </ol>
  );
}

export function Events({ filter, empty }: { filter: EventFilter; empty: string }) {
  const loaded = useCall('events', filter, 3000);
  return (
    <Await of={loaded}>{({ events }) => <Timeline events={events} about={filter} empty={empty} />}</Await>
  );
}

export function Explanation({ of }: { of: Calls['explain']['request'] }) {
  const loaded = useCall('explain', of, 5000);
  return <Await of={loaded}>{({ lines }) => <p class="explanation">{lines.join('\n')}</p>}</Await>;
}
