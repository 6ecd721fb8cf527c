import { heldTexts, ShareMember, startShareBroker } from '../../support/share-groups';
import { batch, createTopic, produceTo } from '../../support/topics';

// A read at the end of a log completes synchronously, so the stack must not grow with the number of partitions.
test('a member of 3,000 idle partitions polls them, and gets a record from the last one', async () => {
  const broker = await startShareBroker();
  const topicId = await createTopic(broker, 't', { partitions: 3000 });
  const member = await ShareMember.join(broker, 'one');
  const partitions = Array.from({ length: 3000 }, (_, partitionIndex) => ({
    partitionIndex,
    acknowledgementBatches: [],
  }));
  const poll = async (maxWaitMs: number) => {
    const { responses } = await member.send(topicId, { topics: [{ topicId, partitions }], maxWaitMs })();
    return responses.flatMap((topic) => topic.partitions);
  };
  expect((await poll(5000)).filter(({ errorCode }) => errorCode === 0)).toHaveLength(3000);
  await produceTo(broker, 't', batch(['a']), { partition: 2999 });
  expect((await poll(500)).flatMap(heldTexts)).toEqual(['0:a']);
}, 600_000);
