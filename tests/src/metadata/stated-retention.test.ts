import { ResourceType } from '../../../src/config/config-entry';
import { HOLDS, isHold } from '../../../src/config/retention-settings';
import { type ClusterImage, emptyImage, ImageEdit } from '../../../src/metadata/image';
import type { MetadataRecord } from '../../../src/metadata/records';
import {
  hasUnknownRetention,
  isLongOverdue,
  keptRetention,
  mergedRetention,
  originalSegmentLimits,
  restoredStatements,
  statementRecord,
  statementRecords,
} from '../../../src/metadata/stated-retention';

type Values = Readonly<Record<string, string>>;

const TIME = 'log.retention.ms';
const POLICY = 'log.cleanup.policy';
const HOURS = 'log.retention.hours';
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
/** As release 0.9.0 stored it. */
const importStatement = (hours: number) => statementRecord(-1, TIME, String(Math.max(-1, hours * 3_600_000)));
const statementOf = (values: Values, overdueTopicIds: readonly string[] = []) => ({
  settings: values,
  overdueTopicIds,
});
const registered = (image: ClusterImage, id: number, values: Values, overdue: readonly string[] = []) =>
  applied(image, [registration(id), ...statementRecords(image, { id }, statementOf(values, overdue))]);
/** Each node starts in turn. */
const started = (starts: readonly (readonly [nodeId: number, stated: Values])[], from = emptyImage('')) =>
  starts.reduce((image, [id, values]) => registered(image, id, values), from);
/** For a start of the node with these settings. */
const keptBy = (image: ClusterImage, nodeId: number, values: Values = {}): Values =>
  Object.fromEntries(
    keptRetention(registered(image, nodeId, values), nodeId, new Map(Object.entries(values))),
  );
const topic = (name: string, configs: Values = {}): MetadataRecord[] => [
  { kind: 'topic', name, topicId: name },
  ...Object.entries(configs).map(
    ([key, value]) => ({ kind: 'topic-config', topicName: name, name: key, value }) as const,
  ),
];
const holdsOf = ({ topicsById }: ClusterImage): string[] =>
  [...topicsById.values()].flatMap(({ configs, name }) =>
    [...configs].filter(([key, text]) => isHold(key, text)).map(([key]) => `${name} ${key}`),
  );

test.each<[Values, Values]>([
  [FOR_EVER, FOR_EVER],
  [{ 'log.retention.hours': '-1' }, FOR_EVER],
  [{ 'log.retention.hours': '169' }, { [TIME]: `${169 * 3_600_000}` }],
  [{ 'log.retention.hours': '168' }, {}],
  [{ 'log.retention.hours': '-1', 'log.retention.minutes': '5' }, {}],
  [{ 'log.retention.bytes': '1000', 'log.total.retention.bytes': '1000' }, {}],
  [{ [POLICY]: 'compact' }, {}],
  [{ [POLICY]: 'compact,delete' }, {}],
  [{ 'log.cleaner.enable': 'false' }, { 'log.cleaner.enable': 'false' }],
  [{ 'log.cleaner.min.compaction.lag.ms': '9' }, { 'log.cleaner.min.compaction.lag.ms': '9' }],
  [{ 'log.cleaner.delete.retention.ms': '9', 'offsets.retention.minutes': '9' }, {}],
  [{ 'offsets.retention.minutes': '99999' }, { 'offsets.retention.minutes': '99999' }],
])('after %j, a start without settings uses %j', (stated, kept) => {
  expect(keptBy(started([[1, stated]]), 1)).toEqual(kept);
});

test('a statement that is stored already needs no record', () => {
  const image = started([[1, FOR_EVER]]);
  expect([FOR_EVER, {}].flatMap((values) => statementRecords(image, { id: 1 }, statementOf(values)))).toEqual(
    [],
  );
});

