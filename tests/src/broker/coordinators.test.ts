import {
  errorName,
  IncrementalAlterConfigsRequest,
  IncrementalAlterConfigsResponse,
  OffsetCommitRequest,
  OffsetCommitResponse,
} from '../../../protocol';
import { startGroupBroker } from '../../support/groups';
import { createTopic } from '../../support/topics';

test('max.message.bytes of an internal topic counts from the next batch', async () => {
  const broker = await startGroupBroker();
  await createTopic(broker, 't');
  const limit = async (value: string) => {
    const configs = [{ name: 'max.message.bytes', configOperation: 0, value }];
    const resources = [{ resourceType: 2, resourceName: '__consumer_offsets', configs }];
    const request = { resources, validateOnly: false };
    const { responses } = await broker.request(
      IncrementalAlterConfigsRequest,
      IncrementalAlterConfigsResponse,
      1,
      request,
    );
    expect(errorName(responses[0]!.errorCode)).toBe('NONE');
  };
  const commit = async () => {
    const partitions = [{ partitionIndex: 0, committedOffset: 1, committedMetadata: 'x'.repeat(1_000) }];
    const body = { groupId: 'g', memberId: '', topics: [{ name: 't', partitions }] };
    const { topics } = await broker.request(OffsetCommitRequest, OffsetCommitResponse, 8, body);
    return errorName(topics[0]!.partitions[0]!.errorCode);
  };
  expect(await commit()).toBe('NONE');
  await limit('500');
  expect(await commit()).toBe('INVALID_COMMIT_OFFSET_SIZE');
  await limit('5000');
  expect(await commit()).toBe('NONE');
});
