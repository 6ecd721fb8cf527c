/** The routes of `api.ts` that need a principal. */
import { type ExplainSubject, explain } from '../../../client/status/explain';
import type { Calls, Streams } from './api';
import { download, readRecord, readRecords, tail } from './browse';
import type { Context } from './context';
import { invalid } from './errors';
import { listEvents } from './events';
import { listGroups } from './group-list';
import { describeGroup, removeGroup, resetOffsets } from './groups';
import type { Input } from './input';
import { readOutcomes } from './outcomes';
import { listClients, overview } from './overview';
import { produce } from './produce';
import { history, search } from './search';
import { describeSubject, listSubjects } from './subjects';
import { READING_COMMANDS } from './test-controls';
import {
  addTopic,
  changeTopic,
  describeTopic,
  emptyTopic,
  listTopics,
  outlineTopic,
  removeTopic,
} from './topics';

type CallName = Exclude<keyof Calls, 'session' | 'login' | 'logout' | 'test'>;

export const calls: {
  readonly [Name in CallName]: (input: Input, context: Context) => Promise<Calls[Name]['response']>;
} = {
  overview,
  events: listEvents,
  explain: async (input, { cluster }) => {
    const subject = {
      ...input.names(['topic', 'group', 'transaction']),
      ...(input.flag('disk') ? { disk: true } : {}),
    };
    if (Object.keys(subject).length !== 1) throw invalid('Specify one of topic, group, transaction and disk');
    return { lines: await explain(cluster, subject as ExplainSubject) };
  },
  topics: listTopics,
  outline: outlineTopic,
  topic: describeTopic,
  'topic/create': addTopic,
  'topic/alter': changeTopic,
  'topic/empty': emptyTopic,
  'topic/delete': removeTopic,
  records: readRecords,
  record: readRecord,
  outcomes: readOutcomes,
  produce,
  groups: listGroups,
  group: describeGroup,
  'group/reset': resetOffsets,
  'group/delete': removeGroup,
  clients: listClients,
  subjects: listSubjects,
  subject: describeSubject,
};

/** A string is sent as it is, and an object as one line of JSON. */
export const streams: {
  readonly [Name in keyof Streams]: (input: Input, context: Context) => AsyncGenerator<string | object>;
} = { tail, search, history, download };

/** Whether a read-only console rejects the request. */
export function isChange(name: string, input: Input): boolean {
  if (name === 'group/reset') return input.flag('execute');
  if (name === 'test') return !READING_COMMANDS.includes(input.fields.command);
  return name === 'produce' || name.includes('/');
}
