// The tests start each part of a mirror themselves, on a simulated broker whose metadata can be outdated or slow.
import { ErrorCode } from '../../../../../protocol';
import type { LazyMirrors, MirrorContext } from '../../../../../src/broker/mirrors';
import { committedOffsets } from '../../../../../src/client/admin/groups';
import { deleteTopics } from '../../../../../src/client/admin/topics';
import type { Cluster } from '../../../../../src/client/cluster';
import { ResourceType } from '../../../../../src/config/config-entry';
import { mirrorPartitionKey } from '../../../../../src/config/mirror-config';
import type { Metadata, MetadataImage } from '../../../../../src/metadata/types';
import { beginPromotion, defineMirror } from '../../../../../src/migration/mirror/admin/control';
import { isStartSettled } from '../../../../../src/migration/mirror/admin/start-outcome';
import { ownClient, sourceClient } from '../../../../../src/migration/mirror/live/clients';
import { alteration, Definition } from '../../../../../src/migration/mirror/live/definition';
import { GroupSync, type LastSeen } from '../../../../../src/migration/mirror/live/group-sync';
import { LedPartitions } from '../../../../../src/migration/mirror/live/led-partitions';
import { Mirrors } from '../../../../../src/migration/mirror/live/mirrors';
import { Supervisor } from '../../../../../src/migration/mirror/live/supervisor';
import { Timers } from '../../../../../src/migration/mirror/live/timers';
import { syncTopics } from '../../../../../src/migration/mirror/live/topic-sync';
import { brokerCaller } from '../../../../../src/security/principal';
import { ClusterWorld } from '../../../../support/cluster-world';
import { lineLogger } from '../../../../support/fixtures';
import { clientOf, partitionText, Source } from '../../common/source';

let cluster: ClusterWorld;
let source: Source;
let here: Cluster;
let context: MirrorContext;
let definition: Definition;
let timers: Timers;
let lastSeen: LastSeen;
let lines: string[];
/** The connection to the controller. A request is recorded as the first words of its keys, or as a topic count. */
let link: { requests: string[]; delayMs: number; outdated: MetadataImage | null };

beforeEach(async () => {
  cluster = new ClusterWorld({ nodeIds: [1], config: { 'offsets.topic.num.partitions': '1' } });
  source = new Source(cluster.world);
  await cluster.start();
  const broker = cluster.broker(1);
  const { config, endOffsets, host, metadata: real, mirrors, nodeId } = broker.services;
  (mirrors as LazyMirrors).close();
  link = { requests: [], delayMs: 0, outdated: null };
  const send = (text: string, run: () => void): void => {
    link.requests.push(text);
    host.monotonic.after(link.delayMs, run);
  };
  const metadata = {
    get image() {
      return link.outdated ?? real.image;
    },
    alterConfigs: (request, done) =>
      send(
        request.resources.flatMap(({ changes }) => changes.map(({ name }) => name.split('.')[0])).join(),
        () => real.alterConfigs(request, done),
      ),
    createTopics: (request, done) =>
      send(`create ${request.topics.length}`, () => real.createTopics(request, done)),
    createPartitions: (request, done) =>
      send(`grow ${request.topics.length}`, () => real.createPartitions(request, done)),
    isOffline: (id) => real.isOffline(id),
  } as Metadata;
  lines = [];
  context = {
    services: { config, endOffsets, host, metadata, nodeId },
    logger: lineLogger(lines),
    replicaOf: (topicId, index) => broker.services.partitions.get(topicId, index) as never,
    connect: (id, stream) => broker.connect(id, stream, brokerCaller),
  };
  here = clientOf(cluster.world, '10.0.0.1');
  definition = new Definition('old', metadata);
  timers = new Timers(host.monotonic);
  lastSeen = { groups: [], copied: new Map() };
  source.add('t', { log: '0:ab' });
  await source.run(defineMirror(here, 'old', settingsWith({ topics: '*', groups: '*' })));
  await sync();
  await source.pass(50);
  link.requests.length = 0;
  source.requests.length = 0;
});

const settingsWith = (more: Record<string, string> = {}) =>
  new Map(Object.entries({ 'bootstrap.servers': `${source.host}:9092`, ...more }));
const sync = () => source.run(syncTopics(source.client, context.services.metadata, definition));
const promote = () => source.run(beginPromotion(here, 'old'));
const lead = (client: Cluster | Error = source.client) =>
  new LedPartitions(context, definition, client, timers);
const supervise = (client: Cluster | Error = source.client) =>
  new Supervisor(context, definition, client, timers, lastSeen);
const reasonsOf = (led: LedPartitions) =>
  [...led.statuses()].map(([name, { reason }]) => `${name} ${reason}`);
const mark = (kind: 'sealed' | 'stopped', value: string) =>
  source.run(definition.record([[mirrorPartitionKey(kind, definition.topics[0]!.id, 0), value]]));
