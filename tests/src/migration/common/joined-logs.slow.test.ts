// A copy must not be joined from two logs that merely have the same offsets.
import { join } from 'node:path';
import { createTopic } from '../../../../src/client/admin/topics';
import { Cluster, parseBootstrap } from '../../../../src/client/cluster';
import { backUpCluster } from '../../../../src/migration/backup/save';
import { saveClone } from '../../../../src/migration/clone/save';
import { encodeBatch, historyOf } from '../../../support/log-history';
import { waitUntil } from '../../../support/wait';
import { create, warn } from '../kafka-dir/support/work';
import { committedRecordsOn } from './cuts';
import { pyralog, Site } from './site';

jest.setTimeout(120_000);

const batchesOf = (text: string): Buffer[] => historyOf(text).map((batch) => encodeBatch(batch, Date.now()));
const keysOn = async (site: Site): Promise<string> =>
  (await committedRecordsOn((await site.replicas('t-0'))[0]!)).map(({ key }) => key).join(' ');

async function startWithTable(nodes: number): Promise<Site> {
  const site = await Site.start(create(), { nodes });
  const configs = Object.entries({ 'cleanup.policy': 'compact', 'delete.retention.ms': '0' });
  await createTopic(site.client, { name: 't', partitions: 1, replicationFactor: nodes, configs }, false);
  return site;
}

test('writes after the restore of a snapshot do not change a later snapshot of a compacted topic', async () => {
  const site = await startWithTable(1);
  await site.write('t-0', batchesOf('a=1 a=2'));
  await site.controls.compact('t');
  await site.restart();
  await site.controls.snapshot('base');
  for (const key of ['b', 'c']) {
    await site.controls.restore('base');
    await site.write('t-0', batchesOf(`a=1 a=2 ${key}=3`).slice(2));
    await site.restart();
    await site.controls.snapshot(key);
  }
  await site.controls.restore('b');
  expect(await keysOn(site)).toBe('a b');
});

const ways = {
  async backup(client: Cluster, folder: string): Promise<Site> {
    const to = join(create(), 'restored');
    expect((await backUpCluster(client, folder, warn)).problems).toEqual([]);
    await pyralog('cluster', 'restore', folder, to, '--nodes=1');
    return Site.start(to);
  },
  async clone(client: Cluster, seed: string): Promise<Site> {
    await saveClone(client, seed, {
      topics: ['t'],
      groups: [],
      rangeOf: async () => null,
      registry: null,
      warn,
    });
    return Site.start(create(), { seed });
  },
};

test.each(['backup', 'clone'] as const)(
  'a %s misses no marker or tombstone if the next leader has compacted more',
  async (way) => {
    const site = await startWithTable(2);
    const large = [...'abcde'].map((key) => `${key}=${'x'.repeat(1_000_000)}`).join(' ');
    const batches = batchesOf(`1:aborted=x deleted=x ${large} 1:abort deleted= 1:f=x 1:commit g=x h=x i=x`);
    await site.write('t-0', batches.slice(0, -3));
    const [leader, follower] = await site.replicas('t-0');
    const { nodeId, upkeep } = site.nodes.brokers.find((broker) => broker.nodeId !== leader!.leaderId)!;
    for (const batch of batches.slice(-3)) {
      follower!.log.roll();
      await site.write('t-0', [batch]);
      await site.replicas('t-0');
      await new Promise<void>((resolve) => upkeep.compact('t', resolve));
    }
    expect(await committedRecordsOn(follower!)).toHaveLength(9);
    /** Lets the leader change after the first fetch. */
    class InterruptedClient extends Cluster {
      override async describeOnce(...args: Parameters<Cluster['describeOnce']>) {
        if (leader!.traffic.fetchRequests > 0 && leader!.isLeader) {
          leader!.transferLeadership(nodeId);
          await waitUntil(
            'the next leader',
            async () => (await this.topic('t')).partitions[0]!.leaderId === nodeId,
          );
          this.forget();
        }
        return super.describeOnce(...args);
      }
    }
    const client = new InterruptedClient({
      bootstrap: parseBootstrap(site.address)!,
      clientId: 'test',
      timeoutMs: 30_000,
    });
    const copy = await ways[way](client, join(create(), 'copy')).finally(() => client.destroy());
    expect([follower!.isLeader, await keysOn(copy)]).toEqual([true, 'a b c d e f g h i']);
  },
);

test('a clone starts again if compaction removes the marker of aborted records that it has read', async () => {
  const site = await startWithTable(1);
  const large = [...'abcde'].map((key) => `${key}=${'x'.repeat(1_000_000)}`).join(' ');
  const batches = batchesOf(`1:aborted=x ${large} 1:abort 1:f=x 1:commit g=x h=x i=x`);
  const later = batches.splice(-3);
  await site.write('t-0', batches);
  const [replica] = await site.replicas('t-0');
  /** Compacts the source after the first fetch. */
  class SlowClient extends Cluster {
    override async describeOnce(...args: Parameters<Cluster['describeOnce']>) {
      while (replica!.traffic.fetchRequests > 0 && later.length > 0) {
        await site.write('t-0', later.splice(0, 1));
        await site.controls.compact('t');
      }
      return super.describeOnce(...args);
    }
  }
  const client = new SlowClient({
    bootstrap: parseBootstrap(site.address)!,
    clientId: 'test',
    timeoutMs: 30_000,
  });
  const copy = await ways.clone(client, join(create(), 'copy')).finally(() => client.destroy());
  expect(await keysOn(copy)).toBe('a b c d e f g h i');
});