test.each<[hours: string, starts: Values[], kept: Values]>([
  ['168', [], FOR_EVER],
  ['168', [{}], FOR_EVER],
  ['168', [{ ...FOR_EVER, [HOURS]: '168' }], {}],
  ['24', [], {}],
])(
  'with log.retention.hours=%s that 0.8.0 had overruled, and after %j, that line keeps %j',
  (hours, starts, kept) => {
    const stored = applied(started([[1, FOR_EVER]]), [statementRecord(1, HOURS, hours)]);
    const image = started(
      starts.map((values) => [1, values]),
      stored,
    );
    expect(keptBy(image, 1, { [HOURS]: hours })).toEqual(kept);
  },
);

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

  test('a policy that the brokers lose one by one never lets the topics of that time expire', () => {
    const compact = { [POLICY]: 'compact' };
    const before = applied(
      started([
        [1, compact],
        [2, compact],
      ]),
      [...topic('t'), ...topic('own', { 'cleanup.policy': 'delete' })],
    );
    const between = started(
      [
        [1, {}],
        [2, compact],
      ],
      before,
    );
    expect([keptBy(between, 1), holdsOf(between)]).toEqual([{ [POLICY]: '' }, []]);
    const after = started([[2, {}]], between);
    expect([keptBy(after, 1), holdsOf(after)]).toEqual([{}, ['t cleanup.policy']]);
    const ofController = statementRecords(
      after,
      { id: 9, isControllerOnly: true },
      statementOf({ [POLICY]: 'delete' }),
    );
    expect(holdsOf(applied(after, ofController))).toEqual(['t cleanup.policy']);
  });

  test('the retention of an import lasts until a node states one', () => {
    const imported = applied(emptyImage(''), [importStatement(-1)]);
    const keptAfter = (values: Values): Values => keptBy(started([[1, values]], imported), 1);
    expect([keptAfter({}), keptAfter({ 'log.retention.bytes': '5' }), keptAfter(SHORT)]).toEqual([
      FOR_EVER,
      FOR_EVER,
      {},
    ]);
  });

  test("a dedicated controller's retention does not end that of an import", () => {
    const imported = applied(emptyImage(''), [importStatement(-1)]);
    const records = statementRecords(imported, { id: 9, isControllerOnly: true }, statementOf(SHORT));
    expect(keptBy(applied(imported, [registration(9), ...records]), 1)).toEqual(FOR_EVER);
  });

  test('a restore and an export onto another node keep what any broker kept', () => {
    const compact = { [POLICY]: 'compact' };
    const starts = [1, 2].map((id) => [id, compact] as const);
    const saved = applied(started(starts), [override('2', TIME, '-1')]);
    const restored = applied(emptyImage(''), restoredStatements(saved, [7]));
    expect([keptBy(restored, 7), Object.fromEntries(mergedRetention(saved))]).toEqual([
      FOR_EVER,
      { ...compact, ...FOR_EVER },
    ]);
    expect(holdsOf(started([[7, {}]], applied(restored, topic('t'))))).toEqual(['t cleanup.policy']);
  });
});

test('a written retention ends no hold of a mirror, which shows what its source keeps', () => {
  const hold = { 'retention.ms': HOLDS['retention.ms']! };
  const image = applied(emptyImage(''), [
    ...topic('own', hold),
    ...topic('t', { ...hold, 'mirror.name': 'm' }),
  ]);
  expect(holdsOf(registered(image, 1, { [HOURS]: '1' }))).toEqual(['t retention.ms']);
});

const [ROLL, SIZE, NO_AGE] = ['log.roll.ms', 'log.segment.bytes', Number.MAX_SAFE_INTEGER];