const groupOf = (group: string, partition = 0) => ({
  group,
  hasMembers: false,
  offsets: [{ topic: 't', partition, offset: 0, metadata: null }],
});
function freezeMetadata(): void {
  link.outdated = context.services.metadata.image;
}

describe('a definition', () => {
  test('records at most 500 changes per request, and reports a rejection', async () => {
    for (const [count, sizes] of [
      [0, []],
      [500, [500]],
      [501, [500, 1]],
    ] as const) {
      await source.run(definition.record(Array.from({ length: count }, (_, at) => [`claim.x.${at}`, null])));
      expect(link.requests.splice(0).map((text) => text.split(',').length)).toEqual(sizes);
    }
    await expect(source.run(definition.record([['claim.x.0', '1']]))).rejects.toThrow(
      'cannot change the metadata here: Mirror old has changed meanwhile.',
    );
  });

  test('lists its topics again only after a change, and creates 20 topics per request', async () => {
    const { topics } = definition;
    await sync();
    expect([definition.topics === topics, link.requests]).toEqual([true, []]);
    for (let at = 0; at < 40; at++) source.add(at === 0 ? 'u' : `invalid ${at}`);
    expect([(await sync()).problems.length, link.requests]).toEqual([39, ['create 20', 'create 20']]);
    expect(definition.topics.map(({ name }) => name).sort()).toEqual(['t', 'u']);
  });
});

test("a client may state only the source's retention, which stays until the source has another", async () => {
  const set = (key: string, value: string | null) =>
    source.run(
      definition.alter([{ ...alteration(ResourceType.topic, 't', [[key, value]]), isOfMirror: false }]),
    );
  const results = [];
  for (const [key, value] of [
    ['retention.ms', '-1'],
    ['segment.ms', '604800000'],
    ['retention.ms', '604800000'],
    ['retention.ms', null],
  ] as const)
    results.push((await set(key, value))[0]!.errorCode === 0);
  expect(results).toEqual([false, false, true, false]);
  const values = [];
  for (const configs of [{}, { 'retention.ms': '5' }, {}] as Record<string, string>[]) {
    source.topics.get('t')!.configs = configs;
    await sync();
    values.push(definition.topics[0]!.configs.get('retention.ms'));
  }
  expect(values).toEqual(['604800000', '5', undefined]);
});

describe('a leader', () => {
  test('sends its claim once, and fetches only after it is committed', async () => {
    link.delayMs = 300;
    lead();
    await source.pass(280);
    expect(source.requests).toEqual([]);
    await source.pass(400);
    expect([link.requests, await source.run(partitionText(here, 't'))]).toEqual([['claim'], '0..2 0:ab']);
  });

  test('with outdated metadata copies nothing, and repeats its claim after a pause', async () => {
    freezeMetadata();
    await promote();
    const led = lead();
    await source.pass(390);
    expect([link.requests, source.requests, reasonsOf(led)]).toEqual([
      ['claim', 'claim'],
      [],
      ['t-0 cannot change the metadata here: Mirror old has changed meanwhile.'],
    ]);
  });

  test('goes on copying when only the renewal of its claim fails', async () => {
    source.topics.get('t')!.configs = { 'cleanup.policy': 'compact', 'delete.retention.ms': '1' };
    await sync();
    const led = lead();
    await source.pass(300);
    freezeMetadata();
    await promote();
    link.requests.length = 0;
    source.requests.length = 0;
    cluster.node(1).machine.brokerTime.advance(10_000);
    await source.pass(400);
    expect([link.requests[0], source.count('Metadata'), reasonsOf(led)]).toEqual(['claim', 0, ['t-0 null']]);
  });

  test('claims and seals once, even with a slow controller, and does not contact the source', async () => {
    await promote();
    link.delayMs = 120;
    const writes = jest.spyOn(context.replicaOf(definition.topics[0]!.id, 0)!, 'writeVerbatim');
    lead();
    await source.pass(800);
    expect([link.requests, writes.mock.calls.length, source.requests]).toEqual([['claim', 'sealed'], 1, []]);
  });

  test.each([
    ['sealed', ['sealed'], 't-0 null'],
    ['stopped', ['stopped', 'claim'], 't-0 0'],
  ] as const)('does not look up a partition that is recorded as %s', async (kind, requests, reason) => {
    await mark(kind, '0');
    const led = lead();
    await source.pass(300);
    expect([link.requests, source.requests, reasonsOf(led)]).toEqual([requests, [], [reason]]);
  });

  test('gives up a released topic, even if its metadata still lists it', async () => {
    const led = lead();
    await source.pass(300);
    freezeMetadata();
    await promote();
    await source.run(definition.alter([alteration(ResourceType.topic, 't', [['mirror.name', null]])]));
    expect(reasonsOf(led)).toEqual([]);
    await source.pass(150);
    source.requests.length = 0;
    await source.pass(300);
    expect([link.requests, source.requests]).toEqual([['claim', 'mirror'], []]);
  });

  test('gives up a replica that its broker no longer hosts', async () => {
    const led = lead();
    await source.pass(300);
    context.replicaOf = () => undefined;
    await source.pass(300);
    expect([reasonsOf(led), source.streams.size]).toEqual([[], 1]);
  });

  test('waits for one look-up at a time, and ignores its result after closing', async () => {
    source.delaysMs.Metadata = 400;
    const lookUps = jest.spyOn(source.client, 'describe');
    lead();
    await source.pass(300);
    timers.close();
    await source.pass(400);
    expect([lookUps.mock.calls, source.count('ApiVersions')]).toEqual([[[['t']]], 0]);
  });

  test('keeps its fetch connection while look-ups fail, and closes it at once in the end', async () => {
    const led = lead();
    await source.pass(300);
    source.topics.get('t')!.errorCode = ErrorCode.LEADER_NOT_AVAILABLE;
    source.topics.get('t')!.partitions = [];
    source.onFetch = () => ({ responses: [] });
    await source.pass(2_000);
    expect([source.count('Metadata'), reasonsOf(led)]).toEqual([2, ['t-0 null']]);
    source.delaysMs = { Metadata: 60_000, Fetch: 9_000 };
    await source.pass(5_200);
    expect(reasonsOf(led)).toEqual(['t-0 null']);
    const { size } = source.streams;
    timers.close();
    led.close();
    await source.pass(50);
    expect(source.streams.size).toBe(size - 1);
  });

  test.each([
    [1, false],
    [-1, true],
  ])('whose second partition has leader %i turns to another broker: %s', async (leaderId, expected) => {
    source.add('u', { log: '', leaderId });
    await sync();
    await source.pass(50);
    const rotations = jest.spyOn(source.client, 'rotate');
    lead();
    await source.pass(90);
    expect([rotations.mock.calls.length > 0, source.streams.size]).toEqual([expected, 2]);
  });
});

