import { ErrorCode } from '../../../../protocol';
import { newTopic, ruleOf, startWithAuthorizer } from '../../../support/acls';
import { elapse } from '../../../support/memory-client';
import { batch } from '../../../support/topics';

const creations = ['all topic a*', 'read group g', 'create topic c', 'describe transactionalId t'].map(
  (rule) => ruleOf(`allow alice ${rule}`),
);
const named = (names: readonly string[]) => ({ topics: names.map((name) => ({ name, topicId: undefined })) });

test('a request for several resources returns the permitted ones, and errors for the rest', async () => {
  const { asAlice, asBob } = await startWithAuthorizer();
  await asBob(30, 3, { creations });
  await asBob(19, 7, { topics: ['a1', 'a2', 'b'].map(newTopic) });
  const topicData = ['b', 'a1'].map((name) => ({
    name,
    partitionData: [{ index: 0, records: batch(['x']) }],
  }));
  expect(await asAlice(0, 9, { acks: 1, timeoutMs: 1_000, topicData })).toMatchObject({
    responses: [
      { name: 'a1', partitionResponses: [{ errorCode: 0, baseOffset: 0 }] },
      { name: 'b', partitionResponses: [{ errorCode: 29, baseOffset: -1 }] },
    ],
  });
  expect(await asAlice(3, 9, { topics: null, allowAutoTopicCreation: false })).toMatchObject({
    topics: [{ name: 'a2' }, { name: 'a1' }],
  });
  expect(
    await asAlice(3, 9, { ...named(['b', 'a1', 'a9', 'd']), allowAutoTopicCreation: true }),
  ).toMatchObject({
    topics: [
      { name: 'a1', errorCode: 0 },
      { name: 'a9', errorCode: 0 },
      { name: 'b', errorCode: 29 },
      { name: 'd', errorCode: 29 },
    ],
  });
  // Who may create a topic may not see its settings for that.
  expect(await asAlice(19, 7, { topics: [newTopic('c'), newTopic('d')] })).toMatchObject({
    topics: [
      { name: 'c', errorCode: 0, numPartitions: -1, topicConfigErrorCode: 29 },
      { name: 'd', errorCode: 29 },
    ],
  });
  expect(await asAlice(75, 0, { topics: [], responsePartitionLimit: 10, cursor: null })).toMatchObject({
    topics: [{ name: 'a1' }, { name: 'a2' }, { name: 'a9' }],
  });
});

