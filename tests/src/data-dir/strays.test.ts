import { ElectLeadersRequest, ElectLeadersResponse, errorName, zeroUuid } from '../../../protocol';
import { NO_IDENTITY, promised, withStore } from '../../../src/data-dir/offline-store';
import { dropStrays, listStrays, planRestoration, restoreStrays } from '../../../src/data-dir/strays';
import { strayTopicId } from '../../../src/metadata/strays';
import { copyLog } from '../../../src/partition/copies/local-copy';
import { savedStateOf } from '../../../src/partition/log/saved-state';
import { type Inspection, inspectDirectory } from '../../../storage';
import { MovingCluster } from '../../support/moving-cluster';

const nodeIds = [1, 2, 3];

async function inspect(cluster: MovingCluster, nodeId: number) {
  const inspection = await cluster.until(
    new Promise<Inspection>((resolve) =>
      inspectDirectory(cluster.node(nodeId).machine.disk, (_error, found) => resolve(found)),
    ),
  );
  return { directory: 'data', inspection };
}

async function electUnclean(cluster: MovingCluster): Promise<string> {
  const { replicaElectionResults } = await cluster.request(1, ElectLeadersRequest, ElectLeadersResponse, 2, {
    electionType: 1,
    topicPartitions: [{ topic: 't', partitions: [0] }],
    timeoutMs: 5_000,
  });
  return errorName(replicaElectionResults[0]!.partitionResult[0]!.errorCode);
}

const logOf = (cluster: MovingCluster, nodeId: number): string => cluster.node(nodeId).lines.join('\n');

/** Node 3 loses the only copy of `t`, which is given up; then its old disk returns. */
async function withReturnedDisk(): Promise<MovingCluster> {
  const cluster = await MovingCluster.with([[3]], { nodeIds });
  await cluster.write('k=a k=b');
  const old = cluster.node(3).machine;
  cluster.wipe(3);
  await cluster.pass(1_000);
  expect(await electUnclean(cluster)).toBe('ELIGIBLE_LEADERS_NOT_AVAILABLE');
  await cluster.until(cluster.launch(3));
  expect(logOf(cluster, 3)).toContain('pyralog cluster abandon t --partitions 0');
  expect(await electUnclean(cluster)).toBe('NONE');
  expect(cluster.broker(1).services.counters.uncleanElections).toBe(1);
  await cluster.write('k=x');
  expect(await cluster.read()).toBe('x');
  cluster.wipe(3);
  Object.assign(cluster.node(3), { machine: old });
  await cluster.until(cluster.launch(3));
  expect(logOf(cluster, 3)).toMatch(/stray log \S+ of t-0 is set aside and not served: offsets 0 to 1/);
  expect(await electUnclean(cluster)).toBe('NONE');
  await cluster.stop(3);
  return cluster;
}

test('the log of a partition that was given up is set aside, and restored at its offsets', async () => {
  const cluster = await withReturnedDisk();
  const opened = await inspect(cluster, 3);
  const strays = listStrays(opened);
  expect(strays).toMatchObject([{ topic: 't', partition: 0, startOffset: 0, endOffset: 2 }]);
  const plan = (topicName: string) => cluster.until(planRestoration(opened, strays, { topicName }));
  await expect(plan('other')).rejects.toThrow('other-0 does not exist');
  await cluster.until(restoreStrays(cluster.node(3).machine.host, await plan('t')));
  cluster.crash(3);
  const { services } = await cluster.until(cluster.launch(3));
  await cluster.write('k=c');
  expect([await cluster.read(), [...services.counters.strayLogs]]).toEqual(['a b c', []]);
});