describe('a supervisor', () => {
  test('that is not registered reports and reads nothing, and forgets the groups', async () => {
    link.outdated = { ...context.services.metadata.image, brokers: new Map() };
    lastSeen.groups = [groupOf('g')];
    const supervisor = supervise();
    await source.pass(50);
    expect([supervisor.status, source.requests, lastSeen.groups]).toEqual([null, [], []]);
  });

  test.each([ErrorCode.NONE, ErrorCode.INVALID_GROUP_ID])(
    'that is closed ignores a response with code %i',
    async (errorCode) => {
      source.groups = [{ groupId: 'g', errorCode }];
      const supervisor = supervise();
      timers.close();
      await source.pass(200);
      expect([source.count('OffsetFetch'), lastSeen.groups, lines, supervisor.status!.ageMs]).toEqual([
        1,
        [],
        [],
        -1,
      ]);
    },
  );

  test.each([
    [ErrorCode.NONE, 1, 0],
    [ErrorCode.INVALID_GROUP_ID, 2, 1],
  ])(
    'pauses as long as a slow round took, unless it failed: code %i',
    async (errorCode, rounds, rotationCount) => {
      source.groups = [{ groupId: 'g', errorCode, offsets: {} }];
      source.delaysMs.DescribeConfigs = 1_500;
      const rotations = jest.spyOn(source.client, 'rotate');
      supervise();
      await source.pass(2_800);
      expect([source.count('DescribeConfigs'), rotations.mock.calls.length]).toEqual([rounds, rotationCount]);
      await source.pass(500);
      expect(source.count('DescribeConfigs')).toBe(2);
    },
  );

  test.each([
    [0, 1],
    [7, 5],
  ])('promotes after syncing an offset of partition %i, %i times', async (partition, count) => {
    await source.run(committedOffsets(here, 'g'));
    await promote();
    await mark('sealed', '0');
    lastSeen.groups = [groupOf('g', partition)];
    const syncs = jest.spyOn(context.services, 'endOffsets');
    supervise();
    while (!lines.some((line) => line.startsWith('info')) && syncs.mock.calls.length < 9)
      await source.pass(20);
    expect([syncs.mock.calls.length, lastSeen.groups, definition.settings.get('state')]).toEqual([
      count,
      [],
      'promoted',
    ]);
  });

  test('does not finish a promotion while one topic cannot be released', async () => {
    source.add('u');
    await sync();
    await promote();
    await source.run(
      definition.record(definition.topics.map(({ id }) => [mirrorPartitionKey('sealed', id, 0), '0'])),
    );
    freezeMetadata();
    await source.run(deleteTopics(here, ['u']));
    supervise();
    await source.pass(250);
    link.outdated = null;
    expect(definition.settings.get('state')).toBe('promoting');
    await source.pass(250);
    expect(definition.settings.get('state')).toBe('promoted');
  });
});

