/** Moves the data to another cluster with a mirror, while clients write to the source. */
import { producerIdOf } from '../../../protocol/batch';
import { partitionName } from '../../../src/client/admin/offsets';
import type { Cluster } from '../../../src/client/cluster';
import { requestProducerId } from '../../../src/client/produce/send-batch';
import { readGroups } from '../../../src/migration/common/groups';
import { PartitionReader } from '../../../src/migration/common/partition-reader';
import {
  beginPromotion,
  defineMirror,
  describeMirror,
  removeMirror,
} from '../../../src/migration/mirror/admin/control';
import { compareGroups } from '../../../src/migration/mirror/admin/group-offsets';
import { Standstill } from '../../../src/migration/mirror/admin/standstill';
import { verifyPartition } from '../../../src/migration/mirror/admin/verify';
import type { SimulatedNode } from '../brokers/node';
import { check } from '../violation';
import { clusterBackup } from './copies';
import type { History } from './history';
import type { Operator } from './operator';

const NAME = 'old';
const QUIET_MS = 1_000;
/**
 * The copy must contain none of the target's next producer ids, up to this count. It may contain ids that are higher
 * still, because the source may have been restored or have had a mirror itself: see `mirrorTargetFloor`.
 */
const UNUSED_IDS_MIN = 50_000;

/** Afterwards, the ledgers describe the topics of `target`. */
export async function mirrorAndPromote(history: History, target: readonly SimulatedNode[]): Promise<void> {
  const { nodes, operator, scene } = history;
  const settings = new Map([
    ['bootstrap.servers', nodes.map(({ plan }) => `${plan.address}:${plan.port}`).join()],
    ['topics', '*'],
    ['groups', '*'],
    ['replication.factor', String(target.length)],
  ]);
  await operator.start(target);
  await operator.withClient(target, (client) => defineMirror(client, NAME, settings));
  const storm = history.shortStorm();
  if (scene.world.random.chance(0.5)) {
    // A mirror continues from its own backup.
    await scene.rest(200);
    const backup = await clusterBackup(operator, target);
    await operator.stop(target);
    await backup.restore(target);
    scene.count('mirrorRestores');
  }
  await storm;
  await operator.start(nodes);
  await operator.withClient(target, async (here) => {
    await promote(operator, here);
    await operator.withClient(nodes, (source) => verify(operator, source, here));
    await removeMirror(here, NAME);
  });
  const [before, after] = [nodes, target].map(([node]) => node!.broker!.services.metadata.image.topicsByName);
  await operator.stop(nodes);
  for (const { name } of scene.plan.topics) scene.ledger.migrate(before!.get(name)!.id, after!.get(name)!.id);
  scene.count('promotions');
}

async function promote(operator: Operator, client: Cluster): Promise<void> {
  const { scheduler } = operator.scene.world;
  const standstill = new Standstill(QUIET_MS);
  await operator.until('the source stands still', async () => {
    await operator.scene.pause(QUIET_MS / 4);
    const requestedMs = scheduler.nowMs;
    return standstill.observe(await describeMirror(client, NAME), requestedMs, scheduler.nowMs);
  });
  await beginPromotion(client, NAME);
  await operator.until('the promotion ends', async () => {
    const { state } = await describeMirror(client, NAME);
    return state === 'promoted' ? null : state;
  });
}

async function verify({ scene }: Operator, source: Cluster, here: Cluster): Promise<void> {
  const wait = async (): Promise<boolean> => false;
  const { producerId } = await requestProducerId(here);
  for (const at of (await describeMirror(here, NAME)).partitions) {
    const { difference, endOffset, startOffset } = await verifyPartition({
      source: new PartitionReader(source, at),
      here: new PartitionReader(here, at),
      isCompacted: at.topic.startsWith('_') || scene.ledger.cleanupOf(at.topic).mayCompact,
      sealedOffset: at.sealedOffset,
      wait,
    });
    check(difference === null, () => `mirror: ${partitionName(at)}: ${difference}`);
    for await (const { batches } of new PartitionReader(here, at).read(startOffset, endOffset))
      for (const id of batches.map((batch) => producerIdOf(batch, 0)))
        check(
          id < producerId || id >= producerId + UNUSED_IDS_MIN,
          () => `ids: new producer ids start at ${producerId}, and ${partitionName(at)} already has ${id}`,
        );
  }
  const { groups } = await readGroups(source, ['*'], () => true);
  const { differences } = await compareGroups({ source, here, isPromoted: true, wait }, groups);
  check(differences.length === 0, () => `mirror: ${differences[0]}`);
}
