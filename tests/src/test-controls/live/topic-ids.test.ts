import type { TopicImage } from '../../../../src/metadata/types';
import { TopicIds } from '../../../../src/test-controls/live/topic-ids';

test('the ids of the last 10,000 names are kept, for topics that do not shrink', () => {
  const ids = new TopicIds();
  const topics = Array.from({ length: 10_001 }, (_, at) => ({
    name: `t${at}`,
    id: `${at}`,
    partitions: [{}, {}],
  }));
  ids.keep(topics as unknown as TopicImage[]);
  expect(ids.idOf('t0', 2)).toBeUndefined();
  expect([1, 2, 3].map((count) => ids.idOf('t1', count))).toEqual([undefined, '1', '1']);
});
