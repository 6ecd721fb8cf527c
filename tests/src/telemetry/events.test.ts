import { ErrorCode } from '../../../protocol';
import { ClientActivities, ClientActivity } from '../../../src/telemetry/client-activity';
import { EventLog, logEvent } from '../../../src/telemetry/events';
import { LogLevels } from '../../../src/telemetry/levels';
import type { Logger } from '../../../src/telemetry/logger';
import { mergeClients } from '../../../src/telemetry/merge-clients';
import type { ConnectionsReport } from '../../../src/telemetry/reports';

const messagesOf = (events: EventLog): string[] =>
  events.all().map(({ count, message }) => `${count} ${message}`);

test('events are recorded at every log level, and logged only at theirs', () => {
  const lines: unknown[] = [];
  const write = (line: unknown): void => void lines.push(line);
  const sink: Logger = { debug: write, info: write, warn: write, error: write, child: () => sink };
  const events = new EventLog(1, () => 5);
  const logger = new LogLevels(sink, 'WARN', events).named('coordinator');
  logEvent(logger, 'debug', { kind: 'rebalance', group: 'g' }, 'typed');
  logger.debug('detail');
  logger.info('plain');
  logger.warn('loud');
  expect(lines).toEqual(['loud']);
  expect(events.all()).toEqual([
    { kind: 'broker', atMs: 5, nodeId: 1, level: 'warn', message: 'loud', count: 1 },
    { kind: 'broker', atMs: 5, nodeId: 1, level: 'info', message: 'plain', count: 1 },
    { kind: 'rebalance', group: 'g', atMs: 5, nodeId: 1, level: 'info', message: 'typed', count: 1 },
  ]);
});

test('repeated failures are merged, and repeated steps of a timeline are not', () => {
  const events = new EventLog(1, () => 0);
  for (let round = 0; round < 2; round++) {
    events.add('info', { kind: 'member-joined', group: 'g' }, 'joined');
    events.add('info', { kind: 'records-rejected', topic: 't' }, 'rejected');
  }
  expect(messagesOf(events)).toEqual(['2 rejected', '1 joined', '1 joined']);
});

test('the retries of a client are merged although their ports differ, and the steps of a rebalance are no errors', () => {
  const events = new EventLog(1, () => 0);
  const cause = { type: 'closure', code: 'sasl-required', reason: 'no SASL', address: '::1' } as const;
  for (const port of [1, 2])
    events.add('warn', { kind: 'connection-closed', cause }, `from ::1:${port}: no SASL`);
  expect(messagesOf(events)).toEqual(['2 from ::1:2: no SASL']);
  const activity = new ClientActivity(new ClientActivities(), 0);
  activity.failed(11, ErrorCode.MEMBER_ID_REQUIRED);
  activity.failed(11, ErrorCode.UNKNOWN_MEMBER_ID);
  expect(activity.errors?.get(11)?.count).toBe(1);
});

test('a flood of one kind is bounded in count and size, and displaces no other kind', () => {
  const events = new EventLog(1, () => 0);
  events.add('info', { kind: 'rebalance', group: 'g' }, 'kept');
  for (let at = 0; at < 2_000; at++) events.add('warn', { kind: 'connection-closed' }, `closed ${at}`);
  for (let at = 0; at < 20; at++)
    events.add('info', { kind: 'group', group: 'x'.repeat(30_000) }, 'y'.repeat(9_000));
  const ofKind = (kind: string) => events.all().filter((event) => event.kind === kind);
  expect(ofKind('rebalance')).toHaveLength(1);
  expect(ofKind('connection-closed')).toHaveLength(500);
  expect(ofKind('connection-closed')[0]!.message).toBe('closed 1999');
  expect(ofKind('group').map(({ message }) => message.length)).toEqual([501, 501, 501, 501]);
});

test('events with very long names keep them whole, and displace only each other', () => {
  const events = new EventLog(1, () => 0);
  events.add('info', { kind: 'access-denied', group: 'g' }, 'kept');
  for (let at = 0; at < 9; at++)
    events.add('info', { kind: 'access-denied', group: `${at}`.repeat(32_000) }, 'denied');
  expect(events.all().map(({ group }) => group!.length)).toEqual([32_000, 32_000, 32_000, 32_000, 1]);
});

test('the topics of connections and the closed connections are bounded', () => {
  const clients = new ClientActivities();
  const session = { principal: { type: 'User', name: 'a' } };
  const info = { listenerName: 'L', remoteAddress: '::1', localAddress: '::1', localPort: 1, session };
  const busy = clients.opened({ info, software: null }, 0);
  for (let at = 0; at < 50_001; at++) busy.track('writes', `t${at}`);
  expect(busy.topicPairs).toBe(50_000);
  clients.close(busy, true);
  for (let at = 0; at < 600; at++) {
    const activity = clients.opened({ info, software: null }, 0);
    activity.clientId = 'c';
    clients.close(activity, true);
  }
  expect([clients.open.size, clients.closed.size, clients.topicPairs]).toEqual([0, 500, 0]);
});

test('connections with one client id, principal and address add up', () => {
  const on = (nodeId: number, clientId: string): ConnectionsReport => ({
    clientId,
    principal: 'User:a',
    address: '::1',
    software: null,
    connections: 1,
    brokers: [nodeId],
    advertised: [],
    firstSeenMs: nodeId,
    lastSeenMs: nodeId,
    requests: [{ api: 'Produce', count: 2, errors: 1, lastError: null }],
    removedVersions: ['Produce v2', `Fetch v${nodeId}`],
    writes: [{ topic: 't', bytes: 10, lastAtMs: nodeId }],
    reads: [],
  });
  expect(mergeClients([on(1, 'a'), on(1, 'b'), on(2, 'a')])).toMatchObject([
    {
      connections: 2,
      brokers: [1, 2],
      firstSeenMs: 1,
      lastSeenMs: 2,
      requests: [{ count: 4, errors: 2 }],
      removedVersions: ['Produce v2', 'Fetch v1', 'Fetch v2'],
      writes: [{ bytes: 20, lastAtMs: 2 }],
    },
    { clientId: 'b', connections: 1 },
  ]);
});
