import { emptyImage, ImageEdit } from '../../../src/metadata/image';
import { statusOf, strayMark } from '../../../src/metadata/strays';
import { AS_CREATED } from '../../../src/metadata/transitions';

const vote = { term: 5, votedFor: 1, votedForIncarnation: 'one' };
const log = {
  key: { topicId: 'id', partition: 0 },
  hardState: vote,
  lastTerm: 5,
  lastIndex: 9,
  endOffset: 7,
};
const movedAt = (term: number, index: number) => ({
  replicas: [2],
  transition: { ...AS_CREATED, floor: { term, index } },
});
const restarted = { epochFloor: 1_005, isRestarted: true };

test.each([
  ['an assigned log', {}, { replicas: [1] }, 'assigned'],
  ['a log of an unknown topic', {}, null, 'stray'],
  ['a log of an unknown topic without records', { endOffset: 0 }, null, 'obsolete'],
  ['a log of a deleted topic', { key: { topicId: 'deleted', partition: 0 } }, null, 'obsolete'],
  ['a log of an unknown partition', { key: { topicId: 'id', partition: 1 } }, { replicas: [1] }, 'stray'],
  ['a log that has moved away', {}, movedAt(5, 9), 'moved'],
  ['a log that is newer than the last known move', {}, movedAt(5, 8), 'stray'],
  ['a log that has moved away after a recovery without it', {}, movedAt(1_000_005, 9), 'stray'],
  ['a log of a partition that is not known to have moved', {}, { replicas: [2] }, 'stray'],
  ['a marked log that later moves have passed', { hardState: strayMark(vote, 't') }, movedAt(9, 1), 'stray'],
  [
    'a marked log whose topic is known again',
    { hardState: strayMark(vote, '') },
    { replicas: [1] },
    'assigned',
  ],
  [
    'a marked log in the place of a replica',
    { hardState: strayMark(vote, 't') },
    { replicas: [1] },
    'displaced',
  ],
  ['a log from before an unclean election', {}, { replicas: [1], ...restarted }, 'displaced'],
  ['the same after a move', {}, { ...movedAt(1_006, 3), ...restarted }, 'stray'],
  ['a log of a release that ignored epoch floors', {}, { replicas: [1], epochFloor: 1_005 }, 'assigned'],
] as const)('statusOf judges %s', (_title, changes, partition, expected) => {
  const edit = new ImageEdit(emptyImage('cluster'));
  if (partition !== null) {
    edit.apply({ kind: 'topic', name: 't', topicId: 'id' });
    edit.apply({ kind: 'partition', topicId: 'id', index: 0, ...partition });
  }
  const metadata = { nodeId: 1, image: edit.done(2), deletedTopics: new Set(['deleted']) };
  expect(statusOf({ ...log, ...changes }, metadata)).toBe(expected);
});