test.each<[starts: Values[], ofAll: Values, own: Values, limits: [ageMs: number, sizeBytes: number]]>([
  [[], {}, {}, [7 * DAY_MS, 2 ** 30]],
  [[{ 'log.roll.hours': '24', [SIZE]: '2000000' }], {}, {}, [DAY_MS, 2_000_000]],
  [[{ 'log.roll.hours': '24', [ROLL]: '5000000' }], {}, {}, [5e6, 2 ** 30]],
  [[{ [ROLL]: '5000000', [SIZE]: '2000000' }, {}], {}, {}, [7 * DAY_MS, 2 ** 30]],
  [[{ [ROLL]: '5000000' }], { [ROLL]: '6000000' }, {}, [6e6, 2 ** 30]],
  [
    [{ [ROLL]: '5000000' }],
    { [ROLL]: '6000000' },
    { 'segment.ms': '7000000', 'segment.bytes': '3000000' },
    [7e6, 3_000_000],
  ],
  [[], {}, { 'segment.ms': '9223372036854775807' }, [NO_AGE, 2 ** 30]],
  [[{ [POLICY]: 'compact' }], {}, { 'segment.ms': '7000000' }, [NO_AGE, 2 ** 30]],
  [
    [{ [POLICY]: 'compact' }],
    {},
    { 'segment.ms': '7000000', 'cleanup.policy': 'compact,delete' },
    [7e6, 2 ** 30],
  ],
  [[], {}, { 'segment.ms': '1000' }, [3_600_000, 2 ** 30]],
])(
  'after the starts %j, with %j for all brokers and %j, segments had the limits %j',
  (starts, ofAll, own, limits) => {
    const image = applied(started(starts.map((values) => [2, values])), [
      ...Object.entries(ofAll).map((one) => override('', ...one)),
      ...topic('t', own),
      { kind: 'partition', topicId: 't', index: 0, replicas: [2], directories: ['d'], epochFloor: 0 },
    ]);
    expect(Object.values(originalSegmentLimits(image, { topicId: 't', partition: 0 })!)).toEqual(limits);
  },
);

describe('a node whose earlier settings are unknown', () => {
  const earlier = (records: readonly MetadataRecord[]) =>
    applied(emptyImage(''), [registration(1), ...records]);

  const HELD = ['t retention.ms'];

  test.each<[string, MetadataRecord[], string[]]>([
    ['the default retention', [...topic('t'), ...topic('young')], HELD],
    ['only a limit on its size', topic('t', { 'retention.bytes': '5' }), HELD],
    ['its own retention', topic('t', { 'retention.ms': '-1' }), []],
    ['compaction', topic('t', { 'cleanup.policy': 'compact' }), []],
    ['a dynamic default', [...topic('t'), override('', TIME, '-1')], []],
    ['the retention of an import', [...topic('t'), importStatement(5)], []],
    ['a coordinator', topic('__share_group_state'), []],
    ['been deleted', [], []],
  ])('has overdue records in a topic that has %s', (_case, records, holds) => {
    const image = registered(earlier(records), 1, {}, ['t', '__share_group_state']);
    expect([holdsOf(image), keptBy(image, 1)]).toEqual([holds, {}]);
  });

  test('infers nothing once it has started, and ends the hold when it states a time', () => {
    const image = earlier(topic('t'));
    const [held, known] = [registered(image, 1, {}, ['t']), registered(image, 1, {})];
    const later = [
      registered(held, 1, {}),
      registered(held, 1, { [HOURS]: '168' }),
      registered(known, 1, {}, ['t']),
    ];
    expect(later.map(holdsOf)).toEqual([HELD, [], []]);
    expect([image, known].map(hasUnknownRetention)).toEqual([true, false]);
  });

  test.each<Values>([{ [HOURS]: '168' }, { [POLICY]: 'compact' }])(
    'infers nothing if it states %j',
    (values) => {
      expect(holdsOf(registered(earlier(topic('t')), 1, values, ['t']))).toEqual([]);
    },
  );

  test('takes records for evidence only if a short stop cannot explain them', () => {
    const nowMs = 100 * DAY_MS;
    const timestamps = [nowMs - 8 * DAY_MS, nowMs - 8 * DAY_MS - 1, -1];
    expect(timestamps.map((timestamp) => isLongOverdue(timestamp, nowMs))).toEqual([false, true, false]);
  });
});