test('a restoration that is interrupted after the copy can be repeated', async () => {
  const cluster = await withReturnedDisk();
  const { machine } = cluster.node(3);
  const plan = async () => {
    const opened = await inspect(cluster, 3);
    return cluster.until(planRestoration(opened, listStrays(opened), { topicName: 't' }));
  };
  const first = await plan();
  // The second copy stands for a stray whose deletion did not reach the disk.
  await cluster.until(
    withStore(machine.host, NO_IDENTITY, (store) => {
      const from = store.log(first[0]!.stray)!;
      const to = store.create({ ...from.key, topicId: strayTopicId(from, 1) }, from.config);
      to.saveHardState(from.hardState);
      store.flush();
      return promised((done) => copyLog({ from, to }, null, (error) => done(error, undefined)));
    }),
  );
  await cluster.until(restoreStrays(machine.host, first));
  await cluster.until(cluster.launch(3));
  await cluster.write('k=c');
  await cluster.stop(3);
  const second = await plan();
  expect(second).toMatchObject([{ isCopied: true }]);
  await cluster.until(restoreStrays(machine.host, second));
  const { services } = await cluster.until(cluster.launch(3));
  // One fetch need not go beyond the copied segment.
  expect(await cluster.read()).toMatch(/^a b/);
  expect([await cluster.read(2), [...services.counters.strayLogs]]).toEqual(['c', []]);
});

test('a partition with other records at the same offsets is not taken for a copy', async () => {
  const cluster = await withReturnedDisk();
  await cluster.until(cluster.launch(3));
  await cluster.write('k=y k=z');
  await cluster.stop(3);
  const opened = await inspect(cluster, 3);
  const plan = planRestoration(opened, listStrays(opened), { topicName: 't' });
  await expect(cluster.until(plan)).rejects.toThrow('t-0 has been written to');
});

test('a stray log outlasts the deletion of its topic, until it is dropped', async () => {
  const cluster = await withReturnedDisk();
  const request = { topics: [{ name: 't', topicId: zeroUuid }], timeoutMs: 5_000 };
  await cluster.until(new Promise((resolve) => cluster.metadata.deleteTopics(request, resolve)));
  const { services } = await cluster.until(cluster.launch(3));
  expect([...services.counters.strayLogs]).toHaveLength(1);
  await cluster.stop(3);
  await cluster.until(dropStrays(cluster.node(3).machine.host, listStrays(await inspect(cluster, 3))));
  expect((await inspect(cluster, 3)).inspection.logs).toHaveLength(1);
});

test('a topic that is deleted while a broker is down is deleted there, also after a snapshot', async () => {
  const config = { 'metadata.log.max.record.bytes.between.snapshots': '500' };
  const cluster = await MovingCluster.with([nodeIds], { nodeIds, config });
  await cluster.write('a=1');
  await cluster.stop(3);
  const request = { topics: [{ name: 't', topicId: zeroUuid }], timeoutMs: 5_000 };
  await cluster.until(new Promise((resolve) => cluster.metadata.deleteTopics(request, resolve)));
  const deletedAt = cluster.metadata.image.endOffset;
  const [metadataLog] = cluster.broker(1).services.partitions.all();
  for (let round = 0; metadataLog!.startOffset < deletedAt; round++)
    await cluster.set('brokers', { 'log.retention.ms': String(1_000_000 + round) });
  await cluster.until(cluster.launch(3));
  await cluster.stop(3);
  expect((await inspect(cluster, 3)).inspection.logs).toHaveLength(1);
});

test('a copy of a log keeps whether its transactions were checked', async () => {
  const cluster = await withReturnedDisk();
  const opened = await inspect(cluster, 3);
  const [plan] = await cluster.until(planRestoration(opened, listStrays(opened), { topicName: 't' }));
  const marks: boolean[] = [];
  await cluster.until(
    withStore(cluster.node(3).machine.host, NO_IDENTITY, async (store) => {
      const from = store.log(plan!.stray)!;
      for (const isChecked of [false, true]) {
        from.saveState(from.lastIndex, savedStateOf(from).bytes, isChecked);
        const to = store.create({ ...from.key, topicId: strayTopicId(from, 1 + marks.length) }, from.config);
        store.flush();
        await promised((done) => copyLog({ from, to }, null, (error) => done(error, undefined)));
        marks.push(to.savedState!.isChecked === true);
      }
    }),
  );
  expect(marks).toEqual([false, true]);
});
