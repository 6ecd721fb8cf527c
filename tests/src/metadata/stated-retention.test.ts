import { ResourceType } from '../../../src/config/config-entry';
import { retentionIn } from '../../../src/config/retention-settings';
import { type ClusterImage, emptyImage, ImageEdit } from '../../../src/metadata/image';
import type { MetadataRecord } from '../../../src/metadata/records';
import {
  hasUnknownRetention,
  IMPORT_SOURCE_ID,
  isLongOverdue,
  keptRetention,
  mergedRetention,
  restoredStatements,
  statementRecord,
  statementRecords,
  statementsAfter,
} from '../../../src/metadata/stated-retention';

type Values = Readonly<Record<string, string>>;

const TIME = 'log.retention.ms';
const POLICY = 'log.cleanup.policy';
const FOR_EVER = { [TIME]: '-1' };
const DAY_MS = 86_400_000;

function applied(image: ClusterImage, records: readonly MetadataRecord[]): ClusterImage {
  const edit = new ImageEdit(image);
  for (const record of records) edit.apply(record);
  return edit.done(image.endOffset + records.length);
}

const registration = (id: number): MetadataRecord => ({
  kind: 'register-broker',
  broker: { id, incarnation: 'i', epoch: 0, endpoints: [], rack: null, isFenced: false },
});
const override = (resourceName: string, name: string, value: string): MetadataRecord => ({
  kind: 'resource-config',
  resourceType: ResourceType.broker,
  resourceName,
  name,
  value,
});
const statementOf = (values: Values, overdueTopicIds: readonly string[] = []) => ({
  settings: Object.fromEntries(retentionIn(new Map(Object.entries(values)))),
  overdueTopicIds,
});
/** Each node starts in turn. */
const started = (starts: readonly (readonly [nodeId: number, stated: Values])[], from = emptyImage('')) =>
  starts.reduce(
    (image, [id, values]) =>
      applied(image, [registration(id), ...statementRecords(image, id, statementOf(values))]),
    from,
  );
/** For a start of the node that states nothing. */
const keptBy = (image: ClusterImage, nodeId: number, overdue: readonly string[] = []): Values =>
  Object.fromEntries(keptRetention(statementsAfter(image, nodeId, statementOf({}, overdue)), nodeId));

test.each<[Values, Values]>([
  [FOR_EVER, FOR_EVER],
  [{ 'log.retention.hours': '-1' }, FOR_EVER],
  [{ 'log.retention.hours': '169' }, { [TIME]: `${169 * 3_600_000}` }],
  [{ 'log.retention.hours': '168' }, {}],
  [{ 'log.retention.hours': '-1', 'log.retention.minutes': '5' }, {}],
  [{ 'log.retention.bytes': '1000', 'log.total.retention.bytes': '1000' }, {}],
  [{ [POLICY]: 'compact' }, { [POLICY]: 'compact' }],
  [{ [POLICY]: 'compact,delete' }, {}],
  [{ [POLICY]: '' }, { [POLICY]: '' }],
  [{ 'log.cleaner.enable': 'false' }, { 'log.cleaner.enable': 'false' }],
  [{ 'log.cleaner.min.compaction.lag.ms': '9' }, { 'log.cleaner.min.compaction.lag.ms': '9' }],
  [{ 'log.cleaner.delete.retention.ms': '9', 'offsets.retention.minutes': '9' }, {}],
  [{ 'offsets.retention.minutes': '99999' }, { 'offsets.retention.minutes': '99999' }],
])('after %j, a start without settings uses %j', (stated, kept) => {
  expect(keptBy(started([[1, stated]]), 1)).toEqual(kept);
});

test('a statement that is stored already needs no record', () => {
  const image = started([[1, FOR_EVER]]);
  expect([FOR_EVER, {}].flatMap((values) => statementRecords(image, 1, statementOf(values)))).toEqual([]);
});

