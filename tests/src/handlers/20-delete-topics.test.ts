import { DeleteTopicsRequest, DeleteTopicsResponse, ErrorCode, zeroUuid } from '../../../protocol';
import { type SimulatedBroker, servedVersions, startSimulatedBroker } from '../../support/simulated-broker';
import { batch, createTopic, fetchFrom, produceTo, texts } from '../../support/topics';

let broker: SimulatedBroker;
beforeEach(async () => {
  broker = await startSimulatedBroker();
});

async function remove(version: number, topics: readonly { name?: string | null; topicId?: string }[]) {
  const body =
    version >= 6
      ? { topics: topics.map(({ name = null, topicId = zeroUuid }) => ({ name, topicId })), timeoutMs: 5000 }
      : { topicNames: topics.map(({ name }) => name!), timeoutMs: 5000 };
  return (await broker.request(DeleteTopicsRequest, DeleteTopicsResponse, version, body)).responses;
}

test('every version deletes by name', async () => {
  for (const version of servedVersions(20)) {
    await createTopic(broker, 't');
    expect(await remove(version, [{ name: 't' }])).toMatchObject([{ name: 't', errorCode: 0 }]);
    expect(await remove(version, [{ name: 't' }])).toMatchObject([
      { name: 't', errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION },
    ]);
  }
});

test('deletes by id, but not by name and id; an unknown id is UNKNOWN_TOPIC_ID', async () => {
  const topicId = await createTopic(broker, 't');
  const unknown = '00000000-0000-4000-8000-00000000beef';
  expect(await remove(6, [{ name: 't', topicId }])).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST }]);
  expect(await remove(6, [{ topicId: unknown }])).toMatchObject([
    { errorCode: ErrorCode.UNKNOWN_TOPIC_ID, topicId: unknown },
  ]);
  expect(await remove(6, [{ topicId }])).toMatchObject([{ errorCode: 0, name: 't', topicId }]);
});

test('a repeated name is INVALID_REQUEST', async () => {
  await createTopic(broker, 't');
  expect(await remove(5, [{ name: 't' }, { name: 't' }])).toMatchObject([
    { name: 't', errorCode: ErrorCode.INVALID_REQUEST },
  ]);
});

test('with delete.topic.enable=false nothing is deleted; the error depends on the version', async () => {
  broker = await startSimulatedBroker({ 'delete.topic.enable': 'false' });
  await createTopic(broker, 't');
  expect(await remove(2, [{ name: 't' }])).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST }]);
  expect(await remove(6, [{ name: 't' }])).toMatchObject([{ errorCode: ErrorCode.TOPIC_DELETION_DISABLED }]);
});

test('a recreated topic has a new id and no old records', async () => {
  const first = await createTopic(broker, 't');
  await produceTo(broker, 't', batch(['old']));
  await remove(6, [{ name: 't' }]);
  expect(await produceTo(broker, 't', batch(['between']))).toMatchObject({
    errorCode: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION,
  });
  const second = await createTopic(broker, 't');
  expect(second).not.toBe(first);
  expect(await produceTo(broker, 't', batch(['new']))).toMatchObject({ errorCode: 0, baseOffset: 0 });
  broker = await broker.restart('power');
  expect(texts((await fetchFrom(broker, 't', 0)).records)).toEqual(['0:new']);
});

test('a topic given by name and by id has one result with both', async () => {
  const topicId = await createTopic(broker, 't');
  expect(await remove(6, [{ name: 't' }, { topicId }])).toMatchObject([
    { name: 't', topicId, errorCode: ErrorCode.INVALID_REQUEST },
  ]);
});

test('each invalid entry has its own error and does not affect the others', async () => {
  const topicId = await createTopic(broker, 't');
  expect(await remove(6, [{}, {}])).toMatchObject([
    { errorCode: ErrorCode.INVALID_REQUEST },
    { errorCode: ErrorCode.INVALID_REQUEST },
  ]);
  expect(await remove(6, [{ name: 't' }, { name: 't', topicId }])).toMatchObject([
    { name: 't', errorCode: ErrorCode.INVALID_REQUEST },
    { name: 't', errorCode: 0 },
  ]);
});
