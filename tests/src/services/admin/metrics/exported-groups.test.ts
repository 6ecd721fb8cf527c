import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { RunningBroker } from '../../../../../src/broker/broker';
import { defaultBrokerConfig } from '../../../../../src/config/broker-config';
import { ExportedGroups } from '../../../../../src/services/admin/metrics/exported-groups';

/** `a13` is the group a with offsets that were committed at the times 1 and 3. A group in upper case has a member. */
function brokerWith(text: string): RunningBroker {
  const views = text.split(' ').map(([groupId, ...times]) => {
    const hasMember = /[A-Z]/.test(groupId!);
    const partitions = new Map(times.map((time, at) => [at, { commitTimestampMs: Number(time) }]));
    return {
      groupId,
      state: hasMember ? 'Stable' : 'Empty',
      memberCount: Number(hasMember),
      offsets: new Map([['t', partitions]]),
    };
  });
  return { services: { groups: { views: () => views } } } as unknown as RunningBroker;
}
const idsOf = (groups: ExportedGroups) => Array.from(groups.values(), ({ group }) => group.groupId).join('');

test.each([
  [0, 'A1 b2', 'A', 1],
  [2, 'a b c', 'ab', 1],
  [2, 'a5 b91 c6', 'b', 2],
  [2, 'a1 b234 c9', 'bc', 1],
  [4, 'a1 b2 c3 d4 e5', 'bcde', 1],
  [9, 'a1 b2', 'ab', 0],
])('with a limit of %d offsets, the groups %s leave %s', (limit, text, ids, omittedCount) => {
  const groups = new ExportedGroups(limit, () => false);
  Array.from(groups.choose([brokerWith(text)]));
  expect([idsOf(groups), groups.omittedCount]).toEqual([ids, omittedCount]);
});

test('by default no group is omitted', () => {
  const groups = new ExportedGroups(
    defaultBrokerConfig().int('admin.metrics.empty.group.offsets'),
    () => false,
  );
  Array.from(groups.choose([brokerWith(`a1 b${'2'.repeat(50_000)}`)]));
  expect(idsOf(groups)).toBe('ab');
});

test('a group that two brokers list is counted once', () => {
  const groups = new ExportedGroups(9, () => false);
  Array.from(groups.choose([brokerWith('A b'), brokerWith('b c')]));
  expect(Object.fromEntries(groups.countByState)).toEqual({ Stable: 1, Empty: 2 });
});

test.each([
  ['a1 b2 c3 d4 e5 f6 g7 h8', 'a ab abc abcd abcde cdef cdefg efgh'],
  ['a999999 b1 c1', 'a ab a'],
])('of %s, the oldest are dropped whenever the limit is exceeded by a quarter', (text, steps) => {
  const groups = new ExportedGroups(4, () => false);
  expect(Array.from(groups.choose([brokerWith(text)]), () => idsOf(groups)).join(' ')).toBe(steps);
});

test.each([0, 1, 4, 5])('with a limit of %d offsets, no group that lags is omitted', (limit) => {
  const groups = new ExportedGroups(limit, ({ group }) => group.groupId < 'u');
  Array.from(groups.choose([brokerWith('a1 b2 c3 d4 e5 v9 w9 x9 y9 z9')]));
  const whole = [...groups.values()].filter(({ hasOnlyTotals }) => !hasOnlyTotals);
  expect(idsOf(groups)).toBe('abcdevwxyz'.slice(0, 5 + limit));
  expect(whole.map(({ group }) => group.groupId).join('')).toBe('vwxyz'.slice(0, limit));
});

test('by default a scrape keeps less than 80 bytes for an empty group', () => {
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  const liveBytes = (): number => {
    collect();
    return process.memoryUsage().heapUsed;
  };
  const ids = Array.from({ length: 250_000 }, (_, at) => `g${at}`);
  const offsets = new Map();
  function* views() {
    for (const groupId of ids) yield { groupId, state: 'Empty', memberCount: 0, offsets };
  }
  const groups = new ExportedGroups(
    defaultBrokerConfig().int('admin.metrics.empty.group.offsets'),
    () => false,
  );
  const beforeBytes = liveBytes();
  Array.from(groups.choose([{ services: { groups: { views } } } as unknown as RunningBroker]));
  expect((liveBytes() - beforeBytes) / ids.length).toBeLessThan(80);
  expect(groups.countByState.get('Empty')).toBe(ids.length);
});
