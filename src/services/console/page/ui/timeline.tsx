/** Causes: the broker's events, and its explanation of a state. */
import type { BrokerEvent, Calls, EventFilter, EventKind } from '../../server/api';
import { bytes, dateTime, integer, timestamp } from '../core/format';
import { link } from '../core/router';
import { isRestricted, nowMs } from '../core/session';
import { useCall } from '../core/use-call';
import { Badge } from './controls';
import { ClientLink, GroupLink, TopicLink } from './layout';
import { Prose } from './prose';
import { Await } from './states';

export const EVENT_NAMES: Readonly<Record<EventKind, string>> = {
  rebalance: 'Rebalance',
  'group-stable': 'Stable',
  'member-joined': 'Member joined',
  'member-left': 'Member left',
  group: 'Group',
  'records-rejected': 'Records rejected',
  'schema-rejected': 'Schema rejected',
  'leader-changed': 'Leader changed',
  'size-cap': 'Size cap',
  'records-deleted': 'Records deleted',
  retention: 'Retention',
  transaction: 'Transaction',
  'authentication-failed': 'Authentication failed',
  'access-denied': 'Access denied',
  'connection-closed': 'Connection closed',
  'console-change': 'Changed in the console',
  broker: 'Broker',
};

/** Every start of a broker changes hundreds of leaders. */
export const NOTABLE_KINDS = (Object.keys(EVENT_NAMES) as EventKind[]).filter(
  (kind) => kind !== 'leader-changed',
);

function WhyLink({ event: { cause, principal = '' } }: { event: BrokerEvent }) {
  if (cause?.type !== 'denial') return null;
  const { host, name, operation } = cause;
  const resourceType = cause.resourceType.replace(/(?<=[a-z])(?=[A-Z])/g, '_').toUpperCase();
  return <a href={link(['access', 'check'], { principal, operation, host, resourceType, name })}>Why?</a>;
}

/** Member ids end in a UUID, whose first part tells them apart. */
const UUID_TAIL = /(-[\da-f]{8})(?:-[\da-f]{4}){3}-[\da-f]{12}/g;

export const shortIds = (text: string): string => text.replace(UUID_TAIL, '$1…');

const isEmptied = ({ cause }: BrokerEvent): boolean =>
  cause?.type === 'generation' && cause.memberCount === 0;

function toneOf(event: BrokerEvent): string {
  const { level, kind } = event;
  if (isEmptied(event)) return 'plain';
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
  if (events.length === 0)
    return (
      <p class="none">
        {empty} {isRestricted.value && 'ACLs may hide some from you.'}
      </p>
    );
  return (
    <ol class="timeline">
      {events.map((event, at) => (
        <li key={at} class={toneOf(event)}>
          <div>
            <strong>{isEmptied(event) ? 'Empty' : (EVENT_NAMES[event.kind] ?? event.kind)}</strong>
            {event.epoch !== undefined && event.kind !== 'rebalance' && (
              <Badge>
                {event.cause?.type === 'generation' ? 'generation' : 'epoch'} {event.epoch}
              </Badge>
            )}
            {event.count > 1 && <Badge>{integer(event.count)} times</Badge>}
            {event.group !== undefined && about.group === undefined && <GroupLink group={event.group} />}
            {event.topic !== undefined && about.topic === undefined && <TopicLink topic={event.topic} />}
            {event.clientId !== undefined && about.clientId === undefined && (
              <ClientLink clientId={event.clientId} />
            )}
            <WhyLink event={event} />
            <time title={`${dateTime(event.atMs)} on broker ${event.nodeId}`}>
              {timestamp(event.atMs, nowMs.value)}
            </time>
          </div>
          <p title={event.message}>
            <Prose text={shortIds(event.message)} />
          </p>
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

const ISO_TIME = /\d{4}-\d\d-\d\dT[\d:.]+Z/g;
/** Other numbers of bytes are limits, or are compared with one, so they stay exact. */
const DISK_SIZE =
  /(?:(?<=takes? |segments?, )(?=\d+ bytes)|\b(?=(?:\d+ of )?\d+ bytes are free))(\d+)(?: bytes)?/g;

export function Explanation({ of }: { of: Calls['explain']['request'] }) {
  const loaded = useCall('explain', of, 5000);
  const textOf = (lines: readonly string[]): string =>
    lines
      .join('\n')
      .replace(ISO_TIME, (time) => dateTime(Date.parse(time)))
      .replace(DISK_SIZE, (_all, count) => bytes(Number(count)));
  return (
    <Await of={loaded}>
      {({ lines }) => (
        <p class="explanation">
          <Prose text={textOf(lines)} />
        </p>
      )}
    </Await>
  );
}