describe('in a cluster', () => {
  const SHORT = { [TIME]: '1000' };

  test("one broker's shorter retention does not replace that of another", () => {
    const image = started([
      [1, FOR_EVER],
      [2, SHORT],
    ]);
    expect([keptBy(image, 1), keptBy(image, 3)]).toEqual([FOR_EVER, FOR_EVER]);
    expect(keptBy(started([[1, SHORT]], image), 3)).toEqual({});
  });

  test('a broker that has never compacted neither compacts nor deletes if another one compacts', () => {
    const image = started([[1, { [POLICY]: 'compact' }]]);
    expect(keptBy(image, 2)).toEqual({ [POLICY]: '' });
  });

  test('the retention of an import lasts until a node states one', () => {
    const imported = applied(emptyImage(''), [statementRecord(IMPORT_SOURCE_ID, TIME, '-1')]);
    const keptAfter = (values: Values): Values => keptBy(started([[1, values]], imported), 1);
    expect([keptAfter({}), keptAfter({ 'log.retention.bytes': '5' }), keptAfter(SHORT)]).toEqual([
      FOR_EVER,
      FOR_EVER,
      {},
    ]);
  });

  test('a restore and an export onto another node keep what any broker kept', () => {
    const compact = { [POLICY]: 'compact' };
    const starts = [1, 2].map((id) => [id, compact] as const);
    const saved = applied(started(starts), [override('2', TIME, '-1')]);
    const restored = applied(emptyImage(''), restoredStatements(saved, [7]));
    const expected = { ...compact, ...FOR_EVER };
    expect([keptBy(restored, 7), Object.fromEntries(mergedRetention(saved))]).toEqual([expected, expected]);
  });
});

describe('a node whose earlier settings are unknown', () => {
  const topic = (name: string, configs: Values = {}): MetadataRecord[] => [
    { kind: 'topic', name, topicId: 'id' },
    ...Object.entries(configs).map(
      ([key, value]) => ({ kind: 'topic-config', topicName: name, name: key, value }) as const,
    ),
  ];
  const earlier = (records: readonly MetadataRecord[]) =>
    applied(emptyImage(''), [registration(1), ...records]);

  test.each<[string, MetadataRecord[], Values]>([
    ['the default retention', topic('t'), FOR_EVER],
    ['only a limit on its size', topic('t', { 'retention.bytes': '5' }), FOR_EVER],
    ['its own retention', topic('t', { 'retention.ms': '-1' }), {}],
    ['compaction', topic('t', { 'cleanup.policy': 'compact' }), {}],
    ['a dynamic default', [...topic('t'), override('', TIME, '-1')], {}],
    ['a coordinator', topic('__share_group_state'), {}],
    ['been deleted', [], {}],
  ])('has overdue records in a topic that has %s', (_case, records, kept) => {
    expect(keptBy(earlier(records), 1, ['id'])).toEqual(kept);
  });

  test('stores what it has inferred, and infers nothing once it has started', () => {
    const image = earlier(topic('t'));
    const inferred = applied(image, statementRecords(image, 1, statementOf({}, ['id'])));
    const known = started([[1, {}]], image);
    expect([keptBy(inferred, 1), keptBy(known, 1, ['id'])]).toEqual([FOR_EVER, {}]);
    expect([image, known].map(hasUnknownRetention)).toEqual([true, false]);
  });

  test.each<Values>([{ 'log.retention.hours': '168' }, { [POLICY]: 'compact' }])(
    'infers nothing if it states %j',
    (values) => {
      const statement = statementOf(values, ['id']);
      expect(
        statementsAfter(earlier(topic('t')), 1, statement)
          .get(1)!
          .get(TIME),
      ).not.toBe('-1');
    },
  );

  test('takes records for evidence only if a short stop cannot explain them', () => {
    const nowMs = 100 * DAY_MS;
    const timestamps = [nowMs - 8 * DAY_MS, nowMs - 8 * DAY_MS - 1, -1];
    expect(timestamps.map((timestamp) => isLongOverdue(timestamp, nowMs))).toEqual([false, true, false]);
  });
});
