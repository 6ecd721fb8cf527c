import { addressOf, Cluster, LinkedNode, type NodeOptions } from './rig';

function timeToContactMs(cluster: Cluster): number {
  let elapsedMs = 0;
  for (; !cluster.isConnected() && elapsedMs < 60_000; elapsedMs += 10) cluster.advance(10);
  return elapsedMs;
}

test('nodes make contact and keep it, whatever their look-ups and round trips take', () => {
  for (let seed = 1; seed <= 40; seed++) {
    const cluster = new Cluster(seed, [1, 2]);
    const { network, random } = cluster.world;
    const lookupsMs = cluster.nodes.map(() => random.pick([0, 0, 400, 2_000, 5_500]));
    for (const [at, { address }] of cluster.nodes.entries()) network.lookupMs.set(address, lookupsMs[at]!);
    network.faults.delayMs = random.pick([0, 75, 150, 400]);
    const limitMs = 3 * (1_000 + Math.max(...lookupsMs) + 4 * network.faults.delayMs);
    for (const node of cluster.nodes) {
      node.machine.crash('process');
      cluster.advance(random.between(1_000, 3_000));
      node.start();
      expect({ seed, isInTime: timeToContactMs(cluster) < limitMs }).toEqual({ seed, isInTime: true });
    }
    for (const node of cluster.nodes) node.news();
    cluster.advance(3_000);
    expect({ seed, news: cluster.nodes.flatMap((node) => node.news()) }).toEqual({ seed, news: [] });
    // The slow start has not made the failure detection slower.
    network.block(addressOf(1), addressOf(2));
    cluster.advance(350);
    expect(cluster.nodes[0]!.links.peer(2)!.isHeard).toBe(false);
  }
});

test('the long timeouts after an outage do not delay the next contact', () => {
  const cluster = new Cluster(1, [1, 2]);
  for (const outageMs of [20_000, 23_000, 27_000]) {
    cluster.world.network.block(addressOf(1), addressOf(2));
    cluster.advance(outageMs);
    cluster.world.network.heal();
    expect(timeToContactMs(cluster)).toBeLessThan(700);
  }
});

test('a bootstrap server is found once, although look-ups take longer than the first attempts', () => {
  const cluster = new Cluster(1, [1]);
  cluster.world.network.lookupMs.set(addressOf(1), 5_500);
  const found: number[] = [];
  cluster.nodes[0]!.links.seek(addressOf(1), 9092, (nodeId) => found.push(nodeId));
  cluster.advance(30_000);
  expect(found).toEqual([1]);
});

test('a named node that accepts links but cannot open its own is dialled again soon after each silence', () => {
  const cluster = new Cluster(1, []);
  const one = new LinkedNode(cluster, 1, () => ({}));
  const two = new LinkedNode(cluster, 2, () => ({}), 'two.test');
  two.links.setAddress(1, 'absent.test', 9092);
  one.links.setAddress(2, two.address, 9092);
  cluster.advance(5_000);
  const { calls } = jest.spyOn(cluster.world.network, 'connect').mock;
  cluster.advance(10_000);
  const perSecond = calls.filter(([{ address }]) => address === two.address).length / 10;
  expect(perSecond).toBeGreaterThanOrEqual(2);
  expect(perSecond).toBeLessThanOrEqual(4);
});

test.each<[string, NodeOptions, number, number]>([
  ['absent.test', {}, 1, 2],
  ['absent.test', { hasSoleFounder: true }, 5, 10],
  ['10.0.0.9', {}, 10, 20],
  ['::1', {}, 10, 20],
  ['localhost', {}, 10, 20],
])('an absent node at %s (%j) is dialled %d to %d times a second', (host, options, least, most) => {
  for (const isVoter of [true, false]) {
    const cluster = new Cluster(1, [1], () => options);
    const { links } = cluster.nodes[0]!;
    if (isVoter) links.setAddress(2, host, 9093);
    else links.seek(host, 9093);
    cluster.advance(2_000);
    const { calls } = jest.spyOn(cluster.world.network, 'connect').mock;
    cluster.advance(10_000);
    expect(calls.length / 10).toBeGreaterThanOrEqual(least);
    expect(calls.length / 10).toBeLessThanOrEqual(most);
  }
});
