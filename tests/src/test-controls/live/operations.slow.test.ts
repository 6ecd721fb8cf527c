import { ErrorCode } from '../../../../protocol';
import { ResourceType } from '../../../../src/client/admin/configs';
import { createTopic } from '../../../../src/client/admin/topics';
import { Operations } from '../../../../src/test-controls/live/operations';
import { type ControlledSite, fetchAt, joinShareGroup, onSite, produce } from './controlled-site';

const NODE_IDS = [1, 2, 3];
const OFFSETS = [{ topic: 'orders', partition: 0, offset: 0 }];

const onCluster = (run: (site: ControlledSite, leaderId: number) => Promise<void>): Promise<void> =>
  onSite(
    true,
    async (site) => {
      const topic = site.topic('orders')!;
      await site.operations.rangesOf(topic);
      await site.pass(100);
      await run(site, site.operations.leaderOf(topic.id, 0)!.broker.nodeId);
    },
    NODE_IDS,
  );

test('polling slows down to every 20 ms, and ends at the timeout', () =>
  onSite(true, async ({ operations }) => {
    for (const [timeoutMs, expected] of [
      [0, 1],
      [5, 4],
      [100, 10],
    ]) {
      let count = 0;
      const hasHeld = await operations.until(() => ++count > 100, timeoutMs);
      expect([hasHeld, count]).toEqual([false, expected]);
    }
  }));

test('operations name the leader or coordinator that they have waited for in vain', () =>
  onSite(true, async (site) => {
    const { operations } = site;
    await operations.commit('g', OFFSETS);
    await site.controls.stopNode(1);
    await Promise.all([
      expect(operations.rangesOf(site.topic('orders')!)).rejects.toThrow(
        'cannot read orders-0: LEADER_NOT_AVAILABLE',
      ),
      expect(operations.commit('g', OFFSETS)).rejects.toThrow(
        'cannot set the offsets of group g: COORDINATOR_NOT_AVAILABLE',
      ),
    ]);
  }));

test('offsets cannot be forced on a share group', () =>
  onSite(true, async (site) => {
    await joinShareGroup(site.connect());
    await expect(site.operations.commit('g', OFFSETS)).rejects.toThrow('cannot set the offsets of group g');
  }));

describe('in a cluster', () => {
  test('operations use the running node that is furthest ahead', () =>
    onCluster(async (site) => {
      const chosenOf = (...nodeIds: number[]) =>
        new Operations(() => nodeIds.map((id) => site.brokers[id - 1]!)).services.config.nodeId;
      expect([chosenOf(1, 3), chosenOf(3, 1)]).toEqual([1, 3]);
      for (const nodeId of [1, 2]) site.controls.fault({ link: [nodeId, 3], silence: true });
      // Node 3 may have been the controller.
      await site.pass(2_000);
      await site.operations.deleteTopics(site.operations.topics());
      expect([chosenOf(1, 3), chosenOf(3, 1)]).toEqual([1, 1]);
      await site.controls.stopNode(1);
      expect([chosenOf(1, 3), chosenOf(1)]).toEqual([3, 1]);
    }));

  test('a reset deletes records that are not committed yet, and the settings of every node', () =>
    onCluster(async (site, leaderId) => {
      for (const id of NODE_IDS)
        await site.set({ type: ResourceType.broker, name: `${id}` }, 'compression.type', 'gzip');
      await fetchAt(site.connect('reader', leaderId), [0]);
      await site.controls.reset();
      await site.pass(100);
      expect(site.brokers.map(({ services }) => services.config.dynamic.broker.size)).toEqual([0, 0, 0]);

      for (const id of NODE_IDS)
        if (id !== leaderId) site.controls.fault({ link: [leaderId, id], delay: 200 });
      const producing = produce(site.connect('app', leaderId));
      await site.pass(30);
      await Promise.all([site.controls.reset(), producing]);
      expect(await site.operations.rangesOf(site.topic('orders')!)).toMatchObject([
        { startOffset: 1, endOffset: 1 },
      ]);
    }));

  test('a kept topic cannot be created again with another number of replicas', () =>
    onCluster(async (site) => {
      const app = site.connect();
      await fetchAt(app, [0]);
      await site.controls.reset();
      for (const replicationFactor of [2, 4])
        await expect(
          createTopic(app, { name: 'orders', partitions: 1, replicationFactor, configs: [] }, false),
        ).rejects.toThrow('with other partitions or replicas');
      await site.create('orders');
    }));

  test('a reset finds the groups of coordinators that it has just started', () =>
    onCluster(async (site) => {
      await site.operations.commit('g', OFFSETS);
      await fetchAt(site.connect(), [0]);
      await Promise.all(NODE_IDS.map((id) => site.controls.stopNode(id)));
      await site.controls.reset();
      expect([site.topic('orders')?.name, await site.offsetsOf('g')]).toEqual(['orders', []]);
    }));

  test('a restore ignores the position on another node only if the consumer has moved to the leader', () =>
    onCluster(async (site, leaderId) => {
      await site.controls.snapshot('saved');
      for (const clientId of ['moved', 'stayed', 'connected'])
        await fetchAt(site.connect(clientId, (leaderId % 3) + 1), [5]);
      expect(await fetchAt(site.connect('moved', leaderId), [0])).toEqual([ErrorCode.NONE]);
      await fetchAt(site.connect('connected', leaderId), []);
      await site.pass(1_100);
      expect(await site.controls.restore('saved')).toEqual({
        warnings: [expect.stringContaining('"stayed"'), expect.stringContaining('"connected"')],
      });
    }));

  test('with a broker in another process, a reset fails and a restore warns', () =>
    onCluster(async (site) => {
      await site.controls.snapshot('saved');
      site.controls.serve({
        get brokers() {
          return site.brokers.slice(0, 2);
        },
        storages: site.storages,
        restart: (change) => site.restart(change),
        startNode: (index) => site.startNode(index),
      });
      await fetchAt(site.connect(), [0]);
      await expect(site.controls.reset()).rejects.toThrow('needs all brokers of the cluster in one process');
      expect(await site.controls.restore('saved')).toEqual({
        warnings: ['Consumer "app" at 192.0.2.9 may miss records: some brokers run in other processes'],
      });
    }));
});

test('an operation continues when its stopped node starts again', () =>
  onSite(true, async (site) => {
    await site.controls.stopNode(1);
    await Promise.all([site.operations.rangesOf(site.topic('orders')!), site.controls.startNode(1)]);
    expect(await fetchAt(site.connect(), [0])).toEqual([ErrorCode.NONE]);
  }));
