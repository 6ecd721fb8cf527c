import { ErrorCode } from '../../../protocol';
import {
  batchPositions,
  buildBatch,
  CompressionCode,
  type PlainRecord,
  recordsOf,
} from '../../../protocol/batch';
import { SHARE_VERSION } from '../../../src/metadata/features';
import { topicConfig } from '../../support/fixtures';
import { OTHER_TOPIC_ID, Reply, TOPIC_ID } from '../../support/partition-world';
import { ShareWorld } from './share-world';

const [GAP, ACCEPT, RELEASE, REJECT] = [0, 1, 2, 3] as const;
const NAME = 'errors.deadletterqueue.topic.name';
const ENABLED = { 'errors.deadletterqueue.group.enable': 'true' };
const COPY = { 'errors.deadletterqueue.copy.record.enable': 'true' };
const REJECTED = 'Offset rejected by client.';
const EXCEEDED = 'Offset delivery count exceeded the threshold.';
const sharePartition = { groupId: 'g', topicId: TOPIC_ID, partition: 0 };

type Settings = Readonly<Record<string, string>>;

class World extends ShareWorld {
  constructor(group: Settings = {}, topic: Settings | null = ENABLED, broker: Settings = {}) {
    const defaults = { 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '2' };
    super({ ...defaults, [NAME]: 'dlq.g', ...group }, broker);
    if (topic !== null) this.createTopic(topic);
  }

  createTopic(configs: Settings): void {
    const topicId = OTHER_TOPIC_ID;
    this.apply(
      { kind: 'topic', topicId, name: 'dlq.g' },
      { kind: 'partition', topicId, index: 0, replicas: [1] },
    );
    for (const [name, value] of Object.entries(configs))
      this.apply({ kind: 'topic-config', topicName: 'dlq.g', name, value });
    this.partitions.create(0, topicConfig(configs), topicId);
  }

  /** Appends one batch of `key=value` or `value`. */
  produce(texts: readonly string[], compression: CompressionCode = CompressionCode.none): void {
    const records = texts.map((text) => {
      const [value, key] = text.split('=').reverse();
      const headers = [{ key: 'own', value: null }];
      return {
        timestamp: 1,
        key: key === undefined ? null : Buffer.from(key),
        value: Buffer.from(value!),
        headers,
      };
    });
    this.partitions.append(this.log, buildBatch({ records, compression }));
  }

  rejectAll(texts: readonly string[], compression?: CompressionCode): void {
    this.produce(texts, compression);
    this.take('m');
    this.settle('m', 0, texts.length - 1, REJECT);
    this.partitions.pass(1_000);
  }

  get letters(): readonly PlainRecord[] {
    const outcome = this.partitions.fetch(this.partitions.create(0, undefined, OTHER_TOPIC_ID), 0);
    const bytes = Buffer.concat(outcome.buffers);
    outcome.release();
    return [...batchPositions(bytes)].flatMap((at) => [...recordsOf(bytes, at)]);
  }

  /** Offset, delivery count and message of each dead letter. */
  get summaries(): readonly string[] {
    return this.letters.map(({ headers }) => [2, 4, 5].map((at) => headers[at]!.value).join(' '));
  }

  get contents(): readonly string[] {
    return this.letters.map(({ key, value }) => `${key}=${value}`);
  }

  get startOffset(): number {
    return this.shares.find(sharePartition)!.share!.startOffset;
  }
}

test('a rejected record gets a dead letter with six headers and no content, and is archived', () => {
  const world = new World();
  world.produce(['a', 'k=b', 'c']);
  world.take('m');
  world.settle('m', 0, 2, ACCEPT, REJECT, GAP);
  world.partitions.pass(200);
  expect(world.contents).toEqual(['null=null']);
  expect(world.letters[0]!.headers.map(({ key, value }) => `${key}=${value}`)).toEqual([
    '__dlq.errors.topic=t',
    '__dlq.errors.partition=0',
    '__dlq.errors.offset=1',
    '__dlq.errors.group=g',
    '__dlq.errors.delivery.count=1',
    `__dlq.errors.message=${REJECTED}`,
  ]);
  expect([world.startOffset, world.lines]).toEqual([3, []]);
  world.restart('power');
  expect(world.take('m')).toBe('');
  expect(world.letters).toHaveLength(1);
});

test.each<[string, (world: World) => void, string]>([
  ['is released', (world) => world.settle('m', 0, 0, RELEASE), EXCEEDED],
  ['loses its lock', (world) => world.partitions.pass(30_000), EXCEEDED],
  ['is held by the last member when it leaves', (world) => world.leave('m'), EXCEEDED],
  ['is rejected', (world) => world.settle('m', 0, 0, REJECT), REJECTED],
])('a record that %s on its last delivery gets a dead letter', (_how, giveUp, message) => {
  const world = new World();
  world.produce(['a']);
  world.take('m');
  world.settle('m', 0, 0, RELEASE);
  expect(world.take('m')).toBe('0:a*');
  giveUp(world);
  world.partitions.pass(200);
  expect(world.summaries).toEqual([`0 2 ${message}`]);
  expect(world.take('n')).toBe('');
});

