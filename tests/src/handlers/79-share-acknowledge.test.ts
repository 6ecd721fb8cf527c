import { ErrorCode } from '../../../protocol';
import { heldTexts, ShareMember, settled, startShareBroker } from '../../support/share-groups';
import { type SimulatedBroker, servedVersions } from '../../support/simulated-broker';
import { batch, createTopic, produceTo } from '../../support/topics';

const [ACCEPT, RELEASE, REJECT, RENEW] = [1, 2, 3, 4] as const;

let broker: SimulatedBroker;
let topicId: string;
beforeEach(async () => {
  broker = await startShareBroker();
  topicId = await createTopic(broker, 't');
});

test('every version: accepted and rejected records are done, released ones are delivered again', async () => {
  for (const version of servedVersions(79)) {
    const member = await ShareMember.join(broker, 'm', ['t'], `g${version}`);
    await member.fetch(topicId);
    await produceTo(broker, 't', batch(['a', 'b', 'c']));
    const { acquiredRecords } = await member.fetch(topicId);
    const first = Number(acquiredRecords[0]!.firstOffset);
    const response = await member.acknowledge(
      topicId,
      [settled(first, first + 2, ACCEPT, RELEASE, REJECT)],
      {},
      version,
    );
    expect(response).toMatchObject({
      errorCode: 0,
      acquisitionLockTimeoutMs: version < 2 ? 0 : 30_000,
      responses: [{ topicId, partitions: [{ partitionIndex: 0, errorCode: 0 }] }],
    });
    expect(heldTexts(await member.fetch(topicId))).toEqual([`${first + 1}:b*`]);
  }
});

test('a request outside of a session, or out of turn, changes nothing', async () => {
  const member = await ShareMember.join(broker, 'm');
  const acknowledge = (shareSessionEpoch: number) =>
    member.acknowledge(topicId, [settled(0, 0, ACCEPT)], { shareSessionEpoch });
  expect((await acknowledge(1)).errorCode).toBe(ErrorCode.SHARE_SESSION_NOT_FOUND);
  expect((await acknowledge(0)).errorCode).toBe(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
  await member.fetch(topicId);
  expect((await acknowledge(7)).errorCode).toBe(ErrorCode.INVALID_SHARE_SESSION_EPOCH);
  expect((await acknowledge(1)).responses[0]!.partitions).toMatchObject([
    { errorCode: ErrorCode.INVALID_RECORD_STATE },
  ]);
});

test('an error that is not about the leader names no leader', async () => {
  const member = await ShareMember.join(broker, 'm');
  await member.fetch(topicId);
  const { responses } = await member.acknowledge(topicId, [settled(0, 0, ACCEPT)]);
  expect(responses[0]!.partitions).toMatchObject([
    { errorCode: ErrorCode.INVALID_RECORD_STATE, currentLeader: { leaderId: -1, leaderEpoch: -1 } },
  ]);
});

test.each([
  ['batches out of order', [settled(1, 1, ACCEPT), settled(0, 0, ACCEPT)]],
  ['a batch that ends before it begins', [settled(1, 0, ACCEPT)]],
  ['no type', [settled(0, 1)]],
  ['a type for one of three records', [settled(0, 2, ACCEPT, ACCEPT)]],
  ['an unknown type', [settled(0, 0, 9)]],
  ['a renewal that the request does not announce', [settled(0, 0, RENEW)]],
])('%s is INVALID_REQUEST', async (_what, acknowledged) => {
  const member = await ShareMember.join(broker, 'm');
  await member.fetch(topicId);
  const { responses } = await member.acknowledge(topicId, acknowledged);
  expect(responses[0]!.partitions).toMatchObject([{ errorCode: ErrorCode.INVALID_REQUEST }]);
});

test('the last request closes the session and gives back what the member holds', async () => {
  const [member, other] = [await ShareMember.join(broker, 'm'), await ShareMember.join(broker, 'other')];
  await member.fetch(topicId);
  await produceTo(broker, 't', batch(['a', 'b']));
  expect(heldTexts(await member.fetch(topicId))).toEqual(['0:a', '1:b']);
  await member.acknowledge(topicId, [settled(0, 0, ACCEPT)], { shareSessionEpoch: -1 });
  expect(heldTexts(await other.fetch(topicId, { maxWaitMs: 1_000 }))).toEqual(['1:b*']);
});
