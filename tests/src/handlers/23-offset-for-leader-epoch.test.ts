import { OffsetForLeaderEpochRequest, OffsetForLeaderEpochResponse } from '../../../protocol';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
  await createTopic(broker, 't');
});

async function request(leaderEpoch: number, version = 4, currentLeaderEpoch = -1, topic = 't') {
  const partitions = [{ partition: 0, currentLeaderEpoch, leaderEpoch }];
  const body = { topics: [{ topic, partitions }] };
  const response = await broker.request(
    OffsetForLeaderEpochRequest,
    OffsetForLeaderEpochResponse,
    version,
    body,
  );
  const { errorCode, leaderEpoch: epoch, endOffset } = response.topics[0]!.partitions[0]!;
  return `error ${errorCode} epoch ${epoch} end ${endOffset}`;
}

const epochNow = (): number => {
  const { metadata } = broker.broker.services;
  return metadata.leadership(metadata.image.topicsByName.get('t')!.id, 0).leaderEpoch;
};

test('an epoch ends where the next one begins, the current one at the log end offset', async () => {
  await produceTo(broker, 't', batch(['a', 'b']));
  const first = epochNow();
  broker = await broker.restart('process');
  await produceTo(broker, 't', batch(['c']));
  const second = epochNow();
  expect(second).toBeGreaterThan(first);
  for (const version of servedVersions(23)) {
    expect(await request(first, version)).toBe(`error 0 epoch ${first} end 2`);
    expect(await request(second, version)).toBe(`error 0 epoch ${second} end 3`);
    // What a client says that does not know the epoch of its position.
    expect(await request(0, version, 0)).toBe('error 0 epoch 0 end 3');
  }
  expect(await request(second + 1)).toBe('error 0 epoch -1 end -1');
  expect(await request(-1)).toBe('error 0 epoch -1 end -1');
});

test('checks the current leader epoch and the topic', async () => {
  broker = await broker.restart('process');
  const epoch = epochNow();
  expect(await request(epoch, 4, epoch - 1)).toBe('error 74 epoch -1 end -1');
  expect(await request(epoch, 4, epoch + 1)).toBe('error 75 epoch -1 end -1');
  expect(await request(epoch, 4, -1, 'missing')).toBe('error 3 epoch -1 end -1');
});

test('a current epoch below -1 is fenced', async () => {
  expect(await request(epochNow(), 4, -2)).toBe('error 74 epoch -1 end -1');
});
