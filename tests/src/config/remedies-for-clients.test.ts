// Follows the advice of clients' problems word for word, where it names a setting of the broker or of a topic.
import { apiByKey, ErrorCode } from '../../../protocol';
import { CompressionCode } from '../../../protocol/batch';
import { ROWS } from '../../../src/broker/problems/error-table';
import { brokerKeys } from '../../../src/config/broker-config';
import { ResourceType } from '../../../src/config/config-entry';
import { topicKeyByName } from '../../../src/config/topic-keys';
import { ruleOf } from '../../support/acls';
import { DAY_MS, isKept, SOON, writeAged } from '../../support/aged-records';
import { alterConfigs } from '../../support/configs';
import { findCoordinator, Member } from '../../support/groups';
import { elapse } from '../../support/memory-client';
import { problemsOf, problemText } from '../../support/problems';
import { followed, type Lines, type Remedy, set, setTo } from '../../support/remedies';
import { ShareMember } from '../../support/share-groups';
import type { SimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, fetchFrom, produceTo } from '../../support/topics';
import { startTransactionBroker, TransactionalWriter } from '../../support/transactions';

const BASE: Lines = {
  ...SOON,
  'group.initial.rebalance.delay.ms': '0',
  'offsets.topic.num.partitions': '1',
  'transaction.state.log.num.partitions': '1',
  'share.coordinator.state.topic.num.partitions': '1',
};

let broker: SimulatedBroker;
/** Each attempt uses other groups than the one before. */
let group = 'g';

/** Resolves with whether the client gets what it wants. */
type Attempt = () => Promise<boolean>;

async function ask(apiKey: number, version: number, body: object): Promise<boolean> {
  const { request, response } = apiByKey(apiKey)!;
  return !/"errorCode":[^0]/.test(JSON.stringify(await broker.request(request, response, version, body)));
}

const nowMs = (): number => broker.machine.host.brokerTime.nowMs();
const writes =
  (sizeBytes: number, ageMs = 0): Attempt =>
  async () => {
    const records = batch([{ value: Buffer.alloc(sizeBytes), timestamp: nowMs() - ageMs }]);
    return (await produceTo(broker, 't', records).catch(() => null))?.errorCode === ErrorCode.NONE;
  };
const readsOldRecord: Attempt = async () => {
  const { baseOffset } = await produceTo(broker, 't', batch([{ timestamp: nowMs() - 2 * DAY_MS }]));
  await elapse(broker.world, 300);
  return (await fetchFrom(broker, 't', baseOffset)).errorCode === ErrorCode.NONE;
};
const joins =
  (sessionTimeoutMs: number): Attempt =>
  async () =>
    (await (await Member.connect(broker, group, { sessionTimeoutMs })).join()).errorCode === ErrorCode.NONE;
const heartbeat = (memberId: string): Promise<boolean> =>
  ask(68, 1, {
    groupId: group,
    memberId,
    memberEpoch: 0,
    rebalanceTimeoutMs: 1_000,
    subscribedTopicNames: ['t'],
    topicPartitions: [],
  });

const LARGE = String(4 * 2 ** 20);
const YEAR = String(365 * DAY_MS);
/** Uses one of several keys that the advice offers. */
const setNth =
  (at: number, value: string): Remedy =>
  (lines, ...names) =>
    set(lines, names[at]!, value);

