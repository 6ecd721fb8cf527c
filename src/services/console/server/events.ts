/** Lists and filters the events of all brokers. */
import { gatherEventReports, gatherEvents, joined } from '../../../client/admin/reports';
import type { EventQuery } from '../../../telemetry/reports';
import type { BrokerEvent, Calls, EventKind } from './api';
import type { Context } from './context';
import { type Input, isName } from './input';

/** The most that a broker reports at once. */
const REPORTED_MAX = 1_000;
const WORDS_MAX = 16;

/** A record, so that the compiler notices a missing kind. */
const KINDS: Readonly<Record<EventKind, true>> = {
  'group-stable': true,
  'member-joined': true,
  'member-left': true,
  rebalance: true,
  group: true,
  'records-rejected': true,
  'schema-rejected': true,
  'leader-changed': true,
  'size-cap': true,
  'records-deleted': true,
  retention: true,
  transaction: true,
  'authentication-failed': true,
  'access-denied': true,
  'connection-closed': true,
  'console-change': true,
  broker: true,
};

type EventList = Calls['events']['response'];

export async function listEvents(input: Input, context: Context): Promise<EventList> {
  const query: EventQuery = input.names(['topic', 'group', 'transaction', 'clientId']);
  if (input.has('kinds'))
    query.kinds = [...new Set(input.list('kinds', isName))].slice(0, 100) as EventKind[];
  const limit = input.integer('limit', { min: 1, max: REPORTED_MAX, otherwise: 200 });
  const words =
    (input.has('text') ? input.name('text') : '').toLowerCase().match(/\S+/g)?.slice(0, WORDS_MAX) ?? [];
  const onlyProblems = input.flag('onlyProblems');
  if (words.length === 0 && !onlyProblems) return gatherEvents(context.cluster, { ...query, limit });

  const { events, missingBrokers } = await allEvents(query, context);
  const matches: BrokerEvent[] = [];
  for (const event of events) {
    if (context.isSliceOver()) await context.pause();
    if (onlyProblems && event.level === 'info') continue;
    const { cause: _, ...shown } = event;
    const text = Object.values(shown).join(' ').toLowerCase();
    if (words.every((word) => text.includes(word))) matches.push(event);
  }
  return { events: matches.sort((left, right) => right.atMs - left.atMs).slice(0, limit), missingBrokers };
}

/** Unsorted. A report holds all that a broker keeps of one kind, but not always of all kinds. */
async function allEvents(query: EventQuery, { cluster }: Context): Promise<EventList> {
  const gather = (part: EventQuery) => gatherEventReports(cluster, { ...part, limit: REPORTED_MAX });
  const whole = await gather(query);
  const kinds = (Object.keys(KINDS) as EventKind[]).filter((kind) => query.kinds?.includes(kind) ?? true);
  const parts = [...whole.reports.values()].some(({ length }) => length >= REPORTED_MAX)
    ? await Promise.all(kinds.map((kind) => gather({ ...query, kinds: [kind] })))
    : [whole];
  return {
    events: parts.flatMap((part) => joined(part)),
    missingBrokers: [...new Set(parts.flatMap(({ missingBrokers }) => missingBrokers))],
  };
}
