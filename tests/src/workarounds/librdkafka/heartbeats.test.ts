import {
  ApiVersionsRequest,
  ApiVersionsResponse,
  ConsumerGroupHeartbeatRequest,
  ConsumerGroupHeartbeatResponse,
  ErrorCode,
} from '../../../../protocol';
import { SeededRandom } from '../../../sim/random';
import { startGroupBroker } from '../../../support/groups';
import { ShareMember, startShareBroker } from '../../../support/share-groups';
import type { SimulatedBroker } from '../../../support/simulated-broker';
import { createTopic } from '../../../support/topics';

const greet = (broker: SimulatedBroker) =>
  broker.request(ApiVersionsRequest, ApiVersionsResponse, 3, {
    clientSoftwareName: 'librdkafka',
    clientSoftwareVersion: '1',
  });

/** Like librdkafka, it sends its partitions only to acknowledge them, and does not ask again after a lost response. */
class Member {
  partitions: readonly number[] = [];
  #epoch = 0;
  #mustAcknowledge = false;

  constructor(
    readonly broker: SimulatedBroker,
    readonly topicId: string,
    readonly memberId: string,
  ) {}

  async beat(isLost: boolean): Promise<void> {
    const { memberId, partitions, topicId } = this;
    const joining = { rebalanceTimeoutMs: 300_000, subscribedTopicNames: ['t'], topicPartitions: [] };
    const owned = this.#mustAcknowledge
      ? { topicPartitions: [{ topicId, partitions: [...partitions] }] }
      : {};
    const { assignment, errorCode, heartbeatIntervalMs, memberEpoch } = await this.broker.request(
      ConsumerGroupHeartbeatRequest,
      ConsumerGroupHeartbeatResponse,
      1,
      { groupId: 'g', memberId, memberEpoch: this.#epoch, ...(this.#epoch === 0 ? joining : owned) },
    );
    // The interval is also a timeout, in every state of the member.
    if (errorCode === ErrorCode.NONE) expect(heartbeatIntervalMs).toBe(5_000);
    if (isLost) return;
    if (errorCode !== ErrorCode.NONE) expect(errorCode).toBe(ErrorCode.FENCED_MEMBER_EPOCH);
    this.#epoch = memberEpoch;
    if (memberEpoch === 0) this.partitions = [];
    else if (assignment !== null) this.partitions = assignment.topicPartitions[0]?.partitions ?? [];
    this.#mustAcknowledge = this.partitions.join() !== partitions.join();
  }
}

test.each([1, 2, 3, 4])(
  'members share all partitions, whichever responses they miss: seed %i',
  async (seed) => {
    const random = new SeededRandom(seed);
    const broker = await startGroupBroker({ 'client.timing': 'fast' });
    const topicId = await createTopic(broker, 't', { partitions: 6 });
    await greet(broker);
    const members = ['a', 'b', 'c'].map((memberId) => new Member(broker, topicId, memberId));
    const owned = () => members.flatMap(({ partitions }) => partitions).sort();
    for (let count = 0; count < 30; count++) {
      await members[random.below(members.length)]!.beat(random.chance(0.4));
      expect(new Set(owned()).size).toBe(owned().length);
    }
    for (let round = 0; round < 6; round++) for (const member of members) await member.beat(false);
    expect(owned()).toEqual([0, 1, 2, 3, 4, 5]);
    expect(members.map(({ partitions }) => partitions.length)).toEqual([2, 2, 2]);
  },
);

test('a member of a share group gets its unchanged assignment again', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't');
  const member = await ShareMember.join(broker, 'm');
  await greet(broker);
  expect((await member.beat({})).assignment).toEqual({ topicPartitions: [{ topicId, partitions: [0] }] });
});
