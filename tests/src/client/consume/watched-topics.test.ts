import type { Topic } from '../../../../src/client/cluster';
import { WatchedTopics } from '../../../../src/client/consume/watched-topics';

/** `A2` is a response in which the topic has the id A and two partitions; `-` is one that lacks it. */
const responseOf = (text: string): Topic[] =>
  text === '-'
    ? []
    : [{ name: 't', id: text[0]!, isInternal: false, errorCode: 0, partitions: Array(Number(text[1])) }];

/** The responses are a second apart, and a topic may be missing for less than two. */
function watch(responses: string) {
  const topics = new WatchedTopics(2_000);
  const changes = responses.split(' ').map(
    (text, index) =>
      topics
        .update(responseOf(text), index * 1_000)
        .map(({ kind }) => kind)
        .join() || '.',
  );
  return { topics, changes: changes.join(' ') };
}

test.each([
  ['one response without a topic does not delete it', 'A1 - A1', 'grown missing returned', 'A', []],
  ['a topic that stays missing is deleted', 'A1 - - -', 'grown missing . deleted', null, [0, 1]],
  ['each absence has its own time', 'A1 - A1 - -', 'grown missing returned missing .', null, []],
  ['added partitions are new', 'A1 A2 A2', 'grown grown .', 'A', [1]],
  ['a topic that appears later is new', '- A2', '. grown', 'A', [0, 1]],
  ['another id is another topic', 'A2 B2', 'grown recreated', 'B', [0, 1]],
  [
    'a lagging broker does not bring the old topic back',
    'A2 B2 A2 B2',
    'grown recreated missing returned',
    'B',
    [0, 1],
  ],
  ['a lagging broker does not remove a partition', 'A2 A1 A2', 'grown missing returned', 'A', []],
])('%s', (_, responses, expected, id, newPartitions) => {
  const { changes, topics } = watch(responses);
  const count = topics.partitionCounts.get('t') ?? 2;
  const found = [...Array(count).keys()].filter((partition) => topics.isNew({ topic: 't', partition }));
  expect([changes, topics.idOf({ topic: 't', partition: 0 }), found]).toEqual([expected, id, newPartitions]);
});

test('a partition is new only until it has been assigned', () => {
  const { topics } = watch('A1 A2');
  topics.markAssigned();
  expect(topics.isNew({ topic: 't', partition: 1 })).toBe(false);
});

test('a topic of an earlier subscription is not reported as missing', () => {
  const { topics } = watch('A1');
  topics.restart();
  expect([topics.update([], 1_000), topics.partitionCounts.size]).toEqual([[], 0]);
});
