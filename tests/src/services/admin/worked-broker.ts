/** A broker that has worked a little: a producer, a consumer with a group, and a request that failed. */
import {
  AlterClientQuotasRequest,
  ApiVersionsRequest,
  FetchRequest,
  type Fields,
  type InputOf,
  type Message,
  MetadataRequest,
  OffsetCommitRequest,
  ProduceRequest,
} from '../../../../protocol';
import { BrokerWorld } from '../../../support/broker-world';
import { textBatch } from '../../../support/fixtures';
import { elapseUntil, MemoryClient } from '../../../support/memory-client';

const PORT = 9092;

export async function workedBroker(config: Readonly<Record<string, string>> = {}): Promise<BrokerWorld> {
  const world = new BrokerWorld({ listens: true, config });
  await world.start();
  await world.create([{ name: 'orders' }, { name: '__consumer_offsets', numPartitions: 1 }]);
  const client = await MemoryClient.connect(world.world, PORT, world.machine.address);
  const request = async <F extends Fields>(
    message: Message<F>,
    version: number,
    body: InputOf<Message<F>>,
  ): Promise<void> => {
    const before = client.frames.length;
    client.send(message, version, body);
    await elapseUntil(world.world, () => client.frames.length > before);
  };
  await request(AlterClientQuotasRequest, 1, quotas);
  await request(ApiVersionsRequest, 3, { clientSoftwareName: 'kafkajs', clientSoftwareVersion: '2.2.4' });
  await request(MetadataRequest, 9, { topics: null, allowAutoTopicCreation: false });
  await request(ProduceRequest, 9, produced('orders'));
  await request(ProduceRequest, 9, produced('unknown'));
  await request(FetchRequest, 11, fetched);
  await request(OffsetCommitRequest, 7, committed);
  return world;
}

/** So high that no client has to wait. */
const quotas: InputOf<typeof AlterClientQuotasRequest> = {
  entries: [
    {
      entity: [{ entityType: 'client-id', entityName: null }],
      ops: ['producer_byte_rate', 'consumer_byte_rate', 'request_percentage'].map((key) => ({
        key,
        value: 1_000_000,
        remove: false,
      })),
    },
  ],
  validateOnly: false,
};

const produced = (name: string): InputOf<typeof ProduceRequest> => ({
  acks: -1,
  timeoutMs: 1_000,
  topicData: [{ name, partitionData: [{ index: 0, records: textBatch('a=1 b=2 c=3') }] }],
});

const fetched: InputOf<typeof FetchRequest> = {
  maxWaitMs: 0,
  minBytes: 0,
  sessionId: 0,
  sessionEpoch: -1,
  topics: [{ topic: 'orders', partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000 }] }],
  forgottenTopicsData: [],
};

const committed: InputOf<typeof OffsetCommitRequest> = {
  groupId: 'readers',
  generationIdOrMemberEpoch: -1,
  memberId: '',
  topics: [
    { name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 1, committedMetadata: null }] },
  ],
};
