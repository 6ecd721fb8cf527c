/** A broker starts on the saved states of an earlier release, which it checks against its logs (`state-check.ts`). */
import { NO_IDENTITY, withStore } from '../../../src/data-dir/offline-store';
import { decodeSavedState, encodeSavedState } from '../../../src/partition/log/saved-state';
import type { StoredLog } from '../../../storage';
import { SpanningProducer } from '../copies/spanning-producer';
import type { SeededRandom } from '../random';
import { awaitAgreement } from './agreement';
import { actedOn } from './conditions';
import type { Episode } from './plan';
import { within } from './within';

/** The states end with a marker, or inside a transaction. The audit finds out what the broker has made of them. */
export const upgradeBroker: Episode = async (scene, nodes) => {
  const { random } = scene.world;
  await awaitAgreement(scene, nodes);
  const node = random.pick(nodes.filter(({ isBroker }) => isBroker));
  scene.begin('upgrade', `of node ${node.nodeId}`);
  const producer = new SpanningProducer(scene, 'upgrader');
  await within(scene, producer.open(), () => 'a transaction begins');
  if (random.chance(0.8)) await within(scene, producer.finish(0.25), () => 'a transaction ends');
  await scene.rest(50);
  actedOn(scene, node, 'oldStates');
  await node.stop(random.chance(0.85));
  const rewrite = withStore(node.machine.host, NO_IDENTITY, async (store) => {
    for (const log of store.logs()) saveAsEarlierRelease(log, random);
  });
  await within(scene, rewrite, () => 'the states are rewritten');
  node.kill();
  node.start();
  await within(scene, producer.finish(), () => 'a transaction ends');
  await awaitAgreement(scene, nodes);
  if (node.hasLogged(/is now repaired/)) scene.coverage.occurred('a state of an earlier release is repaired');
};

/** The state loses its mark as checked. It may also list an aborted transaction twice, as a copy of that time could. */
function saveAsEarlierRelease(log: StoredLog, random: SeededRandom): void {
  const saved = log.savedState;
  // Those releases forgot the producers that a provisional state lacks, and no check brings them back.
  if (saved === null || saved.awaited !== undefined) return;
  const state = decodeSavedState(saved.bytes);
  const { aborted, open } = state.producers.allTransactions();
  if (aborted.length > 0 && random.chance(0.7)) {
    const at = random.below(aborted.length);
    state.producers.replaceTransactions({ aborted: aborted.toSpliced(at, 0, aborted[at]!), open });
  }
  log.saveState(saved.index, encodeSavedState(state));
}
