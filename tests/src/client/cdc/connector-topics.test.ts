import type { Connector, Settings } from '../../../../src/client/cdc/connect-state';
import {
  deadLetterTopicOf,
  serverNameOf,
  sinksOf,
  topicResolver,
  usesTopic,
} from '../../../../src/client/cdc/connector-topics';

const DEAD_LETTERS = { 'errors.deadletterqueue.topic.name': 'dead' };
const connector = (kind: Connector['kind'], config: Settings, topics: string[] = []) => ({
  kind,
  config,
  topics,
});

test.each<[Connector['kind'], Settings, string[]]>([
  ['sink', { ...DEAD_LETTERS, 'topic.prefix': 's' }, ['dead']],
  ['source', DEAD_LETTERS, []],
  ['source', { 'topic.prefix': ' s ' }, ['s.a', '__debezium-heartbeat.s']],
  ['source', { 'database.server.name': 's', 'topic.heartbeat.name': 'beats' }, ['s.a', 'beats']],
])('a %s with %j uses its recorded topics and %j', (kind, config, expected) => {
  const topics = ['recorded', 'dead', 's.a', 'sa', '.a', '__debezium-heartbeat.s', 'beats'];
  expect(topics.filter((topic) => usesTopic(connector(kind, config, ['recorded']), topic))).toEqual([
    'recorded',
    ...expected,
  ]);
});

test('a setting is ignored if it refers to a config provider or is too long', () => {
  const prefixes = [['$', '{env:NAME}'].join(''), 'x'.repeat(3_000), 'x'.repeat(3_001)];
  expect(
    prefixes.map((prefix) => serverNameOf(connector('source', { 'topic.prefix': prefix })).length),
  ).toEqual([0, 3_000, 0]);
});

test('only sinks read topics and have dead letters', () => {
  const all = [
    connector('sink', {}, ['a', 'b']),
    connector('sink', DEAD_LETTERS, ['b']),
    connector('source', DEAD_LETTERS, ['a']),
  ];
  expect(sinksOf(all, ['a'])).toEqual([all[0]]);
  expect(all.map(deadLetterTopicOf)).toEqual([null, 'dead', null]);
});

test.each<[string, ReturnType<typeof connector>, string[]]>([
  ['a sink with a long list', connector('sink', { topics: 'a,'.repeat(2_000) }, ['old']), ['a']],
  ['a sink with a pattern', connector('sink', { 'topics.regex': 'a.*' }, ['old']), ['a']],
  ['a sink with an invalid pattern', connector('sink', { 'topics.regex': '(' }, ['old']), ['old']],
  ['a sink without settings', connector('sink', {}, ['old']), ['old']],
  ['a source that has written', connector('source', { topic: 'a' }, ['old']), ['old']],
  ['a new source', connector('source', { 'kafka.topic': 'c' }), ['c']],
])('the topics of %s', async (_, one, expected) => {
  expect(await topicResolver(['a', 'b'], () => undefined)(one)).toEqual(expected);
});

test('all sinks together get 200,000 matches', async () => {
  const resolve = topicResolver(Array(1_000).fill('b'), () => undefined);
  const topicsOf = (pattern: string) => resolve(connector('sink', { 'topics.regex': pattern }, ['old']));
  for (let at = 0; at < 199; at++) await topicsOf('(');
  expect([await topicsOf('a'), await topicsOf('a')]).toEqual([[], ['old']]);
});

test.each<[ReturnType<typeof connector>, number]>([
  [connector('source', {}), 1],
  [connector('source', {}, ['old']), 0],
  [connector('sink', { 'topics.regex': 'a' }), 2],
])('a search of 1,000 topics for %j pauses %d times', async (one, expected) => {
  let pauses = 0;
  await topicResolver(Array(1_000).fill('b'), () => void pauses++)(one);
  expect(pauses).toBe(expected);
});
