import { DescribeClusterRequest, DescribeClusterResponse } from '../../../../protocol';
import { batchPositions, stampCrc } from '../../../../protocol/batch';
import { METADATA_TOPIC_ID } from '../../../../src/metadata/topic-names';
import type { VerifyRange, VerifyStep } from '../../../../src/telemetry/reports';
import { SeededRandom } from '../../../sim/random';
import { restoreSnapshot, takeSnapshot } from '../../../support/disk-snapshots';
import { MovingCluster } from '../../../support/moving-cluster';
import { authorizerSettings } from '../../../support/secured-listener';
import { startSimulatedBroker } from '../../../support/simulated-broker';

let cluster: MovingCluster;

async function start(intervalMs = -1): Promise<void> {
  const config = { 'cluster.verify.rate': '12000000', 'cluster.verify.interval.ms': String(intervalMs) };
  cluster = await MovingCluster.with([[1, 2, 3]], { nodeIds: [1, 2, 3], config });
  await cluster.set('topic', { 'cleanup.policy': 'compact,delete' });
  for (const text of ['a=old b=kept', 'c=old d=right', 'a=new c=new']) await cluster.write(text);
  await cluster.pass(300);
}

const bodyOf = (query: object) => ({
  includeClusterAuthorizedOperations: false,
  reportQuery: Buffer.from(JSON.stringify(query)),
});

async function verify(topicId = cluster.topic.id): Promise<string[]> {
  const messages = new Set<string>();
  for (let range: VerifyRange | null = { fromIndex: 1 }; range !== null;) {
    const body = bodyOf({ name: 'verify-step', topicId, partition: 0, ...range });
    const { report } = await cluster.request(1, DescribeClusterRequest, DescribeClusterResponse, 2, body);
    const step: VerifyStep = JSON.parse(String(report));
    expect(step.replicaCount).toBe(3);
    for (const { message } of step.findings) messages.add(message);
    range = step.rest;
  }
  return [...messages];
}

/** Changes a value on node 3, and gives its batch a valid checksum. */
async function forge(from: string, to: string): Promise<void> {
  await cluster.stop(3);
  const snapshot = takeSnapshot(cluster, 3);
  const [, bytes] = snapshot.find(([path, each]) => path.endsWith('.data') && each.includes(from))!;
  bytes.write(to, bytes.indexOf(from));
  for (const at of batchPositions(bytes)) stampCrc(bytes, at);
  await restoreSnapshot(cluster, 3, snapshot);
  await cluster.until(cluster.launch(3));
  await cluster.pass(300);
}

async function compact(nodeId: number): Promise<void> {
  cluster.replicaOn(nodeId)!.log.roll();
  await cluster.write('z=z');
  await cluster.pass(300);
  await cluster.until(new Promise<void>((resolve) => cluster.broker(nodeId).upkeep.compact('t', resolve)));
  await cluster.pass(300);
}

const differenceAt = (offset: number) =>
  `the replicas differ at offset ${offset}, between nodes 1, 2 and node 3`;

test('a changed record is found before and after compaction, on request and in the background', async () => {
  await start(200);
  const { verification } = cluster.broker(1).services.counters;
  expect([await verify(), await verify(METADATA_TOPIC_ID)]).toEqual([[], []]);
  await forge('right', 'wrong');
  expect(await verify()).toEqual([differenceAt(2)]);
  await cluster.eventually(() => verification.divergentPartitions === 1);
  expect(cluster.node(1).lines.join('\n')).toContain(`error t-0: ${differenceAt(2)}`);
  await compact(3);
  expect(await verify()).toEqual([differenceAt(3)]);
  await cluster.stop(3);
  const { incomplete } = verification.results;
  await cluster.eventually(() => verification.results.incomplete > incomplete + 1);
  expect(verification.divergentPartitions).toBe(1);
  await cluster.until(cluster.launch(3));
  await forge('wrong', 'right');
  await cluster.eventually(() => verification.divergentPartitions === 0);
});

test('replicas that compact and expire at different times are equal', async () => {
  await start();
  const random = new SeededRandom(1);
  for (let round = 0; round < 6; round++) {
    for (let count = 0; count < 4; count++) await cluster.write(`${random.below(9)}=x ${random.below(9)}=y`);
    const nodeId = 1 + (round % 3);
    await compact(nodeId);
    expect(await verify()).toEqual([]);
  }
  expect(new Set([1, 2, 3].map((nodeId) => cluster.replicaOn(nodeId)!.sizeBytes)).size).toBe(3);
  const { log } = cluster.replicaOn(2)!;
  log.advanceStart(log.segments[0]!.nextOffset);
  log.freeBelowStart();
  await cluster.eventually(() => log.firstIndex > cluster.replicaOn(1)!.log.firstIndex);
  expect(await verify()).toEqual([]);
  expect(cluster.broker(1).services.counters.verification.results.equal).toBe(0);
});

test('an absent and a damaged replica are named, and the damaged one is repaired', async () => {
  await start();
  await cluster.stop(3);
  expect(await verify()).toEqual(['node 3 was not compared: it does not respond']);
  await cluster.until(cluster.launch(3));
  await cluster.pass(1_000);
  const { disk } = cluster.node(3).machine;
  const [path] = disk.files().find(([name]) => name.includes(cluster.topic.id) && name.endsWith('.data'))!;
  disk.damage.flipBit(path, 70, 1);
  expect((await verify())[0]).toMatch(/^the replica on node 3 is damaged: .*checksum/);
  await cluster.pass(1_500);
  expect(await verify()).toEqual([]);
  disk.damage.loseFile(`logs/${cluster.topic.id}-0`);
  expect((await verify())[0]).toMatch(/^the replica on node 3 is damaged: .*missing/);
  await cluster.pass(1_500);
  expect(await verify()).toEqual([]);
});

test('concurrent verifications are limited', async () => {
  await start();
  const { key } = cluster.replicaOn(1)!.log;
  const step = () =>
    new Promise<VerifyStep>((resolve) =>
      cluster.broker(1).services.verifier.step(key, { fromIndex: 1 }, resolve),
    );
  const steps = await cluster.until(Promise.all(Array.from({ length: 9 }, step)));
  expect(steps.map(({ findings }) => findings[0]?.message.match(/busy with (\d)/)?.[1] ?? '-').join('')).toBe(
    '----44448',
  );
  expect(await verify()).toEqual([]);
});

test('a client without permission learns nothing', async () => {
  const broker = await startSimulatedBroker({
    ...authorizerSettings,
    'super.users': 'User:admin',
    'allow.everyone.if.no.acl.found': 'false',
  });
  for (const name of ['verify-topics', 'verify-step']) {
    const body = bodyOf({ name, topicId: METADATA_TOPIC_ID, partition: 0 });
    expect(
      String((await broker.request(DescribeClusterRequest, DescribeClusterResponse, 2, body)).report),
    ).toBe('null');
  }
});
