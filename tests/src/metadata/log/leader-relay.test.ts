import { LeaderTable } from '../../../../src/metadata/leaders';
import { LeaderRelay } from '../../../../src/metadata/log/leader-relay';
import { peerGroup } from '../../broker/peer-group';
import { topicIdOf } from '../support';

const notices = (...indexes: number[]) =>
  indexes.map((index) => ({
    topicId: topicIdOf(1),
    index,
    leaderId: 2,
    leaderEpoch: 1,
    inSyncReplicas: [2],
  }));

test('a full list in several messages replaces what a node knew of an unlinked leader, and later notices add to it', () => {
  const { network, peersOf, scheduler } = peerGroup(3);
  network.cut(1, 2);
  scheduler.advance(500);
  const fitness = { isReachedByAllPeers: (id: number) => id !== 2, reaches: (id: number) => id !== 1 };
  const [known, learned] = [new LeaderTable(), new LeaderTable()];
  const [relay] = [known, learned].map(
    (leaders, id) => new LeaderRelay({ peers: peersOf(id), fitness, leaders, leadersPerMessage: 2 }),
  );
  known.note(notices(0, 1, 2));
  learned.note(notices(9));
  const noted = jest.spyOn(learned, 'note');
  relay!.update();
  relay!.forward(2, notices(3));
  scheduler.advance(50);
  expect([...learned.ledBy(2)]).toEqual(notices(0, 1, 2, 3));
  expect(noted.mock.calls).toEqual([[notices(0, 1)], [notices(2)], [notices(3)]]);
});
