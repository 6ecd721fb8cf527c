import { Cluster, LinkedNode } from './rig';

test.each([
  ['refuses connections', { host: '', port: 1 }],
  ['does not respond', { host: '10.9.9.9', port: 9092 }],
])('a node whose address %s opens the links of both directions', (_title, address) => {
  const cluster = new Cluster(1, [1]);
  const voter = cluster.nodes[0]!;
  const hidden = new LinkedNode(cluster, 2, () => ({ address: () => address }));
  for (const restarted of [null, voter, hidden]) {
    restarted?.restart();
    cluster.advance(1_500);
    for (const node of [voter, hidden]) node.news();
    voter.say(2, 'ping');
    hidden.say(1, 'pong');
    cluster.advance(2_000);
    expect([voter.news(), hidden.news()]).toEqual([['2 says pong'], ['1 says ping']]);
  }
});
