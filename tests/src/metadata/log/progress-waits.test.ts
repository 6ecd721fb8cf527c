import { LeaderTable } from '../../../../src/metadata/leaders';
import { type Progress, ProgressWaits } from '../../../../src/metadata/log/progress-waits';

const topicId = 'orders';

/** A broker at offset 5, with a topic of three partitions without leaders. */
function setUp(sizeMax?: number) {
  const leaders = new LeaderTable();
  const image = { endOffset: 5, topicsById: new Map([[topicId, { partitions: [{}, {}, {}] }]]) };
  const awaited: number[] = [];
  const progress: Progress = {
    image: image as unknown as Progress['image'],
    whenAllStand: ([partition], done) => {
      awaited.push(partition!.index);
      leaders.whenLed(topicId, partition!.index, done);
    },
  };
  const waits = new ProgressWaits(() => progress, sizeMax);
  const finished: string[] = [];
  const add = (name: string, endOffset: number, indexes: readonly number[]): void =>
    waits.add(
      endOffset,
      indexes.map((index) => ({ topicId, index })),
      () => finished.push(name),
    );
  const elect = (index: number): void =>
    leaders.note([{ topicId, index, leaderId: 1, leaderEpoch: 1, inSyncReplicas: [1] }]);
  return { add, awaited, elect, finished, waits };
}

test('a request waits for the image and for the leaders of its partitions that exist', () => {
  const { add, elect, finished, waits } = setUp();
  add('later', 6, [0, 1, 99]);
  add('now', 5, []);
  elect(0);
  waits.onImage(6);
  expect(finished).toEqual(['now']);
  elect(1);
  expect(finished).toEqual(['now', 'later']);
});

test('above the limit the oldest requests are dropped, and leave no callback behind', () => {
  const { add, awaited, elect, finished, waits } = setUp(25);
  add('for an image', 9, []);
  for (let count = 0; count < 100; count++) add(String(count), 5, [2]);
  waits.onImage(9);
  elect(2);
  expect(finished).toEqual(['98', '99']);
  expect(awaited).toEqual([2]);
});
