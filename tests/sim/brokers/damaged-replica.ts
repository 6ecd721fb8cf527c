/** A bit of a stopped broker's segment flips. That replica must serve no wrong record, and be repaired from the others. */
import { batchPositions } from '../../../protocol/batch';
import type { PartitionReplica } from '../../../src/partition/replica/partition';
import type { Segment } from '../../../storage/log/segment';
import { awaitAgreement } from './agreement';
import { drawBrokers, readAll } from './episode-steps';
import type { Episode } from './plan';
import { CALM_MS_MAX } from './within';

const REPLICAS_MIN = 3;
/** The checksum of a batch does not cover the fields before it. */
const UNCHECKED_SIZE_BYTES = 17;
const TRANSFER_MS_MAX = 500;
const READ_SIZE_BYTES = 1 << 20;

export const damageReplica: Episode = async (scene, nodes) => {
  const { random } = scene.world;
  await awaitAgreement(scene, nodes);
  const node = drawBrokers(scene, nodes)[0]!;
  const candidates = node
    .userReplicas()
    .filter(({ replicas }) => replicas.length >= REPLICAS_MIN)
    .filter(({ topicName }) => scene.plan.topics.some(({ name }) => name === topicName));
  if (candidates.length === 0) return;
  const { log, name, topicName } = random.pick(candidates);
  await node.stop(true);

  const { disk } = node.machine;
  const paths = (log.segments as readonly Segment[]).map(({ dataPath }) => dataPath);
  const files = paths.flatMap((path) => {
    const starts = [...batchPositions(disk.contents(path) ?? Buffer.alloc(0))];
    return starts.length === 0 ? [] : [{ path, starts }];
  });
  if (files.length > 0) {
    const { path, starts } = random.pick(files);
    const position = random.pick(starts) + random.below(random.pick([UNCHECKED_SIZE_BYTES, 61]));
    scene.begin('damage', `to ${name} on node ${node.nodeId}`);
    node.note(() => `a bit flips at ${position} of ${path}`);
    disk.damage.flipBit(path, position, random.below(8));
    scene.coverage.acted('damage', name);
  }
  // From now on its processes may log errors.
  node.diskFails();
  node.start();
  await awaitAgreement(scene, nodes);

  const replicasOn = (some: typeof nodes) =>
    some.flatMap((one) => one.userReplicas()).filter((one) => one.name === name);
  const leads = (): boolean => {
    if (replicasOn([node])[0]?.isReady) return true;
    replicasOn(nodes)
      .find(({ isReady }) => isReady)
      ?.transferLeadership(node.nodeId);
    return false;
  };
  if (random.chance(0.7)) await scene.until(leads, TRANSFER_MS_MAX);
  await readAll(scene, topicName);
  await scene.demand('progress:', () => obstacleIn(replicasOn([node])[0]), CALM_MS_MAX);
  node.diskRepaired();
  await awaitAgreement(scene, nodes);
};

/** Reads every entry, so that damage which no client has met is found too. */
async function obstacleIn(replica: PartitionReplica | undefined): Promise<string | null> {
  // It has moved away.
  if (replica === undefined) return null;
  const { log, membership, name } = replica;
  if (membership.awaitsRepair) return `${name} is not repaired`;
  for (let next = log.firstIndex; next <= log.lastIndex;) {
    const { promise, resolve } = Promise.withResolvers<Error | number>();
    log.readEntries(next, READ_SIZE_BYTES, (error, entries) =>
      resolve(error ?? entries.at(-1)?.index ?? log.lastIndex),
    );
    const last = await promise;
    if (typeof last !== 'number') return `${name} cannot be read: ${last.message}`;
    next = last + 1;
  }
  return null;
}
