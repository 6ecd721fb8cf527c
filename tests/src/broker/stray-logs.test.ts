import { StrayLogs } from '../../../src/broker/stray-logs';
import { emptyImage, ImageEdit } from '../../../src/metadata/image';
import { LeaderTable } from '../../../src/metadata/leaders';
import { AS_CREATED } from '../../../src/metadata/transitions';
import { SeededRandom } from '../../sim/random';
import { batchEntry, LOG_CONFIG, memoryDisk, openStore, TOPIC } from '../../storage/store-fixture';
import { lineLogger } from '../../support/fixtures';

const KEY = { topicId: TOPIC, partition: 0 };

// A broker may hear of the new leader before it has applied the record of the unclean election.
test.each([
  ['is deleted when the replicas that have its records elect a leader', 6, false],
  ['is set aside when the leader epoch shows an unclean election', 1_006, true],
])('a log that has moved away %s', (_title, leaderEpoch, isKept) => {
  const { disk, queue } = memoryDisk();
  const { store } = openStore(disk, queue);
  const log = store.create(KEY, LOG_CONFIG);
  log.append([batchEntry(log, { term: 5 })]);
  const edit = new ImageEdit(emptyImage('cluster'));
  edit.apply({ kind: 'topic', name: 't', topicId: TOPIC });
  const transition = { ...AS_CREATED, floor: { term: 5, index: 9 } };
  edit.apply({ kind: 'partition', topicId: TOPIC, index: 0, replicas: [2], transition });
  const metadata = { nodeId: 1, image: edit.done(2), deletedTopics: new Set<string>() };
  const leaders = new LeaderTable();
  const strays = new StrayLogs({
    store,
    host: { random: new SeededRandom(1) },
    logger: lineLogger(),
    metadata: () => metadata,
    leaders,
    schedule: () => store.flush(),
  });
  strays.reviewAll();
  expect(store.log(KEY)).toBe(log);
  leaders.note([{ topicId: TOPIC, index: 0, leaderId: 2, leaderEpoch, inSyncReplicas: [2] }]);
  expect([store.log(KEY) === log, [...strays].some(({ topicId }) => topicId === KEY.topicId)]).toEqual([
    isKept,
    isKept,
  ]);
});
