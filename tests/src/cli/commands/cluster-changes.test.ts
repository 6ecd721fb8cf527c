import {
  drainObstacle,
  drainWarning,
  heirOf,
  removalWarning,
} from '../../../../src/cli/commands/cluster-changes';
import type { ClusterNode, PlacedPartition } from '../../../../src/client/admin/membership';
import { runOnCluster } from './scripted-cluster';

/** One node for each letter, which is its rack. The first three vote. */
const nodesIn = (racks: string): ClusterNode[] =>
  [...racks].map(
    (rack, id) => ({ id, rack, address: `b${id}:9092`, isAlive: true, isVoter: id < 3 }) as ClusterNode,
  );

test('a removal warns only if it leaves two voters', () => {
  const nodes = nodesIn('aaaa');
  expect(removalWarning(nodes[2]!, nodes)).toMatch(/^Without node 2, two voters remain/);
  expect(removalWarning(nodes[3]!, nodes)).toBeNull();
  const fourVoters = nodes.map((node) => ({ ...node, isVoter: true }));
  expect(removalWarning(fourVoters[2]!, fourVoters)).toBeNull();
});

test.each([
  ['abcb', '1 partition'],
  ['abbb', '2 partitions'],
  ['abca', undefined],
  ['aaaa', undefined],
])('a drain of the first broker in the racks %s warns of %s', (racks, expected) => {
  const [leaving, ...staying] = nodesIn(racks);
  const warning = drainWarning(leaving!, staying, [[0], [0, 1], [0, 2], [0, 1, 2]]);
  expect(warning?.match(/\d partitions?/)?.[0]).toBe(expected);
});

test('a replaced voter passes its vote to the rack that has no other', () => {
  const nodes = nodesIn('abcbac');
  expect([0, 1, 2].map((id) => heirOf(nodes[id]!, nodes, [])!.id)).toEqual([4, 3, 5]);
});

test.each<[Partial<ClusterNode>, number[], number | undefined]>([
  [{ isAlive: false }, [], 4],
  [{}, [3], 4],
  [{ address: null }, [], 4],
  [{ address: null }, [4], 3],
  [{}, [3, 4], undefined],
])('if node 3 has %j and %j are drained, the vote of a broker passes to %s', (fields, drained, expected) => {
  const nodes = nodesIn('abcab').map((node) => (node.id === 3 ? { ...node, ...fields } : node));
  expect(heirOf(nodes[0]!, nodes, drained)?.id).toBe(expected);
});

test('the vote of a controller passes to another controller', () => {
  const nodes = nodesIn('abcab').map((node) => (node.id % 4 === 0 ? { ...node, address: null } : node));
  expect(heirOf(nodes[0]!, nodes, [])?.id).toBe(4);
});

test.each([
  ['abca', ''],
  [
    'abcb',
    '! warning: Without broker 0, 1 partition cannot survive the loss of a rack. Add a broker to its rack or to a new one\n',
  ],
])('a drain in the racks %s counts only the brokers that stay', async (racks, warning) => {
  expect(await runOnCluster('drain 0', { racks, voters: [9] })).toBe(`${warning}Broker 0 has no replicas\n`);
});

test.each([
  [0, [0, 1, 2], /^none$/],
  [0, [0, 2], /^t-0 cannot move while broker 2 is down/],
  [0, [0, 1, 2, 3], /^t-0 cannot move while brokers 2, 3 are down/],
  [-1, [0, 2], /^t-0 is waiting for a leader, and brokers 2, 4 are down/],
  [-1, [0, 1], /^t-0 is waiting for a leader$/],
])('a drain names what blocks a move with the leader %i and the target %j', (leaderId, target, expected) => {
  const nodes = nodesIn('aaaaa').map((node) => ({ ...node, isAlive: node.id < 2 }));
  const move: Partial<PlacedPartition> = { replicas: [...target, 4], adding: [], removing: [4] };
  const partitions = [{ ...move, name: 't', index: 0, leaderId } as PlacedPartition];
  expect(drainObstacle(partitions, { nodes, partitions }) ?? 'none').toMatch(expected);
});