test('offsets of a group are those of the topics that the client may see', async () => {
  const { asAlice, asBob } = await startWithAuthorizer();
  await asBob(30, 3, { creations });
  await asBob(19, 7, { topics: ['a1', 'b'].map(newTopic) });
  await asBob(10, 3, { key: 'g', keyType: 0 });
  const partitions = [{ partitionIndex: 0, committedOffset: 5, committedMetadata: '' }];
  const topics = ['a1', 'b'].map((name) => ({ name, partitions }));
  const commit = { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', topics };
  const codes = (a1: number, b: number) => [
    { name: 'a1', partitions: [{ errorCode: a1 }] },
    { name: 'b', partitions: [{ errorCode: b }] },
  ];
  expect(await asAlice(8, 8, commit)).toMatchObject({ topics: codes(0, 29).reverse() });
  await asBob(8, 8, commit);
  const requested = topics.map(({ name }) => ({ name, partitionIndexes: [0] }));
  for (const version of [7, 8]) {
    const body = (some: unknown) =>
      version < 8 ? { groupId: 'g', topics: some } : { groups: [{ groupId: 'g', topics: some }] };
    const shown = (some: unknown) => (version < 8 ? { topics: some } : { groups: [{ topics: some }] });
    expect(await asAlice(9, version, body(requested))).toMatchObject(shown(codes(0, 29)));
    expect(await asAlice(9, version, body(null))).toMatchObject(
      shown([{ name: 'a1', partitions: [{ committedOffset: 5 }] }]),
    );
  }
});

test('every Fetch of a session is authorized again', async () => {
  const { asAlice, asBob } = await startWithAuthorizer();
  await asBob(19, 7, { topics: [newTopic('a1')] });
  await asBob(30, 3, { creations });
  const partition = { partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 };
  const fetch = { maxWaitMs: 0, minBytes: 0, forgottenTopicsData: [] };
  const topics = [{ topic: 'a1', partitions: [partition] }];
  const first = (await asAlice(1, 12, { ...fetch, topics, sessionEpoch: 0 })) as { sessionId: number };
  expect(first).toMatchObject({ responses: [{ partitions: [{ errorCode: 0 }] }] });
  await asBob(30, 3, { creations: [ruleOf('deny alice read topic a1')] });
  const next = { ...fetch, topics: [], sessionEpoch: 1, sessionId: first.sessionId };
  expect(await asAlice(1, 12, next)).toMatchObject({ responses: [{ partitions: [{ errorCode: 29 }] }] });
});

test('an expression of a group finds the topics that its member may see', async () => {
  const { asAlice, asBob, broker } = await startWithAuthorizer();
  await asBob(30, 3, { creations });
  await asBob(19, 7, { topics: ['a1', 'b1'].map(newTopic) });
  await asBob(10, 3, { key: 'g', keyType: 0 });
  const member = { groupId: 'g', memberId: 'm', rebalanceTimeoutMs: 10_000, topicPartitions: [] };
  const joins = { ...member, memberEpoch: 0, subscribedTopicRegex: '.1' };
  expect(await asAlice(68, 1, joins)).toMatchObject({ errorCode: 0 });
  await elapse(broker.world, 100);
  const { id } = broker.broker.services.metadata.image.topicsByName.get('a1')!;
  expect(await asAlice(68, 1, joins)).toMatchObject({
    assignment: { topicPartitions: [{ topicId: id, partitions: [0] }] },
  });
  const named = { ...joins, memberId: 'n', subscribedTopicNames: ['a1', 'b1'], subscribedTopicRegex: null };
  expect(await asAlice(68, 1, named)).toMatchObject({ errorCode: 29 });
});

test('offsets are deleted for the topics that the client may read', async () => {
  const { asAlice, asBob } = await startWithAuthorizer();
  await asBob(30, 3, { creations: [...creations, ruleOf('allow alice delete group g')] });
  await asBob(19, 7, { topics: ['a1', 'b'].map(newTopic) });
  await asBob(10, 3, { key: 'g', keyType: 0 });
  const partitions = [{ partitionIndex: 0, committedOffset: 5, committedMetadata: '' }];
  const topics = ['a1', 'b'].map((name) => ({ name, partitions }));
  await asBob(8, 8, { groupId: 'g', generationIdOrMemberEpoch: -1, memberId: '', topics });
  expect(await asAlice(47, 0, { groupId: 'g', topics })).toMatchObject({
    errorCode: 0,
    topics: [
      { name: 'a1', partitions: [{ errorCode: 0 }] },
      { name: 'b', partitions: [{ errorCode: 29 }] },
    ],
  });
  expect(await asAlice(47, 0, { groupId: 'other', topics })).toEqual({
    errorCode: 30,
    throttleTimeMs: 0,
    topics: [],
  });
});

test('the offsets of a share group change only for the permitted topics of a request', async () => {
  const { asAlice, asBob } = await startWithAuthorizer({
    'share.coordinator.state.topic.num.partitions': '1',
  });
  await asBob(19, 7, { topics: ['open', 'closed'].map(newTopic) });
  await asBob(30, 3, { creations: ['allow alice all group g', 'allow alice read topic open'].map(ruleOf) });
  await asBob(10, 3, { key: 'g', keyType: 0 });
  const partitions = [{ partitionIndex: 0, startOffset: 0 }];
  const body = { groupId: 'g', topics: ['open', 'closed'].map((topicName) => ({ topicName, partitions })) };
  const errorCode = ErrorCode.TOPIC_AUTHORIZATION_FAILED;
  expect(await asAlice(91, 0, body)).toMatchObject({
    errorCode: 0,
    responses: [
      { topicName: 'open', partitions: [{ errorCode: 0 }] },
      { topicName: 'closed', partitions: [{ errorCode }] },
    ],
  });
  expect(await asAlice(92, 0, body)).toMatchObject({
    errorCode: 0,
    responses: [
      { topicName: 'open', errorCode: 0 },
      { topicName: 'closed', errorCode },
    ],
  });
});