test('the copied offsets are remembered only for current groups, and not for a partition without a leader', async () => {
  const groups = new GroupSync(context.services, here, lastSeen);
  const remembered = () =>
    [...lastSeen.copied].map(([group, offsets]) => [
      group,
      ...Array.from(offsets.values(), ({ source }) => source),
    ]);
  await source.run(groups.sync([groupOf('gone'), groupOf('kept')]));
  await source.run(groups.sync([groupOf('kept'), groupOf('unknown', 7)]));
  expect(remembered()).toEqual([['kept', 0], ['unknown']]);
  freezeMetadata();
  await source.run(deleteTopics(here, ['t']));
  const { problems } = await source.run(groups.sync([groupOf('new')]));
  expect([problems, remembered()]).toEqual([['Group new: t-0 has no leader here'], [['new']]]);
});

describe.each([0, 4_000])(
  'a start with a timeout of 3 s, whose requests to the controller take %d ms,',
  (delayMs) => {
    test.each([
      [500, []],
      [2_900, []],
      [Infinity, ['Group g: u-0 has no leader here']],
    ])('and whose new partition has no leader for %d ms, reports %j', async (electionMs, problems) => {
      const { services } = context;
      const startedMs = timers.nowMs();
      const elapsedMs = () => timers.nowMs() - startedMs;
      const endOffsets: typeof services.endOffsets = (partitions, done) =>
        elapsedMs() < delayMs + electionMs
          ? done(partitions.map(() => -1))
          : services.endOffsets(partitions, done);
      context = { ...context, services: { ...services, endOffsets } };
      link.delayMs = delayMs;
      source.add('u', { log: '0:ab' });
      source.groups = [{ groupId: 'g', offsets: { 'u-0': 1 } }];
      const supervisor = supervise();
      const isSettled = () => isStartSettled(supervisor.status!, elapsedMs(), 3_000);
      while (!isSettled() && elapsedMs() < 15_000) await source.pass(100);
      expect([isSettled(), supervisor.status]).toMatchObject([true, { error: null, problems }]);
    });
  },
);

test('only mirrors are run, and closing them ends their reports, requests and connections', async () => {
  const defaults = alteration(ResourceType.broker, '', [['log.retention.ms', '100000']]);
  expect(await source.run(definition.alter([{ ...defaults, isOfMirror: false }]))).toMatchObject([
    { errorCode: 0 },
  ]);
  const mirrors = new Mirrors(context);
  const keysOf = (name: string) => [...new Map(mirrors.statusOf(name)).keys()];
  mirrors.update();
  await source.pass(300);
  expect([keysOf(''), keysOf('old')]).toEqual([
    [],
    ['status.sync', 'status.topic.t', 'status.needed.t', 'status.partition.t-0'],
  ]);
  source.delaysMs.Fetch = 9_000;
  await source.pass(150);
  mirrors.close();
  source.requests.length = 0;
  await source.pass(1_200);
  expect([keysOf('old'), source.requests, source.streams.size]).toEqual([[], [], 1]);
});

test('a connection that opens after its mirror was closed is closed again', async () => {
  const opened = sourceClient(context, 'old', settingsWith(), timers).open(
    { host: source.host, port: 9092 },
    1_000,
  );
  timers.close();
  await expect(source.run(opened)).rejects.toThrow('The mirror is closed');
  await source.pass(50);
  expect([source.requests, source.streams.size]).toEqual([[], 1]);
});

test('the client of its own cluster reaches only brokers', async () => {
  const opened = ownClient(context, timers).open({ host: 'other', port: 1 }, 1_000);
  await expect(source.run(opened)).rejects.toThrow('Cannot reach other: there is no link to it');
});

test('the client of the source logs in with the account in its settings', async () => {
  const account = { 'sasl.username': 'ann', 'sasl.password': 'secret' };
  const cases: [string, Record<string, string>, RegExp][] = [
    ['PLAIN', account, /< ann secret>/],
    ['PLAIN', {}, /< {2}>/],
    ['SCRAM-SHA-256', account, /<n,,n=ann,r=[\w-]{32}>/],
    ['SCRAM-SHA-512', { ...account, 'sasl.token': 'true' }, /<n,,n=ann,r=[\w-]{32},tokenauth=true>/],
  ];
  for (const [mechanism, more, message] of cases) {
    const settings = settingsWith({
      'security.protocol': 'SASL_PLAINTEXT',
      'sasl.mechanism': mechanism,
      ...more,
    });
    await expect(source.run(sourceClient(context, 'old', settings, timers).any())).rejects.toThrow(message);
  }
});
