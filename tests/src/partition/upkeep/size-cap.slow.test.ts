import { json, peerCall } from '../../../../src/cluster/peer-message';
import { ownedMemory } from '../../../../src/partition/types';
import { ClusterWorld } from '../../../support/cluster-world';
import { textBatch } from '../../../support/fixtures';

const batch = () => textBatch(`k=${'x'.repeat(600_000)}`);
const CHECK_MS = 5_000;

/** Each topic has four segments of one batch. Broker 1 holds both, and leads only `state`. */
async function start(
  batchesByBroker: readonly (number | null)[],
  ofEvents = { name: 'cleanup.policy', value: 'delete' },
  byAgeIds: readonly number[] = [],
) {
  const cluster = new ClusterWorld({
    config: {
      'log.segment.bytes': '1048576',
      'log.retention.ms': '-1',
      'log.initial.task.delay.ms': `${CHECK_MS}`,
      'log.retention.check.interval.ms': '600000',
      'log.segment.delete.delay.ms': '500',
    },
  });
  const launches = batchesByBroker.map((count, at) =>
    cluster.launch(at + 1, {
      'log.total.retention.bytes': `${count === null ? -1 : count * 601_000}`,
      'log.total.retention.order': byAgeIds.includes(at + 1) ? 'age' : 'unlimited-last',
    }),
  );
  await cluster.until(Promise.all(launches));
  const { metadata } = cluster.broker(1).services;
  const idOf = (name: string) => metadata.image.topicsByName.get(name)!.id;
  const replica = (name: string, nodeId: number) =>
    cluster.broker(nodeId).services.partitions.get(idOf(name), 0)!;
  for (const [name, brokerIds, config] of [
    ['state', [1], { name: 'retention.ms', value: '-1' }],
    ['events', [2, 1, 3], ofEvents],
  ] as const) {
    const assignments = [{ partitionIndex: 0, brokerIds }];
    const topics = [{ name, numPartitions: -1, replicationFactor: -1, assignments, configs: [config] }];
    const creation = { topics, validateOnly: false, timeoutMs: 30_000, isAutomatic: false };
    await cluster.until(new Promise((done) => metadata.createTopics(creation, done)));
    const request = {
      lease: ownedMemory,
      acks: -1,
      timeoutMs: 30_000,
      apiVersion: 9,
      origin: 'client',
    } as const;
    for (let count = 0; count < 4; count++)
      await cluster.until(
        new Promise((done) =>
          replica(name, brokerIds[0]).append({ ...request, records: batch() }, { ordered() {}, done }),
        ),
      );
  }
  return { cluster, idOf, starts: () => ['state', 'events'].map((name) => replica(name, 1).startOffset) };
}

test.each([
  [
    [4, 4, 4],
    [0, 0],
  ],
  [
    [2, 6, 6],
    [0, 2],
  ],
  [
    [0, 6, 6],
    [0, 3],
  ],
  [
    [2, null, null],
    [0, 0],
  ],
  [
    [null, 9, 3],
    [0, 1],
  ],
])(
  'with caps of %j batches, one check moves the starts to %j',
  async (caps, expected) => {
    const { cluster, starts } = await start(caps);
    await cluster.pass(CHECK_MS + 1_000);
    expect(starts()).toEqual(expected);
    const events = cluster
      .broker(2)
      .services.events.all()
      .filter(({ kind }) => kind === 'size-cap');
    expect(events.map(({ topic }) => topic)).toEqual(expected[1] === 0 ? [] : ['events']);
  },
  30_000,
);

test.each([
  ['delete', 1],
  ['compact', 0],
])(
  'a leader with the policy %s checks the starts that it is asked for',
  async (policy, expected) => {
    const { cluster, idOf, starts } = await start([9, 9, 9], { name: 'cleanup.policy', value: policy });
    const call = peerCall({ name: 'shorten-logs', request: json(), response: json() });
    const request = [
      ...[5, -1, 2.5, '3', 1].map((offset) => [idOf('events'), 0, offset]),
      [idOf('state'), 0, 1],
    ];
    for (const nodeId of [2, 3])
      expect(
        await cluster.until(
          new Promise((done) =>
            call.send(cluster.broker(1).peers!, nodeId, request, 1_000, (error, _response) => done(error)),
          ),
        ),
      ).toBeNull();
    await cluster.pass(1_000);
    expect(starts()).toEqual([0, expected]);
  },
  30_000,
);

test.each([
  ['all brokers', [1, 2, 3], [3, 3]],
  ['a follower alone', [1], [3, 0]],
  ['no broker', [], [0, 0]],
])(
  'with the order by age on %s, the cap shortens only the unlimited topics that such a broker leads',
  async (_case, byAgeIds, expected) => {
    const { cluster, starts } = await start([0, 0, 0], { name: 'retention.ms', value: '-1' }, byAgeIds);
    await cluster.pass(CHECK_MS + 1_000);
    expect(starts()).toEqual(expected);
  },
  30_000,
);