/** Keys of topics apply to the topic `t`, and the others to the broker. */
const CASES: readonly [error: string, Lines, Attempt, advice: RegExp, Remedy][] = [
  ['MESSAGE_TOO_LARGE', { 'max.message.bytes': '100' }, writes(200), /alter t --set (\S+)=(\d+)/, set],
  [
    'RECORD_LIST_TOO_LARGE',
    { 'segment.bytes': '1048576', 'max.message.bytes': LARGE },
    writes(1_100_000),
    /Raise (\S+) of the topic/,
    setTo(LARGE),
  ],
  [
    'a large request',
    { 'socket.request.max.bytes': '1000' },
    writes(2_000),
    /or raise (\S+), and/,
    setTo(LARGE),
  ],
  [
    'INVALID_TIMESTAMP',
    { 'message.timestamp.before.max.ms': '1000' },
    writes(1, DAY_MS),
    /or raise (\S+) or (\S+)\.$/,
    setNth(0, YEAR),
  ],
  ['INVALID_TIMESTAMP', {}, writes(1, -DAY_MS), /or raise (\S+) or (\S+)\.$/, setNth(1, YEAR)],
  ['OFFSET_OUT_OF_RANGE', { 'retention.ms': '60000' }, readsOldRecord, /Raise (\S+) if records/, setTo(YEAR)],
  [
    'an expired record',
    { 'retention.ms': '60000' },
    readsOldRecord,
    /timestamps, raise (\S+), or/,
    setTo(YEAR),
  ],
  ['an expired record', { 'retention.ms': '60000' }, readsOldRecord, /, or set (\S+)=(\w+)\./, set],
  [
    'UNSUPPORTED_COMPRESSION_TYPE',
    { 'compression.type': 'zstd' },
    async () => {
      const { baseOffset } = await produceTo(
        broker,
        't',
        batch(['a'], { compression: CompressionCode.gzip }),
      );
      return (await fetchFrom(broker, 't', baseOffset, { version: 3 })).errorCode === ErrorCode.NONE;
    },
    /use another (\S+) than zstd/,
    setTo('gzip'),
  ],
  [
    'OFFSET_METADATA_TOO_LARGE',
    {},
    () => {
      const partitions = [{ partitionIndex: 0, committedOffset: 0, committedMetadata: 'x'.repeat(5_000) }];
      return ask(8, 8, { groupId: group, memberId: '', topics: [{ name: 't', partitions }] });
    },
    /Shorten it, or raise (\S+)\.$/,
    setTo('5000'),
  ],
  ['INVALID_SESSION_TIMEOUT', {}, joins(1_000), /within (\S+) and (\S+), or change/, setNth(0, '1000')],
  [
    'INVALID_SESSION_TIMEOUT',
    {},
    joins(3_600_000),
    /within (\S+) and (\S+), or change/,
    setNth(1, '3600000'),
  ],
  [
    'GROUP_MAX_SIZE_REACHED',
    { 'group.max.size': '1' },
    async () => (await joins(10_000)()) && joins(10_000)(),
    /or raise (\S+) or (\S+)\.$/,
    setNth(0, '2'),
  ],
  [
    'GROUP_MAX_SIZE_REACHED',
    { 'group.consumer.max.size': '1' },
    async () => (await heartbeat('one')) && heartbeat('two'),
    /or raise (\S+) or (\S+)\.$/,
    setNth(1, '2'),
  ],
  [
    'SHARE_SESSION_LIMIT_REACHED',
    { 'group.share.max.share.sessions': '1', 'group.share.max.size': '1' },
    async () => {
      const { id } = broker.broker.services.metadata.image.topicsByName.get('t')!;
      const errorCodes = [];
      for (const name of [group, `${group}2`])
        errorCodes.push((await (await ShareMember.join(broker, name, ['t'], name)).send(id)()).errorCode);
      return errorCodes.every((errorCode) => errorCode === ErrorCode.NONE);
    },
    /share consumers, or raise (\S+)\.$/,
    setTo('2'),
  ],
  [
    'SECURITY_DISABLED',
    {},
    () => ask(30, 3, { creations: [ruleOf('allow alice read topic t')] }),
    /Set (\S+) to (\S+), and name your own principal in (\S+)\. /,
    (lines, key, value, users) => ({ ...lines, [key!]: value!, [users!]: 'User:ANONYMOUS' }),
  ],
  [
    'TOPIC_DELETION_DISABLED',
    { 'delete.topic.enable': 'false' },
    () => ask(20, 5, { topicNames: ['t'], timeoutMs: 1_000 }),
    /Set (\S+)=(\w+)\.$/,
    set,
  ],
  [
    'INVALID_TRANSACTION_TIMEOUT',
    {},
    async () => (await new TransactionalWriter(broker, group, { timeoutMs: 3_600_000 }).init()) === 'NONE',
    /or raise (\S+) in the broker/,
    setTo('3600000'),
  ],
  [
    'INVALID_PRODUCER_ID_MAPPING',
    {
      'transactional.id.expiration.ms': '500',
      'transaction.remove.expired.transaction.cleanup.interval.ms': '100',
    },
    async () => {
      const writer = new TransactionalWriter(broker, group, { version: 1 });
      await writer.init();
      await elapse(broker.world, 2_000, 100);
      return (await writer.write('t', 'a')) === 'NONE';
    },
    /and raise (\S+) if it is idle/,
    setTo('60000'),
  ],
];

const partOf = (lines: Lines, isOfTopic: boolean): Lines =>
  Object.fromEntries(
    Object.entries(lines).filter(
      ([key]) => (topicKeyByName.has(key) && !key.startsWith('log.')) === isOfTopic,
    ),
  );

test.each(CASES)(
  'after %s with %j, the advice ends the problem',
  async (name, given, attempt, advice, remedy) => {
    broker = await startTransactionBroker({ ...BASE, ...partOf(given, false) });
    await writeAged(broker, 'other', 3);
    await createTopic(broker, 't', { configs: partOf(given, true) });
    // A refused deletion is not listed, so its advice is only in the reference.
    const unlisted = name === 'TOPIC_DELETION_DISABLED' ? [ROWS[name]![1]] : [];
    const messages = () => [...problemsOf(broker.broker).map(problemText), ...broker.lines, ...unlisted];
    expect(await attempt()).toBe(false);
    // An error that a failover can cause is listed only when it persists.
    for (let count = 0; count < 10 && !messages().some((message) => advice.test(message)); count++) {
      await elapse(broker.world, 2_000, 100);
      expect(await attempt()).toBe(false);
    }

    const lines = followed(given, messages(), [advice, remedy]);
    expect(await alterConfigs(broker, ResourceType.topic, 't', partOf(lines, true))).toBe(ErrorCode.NONE);
    broker = await broker.restart('power', { ...BASE, ...partOf(lines, false) });
    group += 'g';
    await findCoordinator(broker, group);
    await elapse(broker.world, 300);
    expect([await attempt(), isKept(broker, 'other')]).toEqual([true, true]);
  },
);

/** The advice of these errors names a setting only as something to compare with, or as one of the client. */
const NOT_CHANGED = ['UNSUPPORTED_ASSIGNOR', 'UNSUPPORTED_SASL_MECHANISM', 'UNSUPPORTED_VERSION'];

/** The advice of these is followed in remedies-in-clusters.test.ts. */
const IN_CLUSTERS = /^NOT_(?:ENOUGH_REPLICAS|LEADER_OR_FOLLOWER|COORDINATOR)/;

test('the cases cover every error whose advice names a setting of the broker or of a topic', () => {
  const namesSetting = (remedy: string): boolean =>
    (remedy.match(/[a-z]+(?:\.[a-z]+)+/g) ?? []).some(
      (key) => brokerKeys.has(key) || topicKeyByName.has(key),
    );
  const errors = Object.entries(ROWS).flatMap(([name, [, remedy]]) => (namesSetting(remedy) ? name : []));
  const covered = [...CASES.map(([name]) => name), ...NOT_CHANGED];
  expect(errors.filter((name) => !covered.includes(name) && !IN_CLUSTERS.test(name))).toEqual([]);
});