test.each([CompressionCode.none, CompressionCode.gzip])(
  'keys and values of codec %d are copied in batches that fit the topic, or left out if they cannot fit',
  (compression) => {
    const world = new World(COPY, { ...ENABLED, 'max.message.bytes': '1000' });
    const [medium, large] = ['m'.repeat(600), 'l'.repeat(1_000)];
    world.rejectAll(['k=a', medium, medium, `k=${large}`, 'b'], compression);
    expect(world.contents).toEqual(['k=a', `null=${medium}`, `null=${medium}`, 'null=null', 'null=b']);
    expect(world.lines).toEqual([expect.stringMatching(/^warn .* only headers/)]);
  },
);

test('a compacted topic gets the dead letters that have a key, and the others are reported', () => {
  const world = new World(COPY, { ...ENABLED, 'cleanup.policy': 'compact' });
  world.rejectAll(['k=a', 'b', 'l=c']);
  expect([world.contents, world.startOffset]).toEqual([['k=a', 'l=c'], 3]);
  expect(world.lines.at(-1)).toMatch(/^error .* without dead letters .* INVALID_RECORD/);
});

describe('while the dead-letter partition is unavailable', () => {
  function waiting(): World {
    const world = new World(COPY);
    world.appendError = ErrorCode.NOT_ENOUGH_REPLICAS;
    world.rejectAll(['a', 'b']);
    world.partitions.pass(10_000);
    return world;
  }

  test.each<[string, (world: World) => void]>([
    ['nothing else happens', () => {}],
    ['the last member leaves', (world) => world.leave('m')],
    [
      'the broker loses power',
      (world) => {
        world.restart('power');
        world.partitions.create(0, undefined, OTHER_TOPIC_ID);
        world.take('n');
      },
    ],
  ])(
    'records are neither delivered nor archived, and get their dead letters later if %s',
    (_what, happen) => {
      const world = waiting();
      expect([world.take('n'), world.startOffset]).toEqual(['', 0]);
      expect(world.lines).toEqual([expect.stringMatching(/^warn .*offsets 0 to 1: .* NOT_ENOUGH_REPLICAS/)]);
      happen(world);
      world.appendError = null;
      world.partitions.pass(3_000);
      expect(world.summaries).toEqual([`0 1 ${REJECTED}`, `1 1 ${REJECTED}`]);
      expect(world.contents).toEqual(['null=a', 'null=b']);
      expect([world.take('n'), world.startOffset]).toEqual(['', 2]);
    },
  );

  test('the state is stored in the bytes of docs/internals/storage-format.md', () => {
    const world = waiting();
    const stored = Buffer.concat(world.partitions.fetch(world.stateLog, 0).buffers);
    const [record] = recordsOf(stored, [...batchPositions(stored)].at(-1));
    // First offset 0, last offset 1, delivery state 3, delivery count 1.
    expect(record!.value!.toString('hex')).toContain('0000000000000000' + '0000000000000001' + '03' + '0001');
  });

  test('the start does not pass records that the log deletes, and their dead letters have only headers', () => {
    const world = waiting();
    world.produce(['c']);
    const deleted = new Reply();
    world.log.deleteRecords({ offset: 3, timeoutMs: 1_000 }, deleted.take);
    world.partitions.until(() => deleted.isThere);
    expect([world.take('m'), world.startOffset]).toEqual(['', 0]);
    world.appendError = null;
    world.partitions.pass(3_000);
    expect([world.contents, world.startOffset]).toEqual([['null=null', 'null=null'], 3]);
  });
});

test.each<[string, Settings, Settings | null, RegExp]>([
  ['does not exist', {}, null, /"dlq.g" does not exist/],
  ['is not enabled', {}, {}, /does not have errors.deadletterqueue.group.enable=true/],
  ['lacks the prefix', { [NAME]: 't' }, ENABLED, /"t" does not start with "dlq."/],
])('if the topic %s, records are archived with an error in the log', (_why, group, topic, error) => {
  const world = new World(group, topic);
  world.rejectAll(['a']);
  expect([world.startOffset, world.lines]).toEqual([1, [expect.stringMatching(error)]]);
});

test('a topic that this broker does not know yet is not taken for missing', () => {
  const world = new World({}, null);
  world.controller = (_topic, _validateOnly, done) => done(ErrorCode.REQUEST_TIMED_OUT);
  world.rejectAll(['a']);
  expect(world.startOffset).toBe(0);
  world.controller = (_topic, _validateOnly, done) => {
    world.createTopic(ENABLED);
    done(ErrorCode.NONE);
  };
  world.partitions.pass(3_000);
  expect(world.summaries).toEqual([`0 1 ${REJECTED}`]);
});

test('a missing topic is created if the broker allows that', () => {
  const world = new World({}, null, { 'errors.deadletterqueue.auto.create.topics.enable': 'true' });
  world.controller = ({ configs }, validateOnly, done) => {
    if (!validateOnly)
      world.createTopic(Object.fromEntries(configs.map(({ name, value }) => [name, value!])));
    done(ErrorCode.NONE);
  };
  world.rejectAll(['a']);
  expect([world.summaries, world.lines]).toEqual([[`0 1 ${REJECTED}`], []]);
});

test('with share.version 1 records are archived without dead letters, and a warning names the upgrade', () => {
  const world = new World();
  world.apply({ kind: 'feature-level', name: SHARE_VERSION, level: 1 });
  world.rejectAll(['a']);
  expect([world.letters, world.startOffset]).toEqual([[], 1]);
  expect(world.lines).toEqual([expect.stringMatching(/^warn .*pyralog cluster upgrade/)]);
});
